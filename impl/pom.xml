<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin</artifactId>
    <version>1.0.0</version>
  </parent>

  <artifactId>pagetwin-impl</artifactId>
  <name>pagetwin impl</name>
  <description>How to do it fast.</description>

  <dependencies>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-spec</artifactId>
    </dependency>
    <dependency>
      <groupId>org.eclipse.collections</groupId>
      <artifactId>eclipse-collections-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.eclipse.collections</groupId>
      <artifactId>eclipse-collections</artifactId>
    </dependency>
  </dependencies>
</project>
