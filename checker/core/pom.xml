<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin-checker</artifactId>
    <version>1.0.0</version>
  </parent>

  <artifactId>pagetwin-core</artifactId>
  <name>pagetwin core</name>
  <description>Lockstep execution, search, shrinking and the counterexample format.</description>

  <dependencies>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-spec</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-impl</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>${project.basedir}/src/main/resources</directory>
      </resource>
      <resource>
        <directory>${project.basedir}/../..</directory>
        <includes>
          <include>LICENSE</include>
        </includes>
        <targetPath>META-INF</targetPath>
      </resource>
      <resource>
        <!-- Counterexamples reads them from its own jar when there is no checkout. -->
        <directory>${project.basedir}/../../counterexamples</directory>
        <includes>
          <include>**/*.cex</include>
          <include>**/*.litmus</include>
          <include>known/*.txt</include>
        </includes>
        <targetPath>counterexamples</targetPath>
      </resource>
    </resources>
  </build>
</project>
