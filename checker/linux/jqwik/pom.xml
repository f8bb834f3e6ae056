<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin-linux</artifactId>
    <version>5.1.0</version>
  </parent>

  <artifactId>pagetwin-linux-jqwik</artifactId>
  <name>pagetwin linux-jqwik</name>
  <description>A jqwik contract that runs litmus tests on a design.</description>

  <properties>
    <module.name>dev.pagetwin.checker.linux.jqwik</module.name>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-impl</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-common</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-model</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-jqwik</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-litmus</artifactId>
    </dependency>
    <dependency>
      <groupId>net.jqwik</groupId>
      <artifactId>jqwik</artifactId>
      <scope>compile</scope>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-jqwik</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Adds this library to a copy of the first program's Maven repository, for the archive and the example. -->
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>repository</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <property name="group" location="${project.build.directory}/repository/dev/pagetwin"/>
                <macrodef name="publish">
                  <attribute name="id"/>
                  <attribute name="from"/>
                  <sequential>
                    <copy file="@{from}/pom.xml" tofile="${group}/@{id}/${project.version}/@{id}-${project.version}.pom"/>
                    <copy todir="${group}/@{id}/${project.version}" flatten="true">
                      <fileset dir="@{from}" includes="target/@{id}-${project.version}*.jar" excludes="target/*-tests.jar"/>
                    </copy>
                  </sequential>
                </macrodef>
                <delete dir="${group}"/>
                <publish id="pagetwin-linux" from=".."/>
                <publish id="pagetwin-linux-common" from="../common"/>
                <publish id="pagetwin-litmus" from="../litmus"/>
                <publish id="pagetwin-linux-jqwik" from="."/>
                <checksum algorithm="SHA-1" fileext=".sha1">
                  <fileset dir="${group}"/>
                </checksum>
                <copy todir="${group}">
                  <fileset dir="../../jqwik/target/repository/dev/pagetwin"/>
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-javadoc-plugin</artifactId>
            <executions>
              <execution>
                <!-- Before the repository is written. -->
                <id>default</id>
                <phase>prepare-package</phase>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
