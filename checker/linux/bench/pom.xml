<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin-linux</artifactId>
    <version>5.1.0</version>
  </parent>

  <artifactId>pagetwin-linux-bench</artifactId>
  <name>pagetwin linux-bench</name>
  <description>Benchmarks of kernel checks and kernel builds.</description>

  <properties>
    <module.name>dev.pagetwin.checker.linux.bench</module.name>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-common</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-qemu</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-compile</id>
            <!-- The benchmarks are not shipped, so the Checker Framework spends no time on them. -->
            <configuration>
              <proc>none</proc>
              <compilerArgs combine.self="override">
                <arg>${lint}</arg>
              </compilerArgs>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The class path for the scripts in this directory. -->
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>class-path</id>
            <phase>package</phase>
            <goals>
              <goal>build-classpath</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputFile>${project.build.directory}/bench.classpath</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
