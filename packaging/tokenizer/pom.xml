<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tributary</groupId>
    <artifactId>tributary-parent</artifactId>
    <version>0.6.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>tributary-tokenizer</artifactId>
  <name>Tributary's tokenizer</name>
  <description>Hugging Face's native tokenizers and DJL's binding of them, in a directory where a host's own DJL does not find them.</description>

  <properties>
    <!-- None of its classes is ours. -->
    <lint.skip>true</lint.skip>
  </properties>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
        <filtering>true</filtering>
      </resource>
      <resource>
        <directory>../..</directory>
        <targetPath>META-INF</targetPath>
        <includes>
          <include>LICENSE</include>
        </includes>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <!-- The native code knows these classes by name, so they cannot be relocated. TokenizerLibrary loads them. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>binding</id>
            <phase>generate-resources</phase>
            <goals>
              <goal>unpack</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.outputDirectory}/META-INF/tributary-tokenizer</outputDirectory>
              <artifactItems>
                <artifactItem>
                  <groupId>ai.djl.huggingface</groupId>
                  <artifactId>tokenizers</artifactId>
                  <version>${djl.version}</version>
                  <includes>native/lib/*/cpu/*,**/TokenizersLibrary.class,**/CharSpan.class</includes>
                </artifactItem>
                <artifactItem>
                  <groupId>ai.djl</groupId>
                  <artifactId>api</artifactId>
                  <version>${djl.version}</version>
                  <includes>**/EngineException.class</includes>
                </artifactItem>
              </artifactItems>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
