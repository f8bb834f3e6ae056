<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin-checker</artifactId>
    <version>5.1.0</version>
  </parent>

  <artifactId>pagetwin-archive</artifactId>
  <name>pagetwin archive</name>
  <description>The release archive, and the tests of the launcher.</description>

  <properties>
    <module.name>dev.pagetwin.checker.archive</module.name>
    <!-- The Maven repository that the archive gets. -->
    <archive.repository>${project.basedir}/../jqwik/target/repository</archive.repository>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-cli</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli-codegen</artifactId>
      <version>${picocli.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-jqwik</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-model</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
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
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>tests-left-out</id>
            <phase>verify</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <echo level="info">Left out the tests tagged [${excludedGroups}]. See .github/CONTRIBUTING.md.</echo>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The archive has the second program, if the checkout has it. -->
      <id>linux</id>
      <activation>
        <file>
          <exists>${basedir}/../linux/pom.xml</exists>
        </file>
      </activation>
      <properties>
        <archive.repository>${project.basedir}/../linux/jqwik/target/repository</archive.repository>
      </properties>
      <dependencies>
        <dependency>
          <groupId>dev.pagetwin</groupId>
          <artifactId>pagetwin-linux-cli</artifactId>
          <version>${project.version}</version>
          <scope>runtime</scope>
        </dependency>
        <dependency>
          <!-- Its build writes that repository. -->
          <groupId>dev.pagetwin</groupId>
          <artifactId>pagetwin-linux-jqwik</artifactId>
          <version>${project.version}</version>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- The release archive, and the tests that use it. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <!-- What the jars hold, for machines: META-INF/sbom/bom.json.
                 Its validator would warn of two keywords in its own schema, so .mvn/jvm.config silences that
                 logger. -->
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>sbom</id>
                <phase>prepare-package</phase>
                <goals>
                  <goal>makeBom</goal>
                </goals>
                <configuration>
                  <projectType>application</projectType>
                  <outputFormat>json</outputFormat>
                  <outputName>bom</outputName>
                  <outputDirectory>${project.build.outputDirectory}/META-INF/sbom</outputDirectory>
                  <includeBomSerialNumber>false</includeBomSerialNumber>
                  <includeProvidedScope>false</includeProvidedScope>
                  <includeTestScope>false</includeTestScope>
                  <skipAttach>true</skipAttach>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <!-- The same for people, with licences: META-INF/THIRD-PARTY.txt. -->
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>license-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>licences</id>
                <phase>prepare-package</phase>
                <goals>
                  <goal>add-third-party</goal>
                </goals>
                <configuration>
                  <outputDirectory>${project.build.outputDirectory}/META-INF</outputDirectory>
                  <thirdPartyFilename>THIRD-PARTY.txt</thirdPartyFilename>
                  <excludedGroups>dev.pagetwin</excludedGroups>
                  <includedScopes>compile,runtime</includedScopes>
                  <failOnMissing>true</failOnMissing>
                  <failOnBlacklist>true</failOnBlacklist>
                  <sortArtifactByName>true</sortArtifactByName>
                  <!-- One name for each, as they are spelt in many ways. -->
                  <licenseMerges>
                    <licenseMerge>Apache-2.0|Apache 2.0|The Apache License, Version 2.0|The Apache Software License, version 2.0</licenseMerge>
                    <licenseMerge>BSD|The BSD License|The (New) BSD License|BSD-2-Clause|BSD-3-Clause|3-Clause BSD License</licenseMerge>
                    <licenseMerge>EPL-2.0|Eclipse Public License - v 2.0|Eclipse Public License v2.0</licenseMerge>
                    <licenseMerge>MIT|The MIT License</licenseMerge>
                  </licenseMerges>
                  <!-- All that may be in the jars; whoever brings another one decides that here. -->
                  <includedLicenses>
                    <includedLicense>Apache-2.0</includedLicense>
                    <includedLicense>BSD</includedLicense>
                    <includedLicense>Eclipse Distribution License - v 1.0</includedLicense>
                    <includedLicense>Eclipse Public License - v 1.0</includedLicense>
                    <includedLicense>EPL-2.0</includedLicense>
                    <includedLicense>MIT</includedLicense>
                  </includedLicenses>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-shade-plugin</artifactId>
            <configuration>
              <outputFile>${project.build.directory}/pagetwin.jar</outputFile>
            </configuration>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>man-pages-and-completion</id>
                <phase>package</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>${java.home}/bin/java</executable>
                  <classpathScope>test</classpathScope>
                  <arguments>
                    <argument>-XX:TieredStopAtLevel=1</argument>
                    <argument>-classpath</argument>
                    <classpath/>
                    <argument>src/archive/java/GenerateHelp.java</argument>
                    <argument>${project.build.directory}/help</argument>
                  </arguments>
                </configuration>
              </execution>
              <execution>
                <id>browsable-specification</id>
                <phase>package</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>${java.home}/bin/java</executable>
                  <arguments>
                    <argument>-XX:TieredStopAtLevel=1</argument>
                    <argument>-jar</argument>
                    <argument>${project.build.directory}/pagetwin.jar</argument>
                    <argument>spec</argument>
                    <!-- The execution above has emptied help. -->
                    <argument>${project.build.directory}/help/spec</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.asciidoctor</groupId>
            <artifactId>asciidoctor-maven-plugin</artifactId>
            <version>${asciidoctor-plugin.version}</version>
            <executions>
              <execution>
                <id>roff</id>
                <phase>package</phase>
                <goals>
                  <goal>process-asciidoc</goal>
                </goals>
                <configuration>
                  <backend>manpage</backend>
                  <sourceDirectory>${project.build.directory}/help/adoc</sourceDirectory>
                  <outputDirectory>${project.build.directory}/help/share/man/man1</outputDirectory>
                  <attributes>
                    <mansource>pagetwin ${project.version}</mansource>
                    <reproducible>true</reproducible>
                  </attributes>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-assembly-plugin</artifactId>
            <version>${assembly-plugin.version}</version>
            <executions>
              <execution>
                <id>archive</id>
                <phase>package</phase>
                <goals>
                  <goal>single</goal>
                </goals>
                <configuration>
                  <descriptors>
                    <descriptor>src/archive/assembly.xml</descriptor>
                  </descriptors>
                  <finalName>pagetwin-${project.version}</finalName>
                  <appendAssemblyId>false</appendAssemblyId>
                  <attach>false</attach>
                  <tarLongFileMode>posix</tarLongFileMode>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-failsafe-plugin</artifactId>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
