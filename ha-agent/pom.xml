<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.matriarch</groupId>
    <artifactId>matriarch-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>ha-agent</artifactId>
  <name>Matriarch :: agent</name>
  <description>Configuration, REST API and metrics: what turns the library into a node.</description>

  <properties>
    <module.name>io.matriarch.agent</module.name>
    <internal.packages>io.matriarch.agent.backup:io.matriarch.agent.check:io.matriarch.agent.config.validate:io.matriarch.agent.operations:io.matriarch.agent.page:io.matriarch.agent.peers:io.matriarch.agent.rolling:io.matriarch.agent.signing:io.matriarch.agent.status:io.matriarch.agent.upgrade</internal.packages>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.matriarch</groupId>
      <artifactId>ha-core</artifactId>
    </dependency>
    <!-- Only PostgresMember needs it. Users of ClusterClient do not inherit the JDBC driver. -->
    <dependency>
      <groupId>io.matriarch</groupId>
      <artifactId>ha-postgres</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
    </dependency>
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
      <scope>test</scope>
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
