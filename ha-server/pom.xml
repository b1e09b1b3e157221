<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.matriarch</groupId>
    <artifactId>matriarch-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <!-- Coordinates are promised, so this is not the name of the folder. -->
  <artifactId>launcher</artifactId>
  <name>Matriarch :: server</name>
  <description>A node as a process, and its distribution directory.</description>

  <properties>
    <module.name>io.matriarch.server</module.name>
    <maven.deploy.skip>true</maven.deploy.skip>
    <distribution.directory>${project.build.directory}/matriarch</distribution.directory>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.matriarch</groupId>
      <artifactId>ha-agent</artifactId>
    </dependency>
    <dependency>
      <groupId>io.matriarch</groupId>
      <artifactId>ha-postgres</artifactId>
    </dependency>
    <dependency>
      <groupId>io.matriarch</groupId>
      <artifactId>dcs-zookeeper</artifactId>
    </dependency>
    <dependency>
      <groupId>io.matriarch</groupId>
      <artifactId>dcs-etcd</artifactId>
    </dependency>
    <dependency>
      <groupId>io.matriarch</groupId>
      <artifactId>dcs-consul</artifactId>
    </dependency>
    <dependency>
      <groupId>io.matriarch</groupId>
      <artifactId>dcs-kubernetes</artifactId>
    </dependency>
    <!-- ZooKeeper's server needs these two, for the built-in store. -->
    <dependency>
      <groupId>io.dropwizard.metrics</groupId>
      <artifactId>metrics-core</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>org.xerial.snappy</groupId>
      <artifactId>snappy-java</artifactId>
      <scope>runtime</scope>
    </dependency>
    <!-- The command line lies beside the node; neither uses the other's classes. -->
    <dependency>
      <groupId>io.matriarch</groupId>
      <artifactId>ha-cli</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>io.matriarch</groupId>
      <artifactId>ha-testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>no-logging-backend</id>
            <phase>none</phase>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>distribution-libraries</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <!-- The Kubernetes store uses none of these, and every agent would open them. -->
              <excludeArtifactIds>
                kubernetes-model-admissionregistration, kubernetes-model-apiextensions, kubernetes-model-apps,
                kubernetes-model-autoscaling, kubernetes-model-batch, kubernetes-model-certificates,
                kubernetes-model-coordination, kubernetes-model-discovery, kubernetes-model-events,
                kubernetes-model-extensions, kubernetes-model-flowcontrol, kubernetes-model-gatewayapi,
                kubernetes-model-metrics, kubernetes-model-networking, kubernetes-model-node,
                kubernetes-model-policy, kubernetes-model-rbac, kubernetes-model-resource,
                kubernetes-model-scheduling, kubernetes-model-storageclass
              </excludeArtifactIds>
              <outputDirectory>${distribution.directory}/lib</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-resources-plugin</artifactId>
        <executions>
          <execution>
            <id>distribution-own-files</id>
            <phase>package</phase>
            <goals>
              <goal>copy-resources</goal>
            </goals>
            <configuration>
              <outputDirectory>${distribution.directory}</outputDirectory>
              <resources>
                <resource>
                  <directory>src/main/dist</directory>
                </resource>
                <resource>
                  <directory>${project.build.directory}</directory>
                  <targetPath>lib</targetPath>
                  <includes>
                    <include>${project.build.finalName}.jar</include>
                  </includes>
                </resource>
              </resources>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- For ./release: writes target/libraries.json. It builds nothing, so tests may run beside it. -->
    <profile>
      <id>bill-of-materials</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <version>2.9.3</version>
            <executions>
              <execution>
                <phase>validate</phase>
                <goals>
                  <goal>makeBom</goal>
                </goals>
                <configuration>
                  <schemaVersion>1.6</schemaVersion>
                  <outputFormat>json</outputFormat>
                  <outputName>libraries</outputName>
                  <includeLicenseText>true</includeLicenseText>
                  <includeProvidedScope>false</includeProvidedScope>
                  <skipNotDeployed>false</skipNotDeployed>
                  <skipAttach>true</skipAttach>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
