<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin-linux</artifactId>
    <version>5.1.0</version>
  </parent>

  <artifactId>pagetwin-linux-common</artifactId>
  <name>pagetwin linux-common</name>
  <description>The syntax of C, and the sandbox and cache for compilers.</description>

  <properties>
    <module.name>dev.pagetwin.checker.linux.common</module.name>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-common</artifactId>
    </dependency>
  </dependencies>
</project>
