<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin</artifactId>
    <version>1.0.0</version>
  </parent>

  <artifactId>pagetwin-checker</artifactId>
  <packaging>pom</packaging>
  <name>pagetwin checker</name>
  <description>Parent of the checker modules; see docs/internals.md.</description>

  <modules>
    <module>core</module>
    <module>models</module>
    <module>wasm</module>
    <module>kernel</module>
    <module>report</module>
    <module>run</module>
    <module>linux</module>
    <module>cli</module>
    <module>dev</module>
  </modules>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <resource>
        <directory>src/main/c</directory>
      </resource>
    </resources>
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
                <skip>${shade.skip}</skip>
                <createDependencyReducedPom>false</createDependencyReducedPom>
                <shadedArtifactAttached>true</shadedArtifactAttached>
                <shadedClassifierName>all</shadedClassifierName>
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
                </transformers>
                <filters>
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
                    <!-- The same files as in eclipse-collections. -->
                    <artifact>org.eclipse.collections:eclipse-collections-api</artifact>
                    <excludes>
                      <exclude>LICENSE-*.txt</exclude>
                      <exclude>about.html</exclude>
                    </excludes>
                  </filter>
                  <filter>
                    <!-- The same licence text as our META-INF/LICENSE. -->
                    <artifact>*:commons-*</artifact>
                    <excludes>
                      <exclude>META-INF/LICENSE.txt</exclude>
                    </excludes>
                  </filter>
                </filters>
              </configuration>
            </execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <runOrder>alphabetical</runOrder>
          <systemPropertyVariables>
            <!-- Silences the warning that ArchUnit has no logger. -->
            <slf4j.internal.verbosity>ERROR</slf4j.internal.verbosity>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Longer searches: mvn -B verify -Plong -->
      <id>long</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <forkCount>2</forkCount>
              <includes>
                <include>**/*Large.java</include>
              </includes>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Opens pages in a browser; wants chromium on PATH: mvn -B verify -Pbrowser -->
      <id>browser</id>
      <dependencies>
        <dependency>
          <groupId>com.deque.html.axe-core</groupId>
          <artifactId>selenium</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <includes>
                <include>**/*InBrowser.java</include>
              </includes>
              <systemPropertyVariables>
                <pagetwin.browser>chromium</pagetwin.browser>
                <pagetwin.screenshots>${project.build.directory}/screenshots</pagetwin.screenshots>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Boots real kernels: mvn -B verify -Pkernel -->
      <id>kernel</id>
      <properties>
        <!-- Empty: where pagetwin setup puts it. -->
        <pagetwin.kernel.cache/>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <forkCount>2</forkCount>
              <includes>
                <include>**/kernel/**/*Test.java</include>
                <include>**/KernelFilesTest.java</include>
                <include>**/StockKernelTest.java</include>
              </includes>
              <systemPropertyVariables>
                <pagetwin.kernel>true</pagetwin.kernel>
                <pagetwin.kernel.cache>${pagetwin.kernel.cache}</pagetwin.kernel.cache>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
