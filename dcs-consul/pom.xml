<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.matriarch</groupId>
    <artifactId>matriarch-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>dcs-consul</artifactId>
  <name>Matriarch :: Consul store</name>
  <description>The cluster store on Consul.</description>

  <properties>
    <module.name>io.matriarch.dcs.consul</module.name>
    <test.classes.at.once>6</test.classes.at.once>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.matriarch</groupId>
      <artifactId>ha-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.matriarch</groupId>
      <artifactId>dcs-support</artifactId>
    </dependency>
    <!-- Only its raw client is used. The libraries that it names are old, and have known flaws. -->
    <dependency>
      <groupId>com.ecwid.consul</groupId>
      <artifactId>consul-api</artifactId>
      <version>1.4.5</version>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.httpcomponents</groupId>
      <artifactId>httpclient</artifactId>
      <version>4.5.14</version>
    </dependency>
    <dependency>
      <groupId>io.matriarch</groupId>
      <artifactId>ha-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
