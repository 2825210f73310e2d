<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <!-- No parent: whoever imports this list must not inherit this build's plugins and versions. -->
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.tributary</groupId>
  <artifactId>tributary-bom</artifactId>
  <version>0.4.0</version>
  <packaging>pom</packaging>
  <name>Tributary bill of materials</name>
  <description>One version for all of Tributary's libraries: import it in dependencyManagement.</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.tributary</groupId>
        <artifactId>tributary-common</artifactId>
        <version>0.4.0</version>
      </dependency>
      <dependency>
        <groupId>io.tributary</groupId>
        <artifactId>tributary-certs</artifactId>
        <version>0.4.0</version>
      </dependency>
      <dependency>
        <groupId>io.tributary</groupId>
        <artifactId>tributary-nd4j-libraries</artifactId>
        <version>0.4.0</version>
      </dependency>
      <dependency>
        <groupId>io.tributary</groupId>
        <artifactId>tributary-training</artifactId>
        <version>0.4.0</version>
      </dependency>
      <dependency>
        <groupId>io.tributary</groupId>
        <artifactId>tributary-transformer</artifactId>
        <version>0.4.0</version>
      </dependency>
      <dependency>
        <groupId>io.tributary</groupId>
        <artifactId>tributary-client</artifactId>
        <version>0.4.0</version>
      </dependency>
      <dependency>
        <groupId>io.tributary</groupId>
        <artifactId>tributary-coordinator</artifactId>
        <version>0.4.0</version>
      </dependency>
      <dependency>
        <groupId>io.tributary</groupId>
        <artifactId>tributary-simulation</artifactId>
        <version>0.4.0</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-install-plugin</artifactId>
        <version>3.1.4</version>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-deploy-plugin</artifactId>
        <version>3.1.4</version>
      </plugin>
    </plugins>
  </build>
</project>
