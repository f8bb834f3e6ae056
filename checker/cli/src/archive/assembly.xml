<?xml version="1.0" encoding="UTF-8"?>
<!-- The release archive. Every mode is given, so that the builder's umask does not change it. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 https://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>release</id>
  <formats>
    <format>tar.gz</format>
  </formats>

  <files>
    <file>
      <source>${project.basedir}/../pagetwin</source>
      <outputDirectory>bin</outputDirectory>
      <fileMode>0755</fileMode>
    </file>
    <file>
      <!-- Where the README's commands expect it. -->
      <source>${project.basedir}/../pagetwin</source>
      <outputDirectory>checker</outputDirectory>
      <fileMode>0755</fileMode>
    </file>
    <file>
      <source>${project.build.directory}/pagetwin.jar</source>
      <outputDirectory>lib</outputDirectory>
      <fileMode>0644</fileMode>
    </file>
    <file>
      <source>${project.build.outputDirectory}/META-INF/THIRD-PARTY.txt</source>
      <fileMode>0644</fileMode>
    </file>
    <file>
      <source>${project.basedir}/src/archive/NOTICE</source>
      <fileMode>0644</fileMode>
    </file>
  </files>

  <fileSets>
    <fileSet>
      <directory>${project.build.directory}/help/share</directory>
      <outputDirectory>share</outputDirectory>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
    </fileSet>
    <fileSet>
      <!-- These keep their paths, so that the links between pages work. -->
      <directory>${project.basedir}/../..</directory>
      <outputDirectory/>
      <includes>
        <include>LICENSE</include>
        <include>README.md</include>
        <include>.github/*.md</include>
        <include>checker/**/*.md</include>
        <include>checker/bench/**/*.tsv</include>
        <include>checker/bench/peers/*</include>
        <include>checker/docs/**</include>
        <include>checker/example/*.litmus</include>
        <include>checker/example/*.steps</include>
        <include>checker/example/pom.xml</include>
        <include>checker/example/src/**</include>
        <include>counterexamples/**</include>
        <include>findings/*.md</include>
        <include>impl/*.md</include>
        <include>spec/*.md</include>
      </includes>
      <excludes>
        <exclude>**/target/**</exclude>
        <exclude>checker/bench/peers/run.sh</exclude>
        <exclude>checker/docs/check-series</exclude>
      </excludes>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
    </fileSet>
    <fileSet>
      <directory>${project.basedir}/../..</directory>
      <outputDirectory/>
      <includes>
        <include>checker/bench/peers/run.sh</include>
        <include>checker/docs/check-series</include>
        <include>findings/**</include>
      </includes>
      <excludes>
        <exclude>findings/*.md</exclude>
      </excludes>
      <fileMode>0755</fileMode>
      <directoryMode>0755</directoryMode>
    </fileSet>
  </fileSets>
</assembly>
