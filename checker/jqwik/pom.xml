<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin-checker</artifactId>
    <version>5.1.0</version>
  </parent>

  <artifactId>pagetwin-jqwik</artifactId>
  <name>pagetwin jqwik</name>
  <description>jqwik properties for a design: the one dependency that a user's tests need.</description>

  <properties>
    <module.name>dev.pagetwin.checker.jqwik</module.name>
    <!-- The suite of the implementation runs for half a minute. -->
    <test.jit>${test.jit.long}</test.jit>
  </properties>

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
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-common</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-memory</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-model</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-design</artifactId>
    </dependency>
    <dependency>
      <groupId>net.jqwik</groupId>
      <artifactId>jqwik</artifactId>
      <scope>compile</scope>
    </dependency>
    <dependency>
      <!-- Its API has no way to run a property on another thread, or to end a try. The version is pinned. -->
      <groupId>net.jqwik</groupId>
      <artifactId>jqwik-engine</artifactId>
    </dependency>
    <dependency>
      <!-- The build tool's own launcher loads ContractOrder. -->
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-engine</artifactId>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The tests of other modules use the fixtures of this one. -->
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>fixtures</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <!-- Maven resolves test dependencies even with maven.test.skip. -->
              <skip>false</skip>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>only-the-model</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <bannedDependencies>
                  <excludes>
                    <exclude>run.endive</exclude>
                    <exclude>info.picocli</exclude>
                    <exclude>org.apache.james</exclude>
                  </excludes>
                  <message>A user's tests must get no QEMU, WebAssembly, mail or command-line code</message>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Writes the Maven repository of the archive and the example. The deploy plugin would refuse to run
             offline. -->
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
                <publish id="pagetwin" from="../.."/>
                <publish id="pagetwin-spec" from="../../spec"/>
                <publish id="pagetwin-impl" from="../../impl"/>
                <publish id="pagetwin-checker" from=".."/>
                <publish id="pagetwin-common" from="../common"/>
                <publish id="pagetwin-memory" from="../memory"/>
                <publish id="pagetwin-model" from="../model"/>
                <publish id="pagetwin-design" from="../design"/>
                <publish id="pagetwin-jqwik" from="."/>
                <checksum algorithm="SHA-1" fileext=".sha1">
                  <fileset dir="${group}"/>
                </checksum>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- One javadoc for the whole library. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <!-- Collects the sources of the supported types, from all modules of the library. -->
            <artifactId>maven-antrun-plugin</artifactId>
            <executions>
              <execution>
                <id>supported-types</id>
                <phase>process-classes</phase>
                <goals>
                  <goal>run</goal>
                </goals>
                <configuration>
                  <target>
                    <delete dir="${project.build.directory}/supported"/>
                    <copy todir="${project.build.directory}/supported">
                      <fileset dir="../.." includes="*/src/main/java/**/*.java checker/*/src/main/java/**/*.java">
                        <containsregexp expression="^@API.*(MAINTAINED|EXPERIMENTAL)"/>
                      </fileset>
                      <regexpmapper from="src/main/java/(.*)" to="\1" handledirsep="true"/>
                    </copy>
                    <!-- The property's methods name types that are not supported, and so are not copied. -->
                    <replaceregexp file="${project.build.directory}/supported/dev/pagetwin/checker/jqwik/memory/MemoryContract.java"
                                   match="import dev.pagetwin.checker.memory\S+;|/\*\*[^\n]*\n +@API\(status = API.Status.INTERNAL.*?\n    }"
                                   replace="" flags="gs"/>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-javadoc-plugin</artifactId>
            <configuration>
              <sourcepath>${project.build.directory}/supported</sourcepath>
              <doctitle>pagetwin ${project.version}: the supported types</doctitle>
            </configuration>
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
