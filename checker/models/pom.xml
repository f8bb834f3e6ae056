<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin-checker</artifactId>
    <version>1.0.0</version>
  </parent>

  <artifactId>pagetwin-models</artifactId>
  <name>pagetwin models</name>
  <description>Designs of the patch series, seeded bugs and reviews.</description>

  <dependencies>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-core</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <!-- Has the classes of designs count their turns. -->
      <groupId>org.ow2.asm</groupId>
      <artifactId>asm</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-core</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
