<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin</artifactId>
    <version>5.1.0</version>
  </parent>

  <artifactId>pagetwin-checker</artifactId>
  <packaging>pom</packaging>
  <name>pagetwin checker</name>
  <description>Parent of the checker modules; see docs/internals.md.</description>

  <modules>
    <module>common</module>
    <module>memory</module>
    <module>model</module>
    <module>design</module>
    <module>jqwik</module>
    <module>reviews</module>
    <module>cli</module>
    <module>bench</module>
  </modules>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <artifactId>maven-shade-plugin</artifactId>
          <executions>
            <execution>
              <id>all-in-one</id>
              <phase>package</phase>
              <goals>
                <goal>shade</goal>
              </goals>
              <configuration>
                <createDependencyReducedPom>false</createDependencyReducedPom>
                <transformers>
                  <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                    <mainClass>dev.pagetwin.checker.cli.Main</mainClass>
                    <manifestEntries>
                      <Multi-Release>true</Multi-Release>
                      <!-- The progress bar asks the terminal for its width through native code. -->
                      <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
                      <Implementation-Title>${project.name}</Implementation-Title>
                      <Implementation-Version>${project.version}</Implementation-Version>
                    </manifestEntries>
                  </transformer>
                  <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheNoticeResourceTransformer"/>
                  <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                  <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                    <resource>META-INF/LICENSE</resource>
                    <file>${maven.multiModuleProjectDirectory}/LICENSE</file>
                  </transformer>
                </transformers>
                <filters>
                  <filter>
                    <!-- Our modules each have this file. The last transformer adds it once. -->
                    <artifact>dev.pagetwin:*</artifact>
                    <excludes>
                      <exclude>META-INF/LICENSE</exclude>
                    </excludes>
                  </filter>
                  <filter>
                    <artifact>org.webjars.npm:mermaid</artifact>
                    <includes>
                      <include>**/dist/mermaid.min.js</include>
                      <include>**/LICENSE</include>
                      <include>**/pom.properties</include>
                    </includes>
                  </filter>
                  <filter>
                    <!-- Each has a list of its own, at the same place; ours has them all. -->
                    <artifact>run.endive:*</artifact>
                    <excludes>
                      <exclude>THIRD-PARTY.txt</exclude>
                    </excludes>
                  </filter>
                  <filter>
                    <artifact>*:*</artifact>
                    <excludes>
                      <exclude>META-INF/MANIFEST.MF</exclude>
                      <exclude>META-INF/*.SF</exclude>
                      <exclude>META-INF/*.RSA</exclude>
                      <exclude>META-INF/*.DSA</exclude>
                      <exclude>module-info.class</exclude>
                      <exclude>META-INF/versions/*/module-info.class</exclude>
                    </excludes>
                  </filter>
                  <filter>
                    <!-- Eclipse Collections has a file of this name. NOTICE has what this one says. -->
                    <artifact>org.jacoco:org.jacoco.core</artifact>
                    <excludes>
                      <exclude>about.html</exclude>
                    </excludes>
                  </filter>
                  <filter>
                    <!-- The same files as in junit-platform-commons. -->
                    <artifact>org.junit.platform:junit-platform-engine</artifact>
                    <excludes>
                      <exclude>META-INF/LICENSE*.md</exclude>
                    </excludes>
                  </filter>
                  <filter>
                    <!-- The same text as our LICENSE. -->
                    <artifact>org.opentest4j:opentest4j</artifact>
                    <excludes>
                      <exclude>META-INF/LICENSE</exclude>
                    </excludes>
                  </filter>
                  <filter>
                    <!-- The same files as in eclipse-collections. -->
                    <artifact>org.eclipse.collections:eclipse-collections-api</artifact>
                    <excludes>
                      <exclude>LICENSE-*.txt</exclude>
                      <exclude>about.html</exclude>
                    </excludes>
                  </filter>
                  <filter>
                    <!-- Our LICENSE and THIRD-PARTY.txt cover these. -->
                    <artifact>org.apache.james:*</artifact>
                    <excludes>
                      <exclude>META-INF/LICENSE</exclude>
                      <exclude>META-INF/DEPENDENCIES</exclude>
                    </excludes>
                  </filter>
                  <filter>
                    <!-- The same licence text as our META-INF/LICENSE. -->
                    <artifact>*:commons-*</artifact>
                    <excludes>
                      <exclude>META-INF/LICENSE.txt</exclude>
                    </excludes>
                  </filter>
                  <filter>
                    <artifact>org.apiguardian:*</artifact>
                    <excludes>
                      <exclude>META-INF/LICENSE</exclude>
                    </excludes>
                  </filter>
                  <filter>
                    <artifact>*:kryo5</artifact>
                    <excludes>
                      <exclude>META-INF/LICENSE</exclude>
                    </excludes>
                  </filter>
                </filters>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>${surefire-plugin.version}</version>
          <executions>
            <execution>
              <goals>
                <goal>integration-test</goal>
                <goal>verify</goal>
              </goals>
              <configuration>
                <systemPropertyVariables>
                  <pagetwin.root>${maven.multiModuleProjectDirectory}</pagetwin.root>
                  <pagetwin.version>${project.version}</pagetwin.version>
                </systemPropertyVariables>
              </configuration>
            </execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>

  <profiles>
    <profile>
      <!-- The second program. The first builds and passes without its directory. -->
      <id>linux</id>
      <activation>
        <file>
          <exists>${basedir}/linux/pom.xml</exists>
        </file>
      </activation>
      <modules>
        <module>linux</module>
      </modules>
    </profile>
    <profile>
      <!-- Adds the cluster engine, which needs a large download: mvn -B verify -Pspark -->
      <id>spark</id>
      <modules>
        <module>spark</module>
      </modules>
    </profile>
  </profiles>
</project>
