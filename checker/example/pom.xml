<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>own-tags</artifactId>
  <version>1</version>
  <description>Example designs, and jqwik tests that find the bugs of one of them.</description>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <maven.compiler.release>25</maven.compiler.release>
    <pagetwin.version>5.1.0</pagetwin.version>
    <!-- The directory "repository" of the release archive. If you move this project, give its file: URL. -->
    <pagetwin.repository>${project.baseUri}../../repository</pagetwin.repository>
  </properties>

  <repositories>
    <repository>
      <id>pagetwin</id>
      <url>${pagetwin.repository}</url>
    </repository>
  </repositories>

  <dependencies>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-impl</artifactId>
      <version>${pagetwin.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-jqwik</artifactId>
      <version>${pagetwin.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <!-- 3.8.0 does not start on Maven 3.8, and so could not say which Maven we need. -->
        <version>3.7.0</version>
        <executions>
          <execution>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireMavenVersion>
                  <version>[3.10,)</version>
                </requireMavenVersion>
                <requireJavaVersion>
                  <version>[25,)</version>
                </requireJavaVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-resources-plugin</artifactId>
        <version>3.5.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
        <configuration>
          <!-- With the -XX options, which are those of pagetwin's launcher, the JIT compiler skips work that a search
               does not repay. -->
          <!-- Java would warn that Kryo, which copies a design's state, uses Unsafe. -->
          <argLine>
            -XX:+UseParallelGC -Xmn200m
            -XX:MaxInlineSize=20 -XX:FreqInlineSize=60 -XX:InlineSmallCode=500 -XX:MaxInlineLevel=6
            -XX:LoopOptsCount=5 -XX:LoopUnrollLimit=0 -XX:-RangeCheckElimination -XX:-LoopUnswitching -XX:-PartialPeelLoop
            -XX:-OmitStackTraceInFastThrow
            --sun-misc-unsafe-memory-access=allow
          </argLine>
          <!-- By default Maven leaves out a nested test class, and one without "Test" in its name, and still
               passes. -->
          <includes>
            <include>**/*</include>
          </includes>
          <excludes>
            <exclude>none</exclude>
          </excludes>
          <failIfNoTests>true</failIfNoTests>
          <systemPropertyVariables>
            <!-- Where jqwik keeps a failing chain, to try it first next time. -->
            <jqwik.database>target/jqwik-database</jqwik.database>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Only for a checkout of pagetwin, whose build writes the repository. -->
      <id>checkout</id>
      <activation>
        <file>
          <exists>${basedir}/../jqwik/pom.xml</exists>
        </file>
      </activation>
      <properties>
        <pagetwin.repository>${project.baseUri}../jqwik/target/repository</pagetwin.repository>
      </properties>
    </profile>
  </profiles>
</project>
