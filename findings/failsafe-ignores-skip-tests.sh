#!/bin/bash
# Maven Failsafe 3.5.4 and 3.6.1, on a project with one integration test.
# Expected: mvn -DskipTests verify skips that test in both.
# Actual: 3.6.1 runs it. It takes -DskipITs to skip it there.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
cat > pom.xml <<'END'
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version>
<properties><maven.compiler.release>25</maven.compiler.release></properties>
<dependencies>
<dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><version>1.9.3</version></dependency>
</dependencies>
<build><plugins>
<plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
<plugin><artifactId>maven-surefire-plugin</artifactId><version>3.6.1</version></plugin>
<plugin><artifactId>maven-failsafe-plugin</artifactId><version>${failsafe}</version>
<executions><execution><goals><goal>integration-test</goal></goals></execution></executions></plugin>
</plugins></build></project>
END
mkdir -p src/test/java
cat > src/test/java/MarkIT.java <<'END'
class MarkIT {
    @net.jqwik.api.Example boolean leavesAMark() throws Exception {
        return new java.io.File("mark").createNewFile();
    }
}
END
verify() {
  rm -f mark
  mvn -B -q "-Dfailsafe=$1" "$2" verify > log 2>&1 || { cat log >&2; exit 1; }
  if [[ -e mark ]]; then echo ran; else echo skipped; fi
}
seen="$(verify 3.5.4 -DskipTests) $(verify 3.6.1 -DskipTests) $(verify 3.6.1 -DskipITs)"
echo "$seen"    # skipped ran skipped
[[ $seen == "skipped ran skipped" ]]
