<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tributary</groupId>
    <artifactId>tributary-natives-parent</artifactId>
    <version>0.6.0</version>
  </parent>
  <artifactId>tributary-natives-linux-x86_64</artifactId>
  <packaging>pom</packaging>
  <name>Tributary's natives for linux-x86_64</name>

  <properties>
    <natives.platform>linux-x86_64</natives.platform>
    <nd4j.cpu.classifier>linux-x86_64-onednn-avx2</nd4j.cpu.classifier>
    <onednn.scope>runtime</onednn.scope>
  </properties>
</project>
