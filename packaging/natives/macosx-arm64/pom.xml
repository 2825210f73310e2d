<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tributary</groupId>
    <artifactId>tributary-natives-parent</artifactId>
    <version>0.6.0</version>
  </parent>
  <artifactId>tributary-natives-macosx-arm64</artifactId>
  <packaging>pom</packaging>
  <name>Tributary's natives for macosx-arm64</name>

  <properties>
    <natives.platform>macosx-arm64</natives.platform>
    <nd4j.cpu.classifier>macosx-arm64</nd4j.cpu.classifier>
    <onednn.scope>test</onednn.scope>
  </properties>
</project>
