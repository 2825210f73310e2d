<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tributary</groupId>
    <artifactId>tributary-natives-parent</artifactId>
    <version>0.6.0</version>
  </parent>
  <artifactId>tributary-natives</artifactId>
  <name>Tributary's natives for the building machine</name>

  <properties>
    <lint.skip>true</lint.skip>
  </properties>

  <!-- It is a jar without classes, because Gradle would put an inherited POM on the class path. -->
  <build>
    <resources>
      <resource>
        <directory>../../..</directory>
        <targetPath>META-INF</targetPath>
        <includes>
          <include>LICENSE</include>
        </includes>
      </resource>
    </resources>
  </build>
</project>
