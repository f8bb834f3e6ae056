<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.pagetwin</groupId>
    <artifactId>pagetwin-checker</artifactId>
    <version>5.1.0</version>
  </parent>

  <!--
    Its tests alone, of all modules:
      mvn -B -Pspark -pl checker/spark -am -Dsurefire.failIfNoSpecifiedTests=false \
        -Dtest='*OnSparkTest,TwoWorkersTest,SparkCommandsTest' verify
  -->
  <artifactId>pagetwin-spark</artifactId>
  <name>pagetwin spark</name>
  <description>Explores and hunts on the machines of an Apache Spark cluster: mvn -B verify -Pspark</description>

  <properties>
    <module.name>dev.pagetwin.checker.spark</module.name>
    <!-- PeersOnSparkTest inherits the tags of the searches on threads. -->
    <excludedGroups>qemu</excludedGroups>
    <!-- Types in the Spark API come from its transitive dependencies. -->
    <mdep.analyze.skip>true</mdep.analyze.skip>
    <!-- Spark dependencies use annotations whose classes are not on the class path. -->
    <lint>-Xlint:all,-processing,-classfile</lint>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-cli</artifactId>
    </dependency>
    <dependency>
      <!-- Provided by the cluster or by the launcher. -->
      <groupId>org.apache.spark</groupId>
      <artifactId>spark-core_${spark.scala.version}</artifactId>
      <version>${spark.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <!-- Spark's executors need it. Through the mail parser it has the scope "runtime", which spark.classpath leaves
           out. -->
      <groupId>commons-io</groupId>
      <artifactId>commons-io</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-model</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.pagetwin</groupId>
      <artifactId>pagetwin-cli</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>rules</id>
            <configuration>
              <!-- The dependency versions of Spark do not converge. -->
              <rules combine.self="override">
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
        <!-- For the launcher and local-cluster: the class path of the jars that a cluster would provide. -->
        <artifactId>maven-dependency-plugin</artifactId>
        <version>${dependency-plugin.version}</version>
        <executions>
          <execution>
            <id>class-path</id>
            <phase>process-classes</phase>
            <goals>
              <goal>build-classpath</goal>
            </goals>
            <configuration>
              <!-- Libraries that both Spark and we use are not in the scope "provided", and its executors need
                   them. -->
              <includeScope>compile</includeScope>
              <excludeGroupIds>dev.pagetwin</excludeGroupIds>
              <outputFile>${project.build.directory}/spark.classpath</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <forkCount>1</forkCount>
          <argLine>"@${project.basedir}/jvm.options" -XX:+UseParallelGC -Xmx1500m</argLine>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <configuration>
          <outputFile>${project.build.directory}/pagetwin-spark.jar</outputFile>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
