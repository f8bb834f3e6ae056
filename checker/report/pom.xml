<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin-checker</artifactId>
    <version>1.0.0</version>
  </parent>

  <artifactId>pagetwin-report</artifactId>
  <name>pagetwin report</name>
  <description>Text, JSON, HTML, KTAP, JUnit XML and SARIF reports, and the JUnit contract.</description>

  <dependencies>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-models</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
    </dependency>
    <dependency>
      <groupId>com.samskivert</groupId>
      <artifactId>jmustache</artifactId>
    </dependency>
    <dependency>
      <!-- For dev.pagetwin.checker.junit; whoever extends what is there brings jqwik. -->
      <groupId>net.jqwik</groupId>
      <artifactId>jqwik-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <!-- Tests run failing properties as a user's build would. -->
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
