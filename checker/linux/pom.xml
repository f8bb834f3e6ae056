<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin-checker</artifactId>
    <version>5.1.0</version>
  </parent>

  <artifactId>pagetwin-linux</artifactId>
  <packaging>pom</packaging>
  <name>pagetwin linux</name>
  <description>Parent of the second program, which tests Linux's own code; see README.md.</description>

  <modules>
    <module>common</module>
    <module>litmus</module>
    <module>jqwik</module>
    <module>csource</module>
    <module>qemu</module>
    <module>cli</module>
    <module>bench</module>
  </modules>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>dev.pagetwin</groupId>
        <artifactId>pagetwin-linux-common</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.pagetwin</groupId>
        <artifactId>pagetwin-litmus</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.pagetwin</groupId>
        <artifactId>pagetwin-csource</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.pagetwin</groupId>
        <artifactId>pagetwin-qemu</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.pagetwin</groupId>
        <artifactId>pagetwin-linux-cli</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.pagetwin</groupId>
        <artifactId>pagetwin-qemu</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
      </dependency>
      <dependency>
        <groupId>dev.pagetwin</groupId>
        <artifactId>pagetwin-linux-cli</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <profiles>
    <profile>
      <id>release</id>
      <modules>
        <module>archive</module>
      </modules>
    </profile>
    <profile>
      <id>spark</id>
      <modules>
        <module>spark</module>
      </modules>
    </profile>
  </profiles>
</project>
