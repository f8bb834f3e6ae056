<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin-checker</artifactId>
    <version>1.0.0</version>
  </parent>

  <artifactId>pagetwin-linux</artifactId>
  <name>pagetwin linux</name>
  <description>Applies, builds and checks a patch series; reports on runs of whole kernels.</description>

  <dependencies>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-run</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-kernel</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-kernel</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
