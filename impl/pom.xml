<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin</artifactId>
    <version>5.1.0</version>
  </parent>

  <artifactId>pagetwin-impl</artifactId>
  <name>pagetwin impl</name>
  <description>How to do it fast.</description>

  <properties>
    <module.name>dev.pagetwin.impl</module.name>
  </properties>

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

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <!--
              The Checker Framework proves that page frame, virtual page and swap slot numbers are never mixed up.
              It compiles the sources once more, so that builds before verify need not wait for it.
              The goal compile would replace the module's jar.
            -->
            <id>check-numbers</id>
            <phase>verify</phase>
            <goals>
              <goal>testCompile</goal>
            </goals>
            <configuration>
              <compileSourceRoots>${project.build.sourceDirectory}</compileSourceRoots>
              <outputDirectory>${project.build.directory}/checked-classes</outputDirectory>
              <annotationProcessorPaths>
                <path>
                  <groupId>org.checkerframework</groupId>
                  <artifactId>checker</artifactId>
                  <version>${checkerframework.version}</version>
                </path>
                <path>
                  <groupId>dev.pagetwin</groupId>
                  <artifactId>pagetwin-spec</artifactId>
                  <version>${project.version}</version>
                </path>
              </annotationProcessorPaths>
              <annotationProcessors>
                <annotationProcessor>org.checkerframework.common.subtyping.SubtypingChecker</annotationProcessor>
              </annotationProcessors>
              <compilerArgs combine.children="append">
                <arg>-Aquals=dev.pagetwin.spec.id.IdUnknown,dev.pagetwin.spec.id.PfnNo,dev.pagetwin.spec.id.SlotNo,dev.pagetwin.spec.id.VpnNo,dev.pagetwin.spec.id.IdBottom</arg>
                <!-- A busy machine must not cause a warning. -->
                <arg>-AslowTypecheckingSeconds=3600</arg>
              </compilerArgs>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Tells the check of nullness which methods of Eclipse Collections return null. -->
      <id>full</id>
      <activation>
        <property>
          <name>env.CI</name>
          <value>true</value>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution>
                <id>default-compile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <arg>-Astubs=${project.basedir}/src/main/checker</arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
