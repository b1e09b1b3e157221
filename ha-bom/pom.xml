<?xml version="1.0" encoding="UTF-8"?>
<!--
  The versions of this project's libraries and of Netty, to be imported by applications.
  It has no parent, since whoever imports it would get all versions that the parent manages.
-->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.matriarch</groupId>
  <artifactId>matriarch-bom</artifactId>
  <version>${revision}</version>
  <packaging>pom</packaging>
  <name>Matriarch :: bill of materials</name>
  <description>The versions of Matriarch's libraries.</description>
  <inceptionYear>2026</inceptionYear>

  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <developers>
    <developer>
      <name>The maintainers of Matriarch</name>
    </developer>
  </developers>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>ha-core</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>ha-testkit</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>dcs-zookeeper</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>dcs-etcd</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>dcs-support</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>dcs-consul</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>dcs-jdbc</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>dcs-kubernetes</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>ha-postgres</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>ha-datasource</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>ha-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>ha-operations</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>ha-agent</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>ha-micrometer</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>ha-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>ha-junit</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.matriarch</groupId>
        <artifactId>ha-cli</artifactId>
        <version>${project.version}</version>
      </dependency>
      <!-- Kubernetes' client needs newer ones than Spring Boot may set. They serve every Jackson 2. -->
      <dependency>
        <groupId>com.fasterxml.jackson.core</groupId>
        <artifactId>jackson-annotations</artifactId>
        <version>2.23</version>
      </dependency>
      <!-- etcd's client needs Netty 4.2; gRPC and ZooKeeper would mix parts of 4.1 in. -->
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>4.2.22.Final</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-site-plugin</artifactId>
          <version>3.22.0</version>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <!-- What is installed or published has the version of .mvn/maven.config written out. -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <version>1.10.2</version>
        <executions>
          <execution>
            <!-- After "package", where shading replaces a POM. -->
            <phase>verify</phase>
            <goals>
              <goal>flatten</goal>
            </goals>
            <configuration>
              <flattenMode>resolveCiFriendliesOnly</flattenMode>
              <updatePomFile>true</updatePomFile>
              <outputDirectory>${project.build.directory}</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- With "publish", for a release: signs each file with GnuPG's default key, or -Dgpg.keyname. -->
    <profile>
      <id>sign</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <executions>
              <execution>
                <goals>
                  <goal>sign</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
