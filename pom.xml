<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>dev.pagetwin</groupId>
  <artifactId>pagetwin</artifactId>
  <version>1.0.0</version>
  <packaging>pom</packaging>

  <name>pagetwin</name>
  <description>A specification of page, swap and tag states, a fast implementation, and a checker that walks both.</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <modules>
    <module>spec</module>
    <module>impl</module>
    <module>checker</module>
  </modules>

  <!-- Every version and every switch stands here, once. -->
  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
    <maven.compiler.release>17</maven.compiler.release>
    <maven.compiler.proc>none</maven.compiler.proc>

    <archunit.version>1.5.1</archunit.version>
    <asm.version>9.11.1</asm.version>
    <assertj.version>3.27.7</assertj.version>
    <axe.version>4.11.0</axe.version>
    <checkerframework.version>4.4.0</checkerframework.version>
    <commons-compress.version>1.28.0</commons-compress.version>
    <eclipse-collections.version>13.0.0</eclipse-collections.version>
    <!-- The compiler has no newer one, and all three must be of one version. -->
    <endive.version>1.0.0</endive.version>
    <gson.version>2.15.0</gson.version>
    <jazzer.version>0.30.0</jazzer.version>
    <jmh.version>1.37</jmh.version>
    <jmustache.version>1.16</jmustache.version>
    <jqwik.version>1.9.3</jqwik.version>
    <jsoup.version>1.24.1</jsoup.version>
    <junit.version>5.14.5</junit.version>
    <palantir-java-format.version>2.103.0</palantir-java-format.version>
    <picocli.version>4.7.7</picocli.version>
    <pitest.version>1.30.0</pitest.version>
    <progressbar.version>0.10.2</progressbar.version>
    <!-- RELEASE would resolve to a preview. -->
    <spark.scala.version>2.13</spark.scala.version>
    <spark.version>4.3.0</spark.version>

    <!-- Newer asciidoctor, exec and license plugins need a newer Maven than that of Debian 12. -->
    <asciidoctor-plugin.version>3.1.1</asciidoctor-plugin.version>
    <assembly-plugin.version>3.8.0</assembly-plugin.version>
    <clean-plugin.version>3.5.0</clean-plugin.version>
    <cyclonedx-plugin.version>2.9.3</cyclonedx-plugin.version>
    <compiler-plugin.version>3.16.0</compiler-plugin.version>
    <dependency-plugin.version>3.11.0</dependency-plugin.version>
    <deploy-plugin.version>3.2.0</deploy-plugin.version>
    <enforcer-plugin.version>3.7.0</enforcer-plugin.version>
    <exec-plugin.version>3.6.4</exec-plugin.version>
    <install-plugin.version>3.2.0</install-plugin.version>
    <jar-plugin.version>3.5.1</jar-plugin.version>
    <license-plugin.version>2.7.1</license-plugin.version>
    <resources-plugin.version>3.5.0</resources-plugin.version>
    <shade-plugin.version>3.6.2</shade-plugin.version>
    <site-plugin.version>3.22.0</site-plugin.version>
    <spotless-plugin.version>3.11.0</spotless-plugin.version>
    <surefire-plugin.version>3.6.1</surefire-plugin.version>

    <!-- Starts an expression that holds another, which Maven cannot nest. -->
    <dollar>$</dollar>

    <lint>-Xlint:all,-processing,-options</lint>

    <!-- Whether jars name what they need, and where it is on this machine. -->
    <launcher.classpath>false</launcher.classpath>
    <!-- The launcher keeps such jars apart, since the jar plugin would take them for up to date. -->
    <jar.directory>${project.build.directory}</jar.directory>
    <!-- The all-in-one jars, and the release archive that holds one. -->
    <shade.skip>false</shade.skip>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>dev.pagetwin</groupId>
        <artifactId>pagetwin-spec</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.pagetwin</groupId>
        <artifactId>pagetwin-impl</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.checkerframework</groupId>
        <artifactId>checker-qual</artifactId>
        <version>${checkerframework.version}</version>
      </dependency>
      <dependency>
        <groupId>org.checkerframework</groupId>
        <artifactId>checker</artifactId>
        <version>${checkerframework.version}</version>
      </dependency>
      <dependency>
        <groupId>org.eclipse.collections</groupId>
        <artifactId>eclipse-collections-api</artifactId>
        <version>${eclipse-collections.version}</version>
      </dependency>
      <dependency>
        <groupId>org.eclipse.collections</groupId>
        <artifactId>eclipse-collections</artifactId>
        <version>${eclipse-collections.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>me.tongfei</groupId>
        <artifactId>progressbar</artifactId>
        <version>${progressbar.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.code.gson</groupId>
        <artifactId>gson</artifactId>
        <version>${gson.version}</version>
      </dependency>
      <dependency>
        <groupId>org.ow2.asm</groupId>
        <artifactId>asm</artifactId>
        <version>${asm.version}</version>
      </dependency>
      <dependency>
        <groupId>run.endive</groupId>
        <artifactId>compiler</artifactId>
        <version>${endive.version}</version>
      </dependency>
      <dependency>
        <groupId>run.endive</groupId>
        <artifactId>runtime</artifactId>
        <version>${endive.version}</version>
      </dependency>
      <dependency>
        <groupId>run.endive</groupId>
        <artifactId>wasm</artifactId>
        <version>${endive.version}</version>
      </dependency>
      <dependency>
        <groupId>com.samskivert</groupId>
        <artifactId>jmustache</artifactId>
        <version>${jmustache.version}</version>
      </dependency>
      <dependency>
        <groupId>net.jqwik</groupId>
        <artifactId>jqwik</artifactId>
        <version>${jqwik.version}</version>
      </dependency>
      <dependency>
        <groupId>net.jqwik</groupId>
        <artifactId>jqwik-api</artifactId>
        <version>${jqwik.version}</version>
      </dependency>
      <dependency>
        <groupId>org.pitest</groupId>
        <artifactId>pitest-entry</artifactId>
        <version>${pitest.version}</version>
      </dependency>
      <dependency>
        <!-- For the script axe.min.js alone. -->
        <groupId>com.deque.html.axe-core</groupId>
        <artifactId>selenium</artifactId>
        <version>${axe.version}</version>
        <exclusions>
          <exclusion>
            <groupId>*</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>${assertj.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jsoup</groupId>
        <artifactId>jsoup</artifactId>
        <version>${jsoup.version}</version>
      </dependency>
      <dependency>
        <groupId>com.code-intelligence</groupId>
        <artifactId>jazzer</artifactId>
        <version>${jazzer.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.checkerframework</groupId>
      <artifactId>checker-qual</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>net.jqwik</groupId>
      <artifactId>jqwik</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>${spotless-plugin.version}</version>
        </plugin>
        <plugin>
          <artifactId>maven-clean-plugin</artifactId>
          <version>${clean-plugin.version}</version>
        </plugin>
        <plugin>
          <artifactId>maven-resources-plugin</artifactId>
          <version>${resources-plugin.version}</version>
        </plugin>
        <plugin>
          <artifactId>maven-install-plugin</artifactId>
          <version>${install-plugin.version}</version>
        </plugin>
        <plugin>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>${deploy-plugin.version}</version>
        </plugin>
        <plugin>
          <artifactId>maven-site-plugin</artifactId>
          <version>${site-plugin.version}</version>
        </plugin>
        <plugin>
          <artifactId>maven-shade-plugin</artifactId>
          <version>${shade-plugin.version}</version>
        </plugin>
        <plugin>
          <artifactId>maven-enforcer-plugin</artifactId>
          <version>${enforcer-plugin.version}</version>
        </plugin>
        <plugin>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>${dependency-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.cyclonedx</groupId>
          <artifactId>cyclonedx-maven-plugin</artifactId>
          <version>${cyclonedx-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>license-maven-plugin</artifactId>
          <version>${license-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>${exec-plugin.version}</version>
        </plugin>
        <plugin>
          <artifactId>maven-jar-plugin</artifactId>
          <version>${jar-plugin.version}</version>
          <configuration>
            <outputDirectory>${jar.directory}</outputDirectory>
            <archive>
              <manifest>
                <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
                <!-- For the launcher, which asks where the jars are. -->
                <addClasspath>${launcher.classpath}</addClasspath>
                <classpathPrefix>${session.localRepository.basedir}/</classpathPrefix>
                <classpathLayoutType>repository</classpathLayoutType>
              </manifest>
            </archive>
          </configuration>
          <!-- Other modules use the fixtures, and dev runs the tests. -->
          <executions>
            <execution>
              <id>tests</id>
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
          <artifactId>maven-surefire-plugin</artifactId>
          <version>${surefire-plugin.version}</version>
          <configuration>
            <!-- A module leaves its tests to dev if dev is part of this build, and else runs them itself. Each JVM would
              compile the specification and the checker again, which takes longer than most modules' tests. -->
            <skip>${dollar}{session.projectMap(dev.pagetwin:pagetwin-dev:${project.version}).properties(runsAllTests)}</skip>
            <!-- Most tests end before more inlining pays. Nearly all objects die young. A long run collects
              garbage at each save, only to report its heap. -->
            <argLine>-Duser.language=en -Dfile.encoding=UTF-8
              -XX:MaxInlineSize=20 -XX:FreqInlineSize=60 -XX:InlineSmallCode=500 -XX:MaxInlineLevel=6
              -XX:+UseSerialGC -Xms1g -Xmx2g -Xmn600m -XX:+UseTransparentHugePages -Xlog:pagesize=off
              -XX:+DisableExplicitGC</argLine>
            <trimStackTrace>false</trimStackTrace>
            <systemPropertyVariables>
              <pagetwin.root>${maven.multiModuleProjectDirectory}</pagetwin.root>
            </systemPropertyVariables>
            <properties>
              <configurationParameters>
                jqwik.database = ${project.build.directory}/jqwik-database-${surefire.forkNumber}
                jqwik.reporting.onlyfailures = true
                jqwik.shrinking.bounded.seconds = 10
              </configurationParameters>
            </properties>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>${compiler-plugin.version}</version>
          <configuration>
            <parameters>true</parameters>
            <showWarnings>true</showWarnings>
            <failOnWarning>true</failOnWarning>
            <compilerArgs>
              <arg>${lint}</arg>
            </compilerArgs>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>rules</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireMavenVersion>
                  <version>[3.8.7,)</version>
                </requireMavenVersion>
                <requireJavaVersion>
                  <version>[17,)</version>
                </requireJavaVersion>
                <dependencyConvergence/>
                <!-- Plugins of the default life cycle included. -->
                <requirePluginVersions/>
                <banDuplicatePomDependencyVersions/>
                <banDynamicVersions>
                  <ignores>
                    <ignore>dev.pagetwin</ignore>
                  </ignores>
                </banDynamicVersions>
                <bannedDependencies>
                  <excludes>
                    <exclude>net.jqwik</exclude>
                  </excludes>
                  <includes>
                    <include>net.jqwik:*:[1.9.3]</include>
                  </includes>
                  <message>jqwik is pinned to 1.9.3: its terms of use changed in 1.10</message>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>every-dependency-is-used</id>
            <goals>
              <goal>analyze-only</goal>
            </goals>
            <configuration>
              <failOnWarning>true</failOnWarning>
              <ignoreNonCompile>false</ignoreNonCompile>
              <ignoredDependencies>
                <!-- ArchitectureTest checks the dependencies between our modules. -->
                <dependency>dev.pagetwin:*</dependency>
              </ignoredDependencies>
              <ignoredNonTestScopedDependencies>
                <!-- Needed at run time through core, even where only tests name them. -->
                <dependency>dev.pagetwin:*</dependency>
                <dependency>com.google.code.gson:gson</dependency>
              </ignoredNonTestScopedDependencies>
              <ignoredUnusedDeclaredDependencies>
                <!-- Annotations alone, of which class files keep no trace, and not in every module. -->
                <dependency>org.checkerframework:checker-qual</dependency>
                <!-- Brings the API, its parameters and the engine along, which stand below. -->
                <dependency>org.junit.jupiter:junit-jupiter</dependency>
                <!-- Brings the API and the engine along; not every module has properties. -->
                <dependency>net.jqwik:jqwik</dependency>
                <!-- Of tests, which some builds leave out. -->
                <dependency>org.assertj:assertj-core</dependency>
                <dependency>com.tngtech.archunit:archunit</dependency>
                <dependency>org.jsoup:jsoup</dependency>
                <dependency>org.junit.platform:junit-platform-launcher</dependency>
                <dependency>org.checkerframework:checker</dependency>
                <!-- Writes the man pages during the build. -->
                <dependency>info.picocli:picocli-codegen</dependency>
                <!-- Used by profiles, as a script and as a program. -->
                <dependency>com.deque.html.axe-core:selenium</dependency>
                <dependency>com.code-intelligence:jazzer</dependency>
              </ignoredUnusedDeclaredDependencies>
              <ignoredUsedUndeclaredDependencies>
                <!-- Of junit-jupiter and jqwik, which say which belong together. -->
                <dependency>org.junit.jupiter:junit-jupiter-api</dependency>
                <dependency>org.junit.jupiter:junit-jupiter-params</dependency>
                <dependency>org.junit.platform:*</dependency>
                <dependency>net.jqwik:jqwik-api</dependency>
                <dependency>net.jqwik:jqwik-engine</dependency>
                <!-- What both throw, of the version that they agree on. -->
                <dependency>org.opentest4j:opentest4j</dependency>
              </ignoredUsedUndeclaredDependencies>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Runs once, at the root, to cover the sources of every profile. To format: mvn spotless:apply -->
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <inherited>false</inherited>
        <configuration>
          <java>
            <includes>
              <include>**/src/*/java/**/*.java</include>
            </includes>
            <palantirJavaFormat>
              <version>${palantir-java-format.version}</version>
            </palantirJavaFormat>
          </java>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>check</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Installs what others depend on; no tests, no rules: mvn -B -Pquick install -->
      <id>quick</id>
      <properties>
        <maven.test.skip>true</maven.test.skip>
        <mdep.analyze.skip>true</mdep.analyze.skip>
        <cyclonedx.skip>true</cyclonedx.skip>
        <license.skipAddThirdParty>true</license.skipAddThirdParty>
        <shade.skip>true</shade.skip>
        <spotless.check.skip>true</spotless.check.skip>
      </properties>
    </profile>
    <profile>
      <!-- The engine on Apache Spark, with its tests: mvn -B verify -Pspark -->
      <id>spark</id>
      <modules>
        <module>checker/spark</module>
      </modules>
    </profile>
    <profile>
      <!-- What the oracle sees of thousands of small changes, instead of the tests: mvn -B verify -Pmutation -->
      <id>mutation</id>
      <properties>
        <skipTests>true</skipTests>
      </properties>
    </profile>
  </profiles>
</project>
