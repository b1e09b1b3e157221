<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.matriarch</groupId>
    <artifactId>matriarch-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>dcs-support</artifactId>
  <name>Matriarch :: store support</name>
  <description>What the stores on Consul and Kubernetes have in common.</description>

  <properties>
    <module.name>io.matriarch.dcs.support</module.name>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.matriarch</groupId>
      <artifactId>ha-core</artifactId>
    </dependency>
  </dependencies>
</project>
