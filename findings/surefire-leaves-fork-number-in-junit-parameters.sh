#!/bin/bash
# Surefire 3.6.1 replaces ${surefire.forkNumber} in system properties, so that each fork can have its own files.
# Expected: it does so in JUnit's configurationParameters too, and each fork gets its own jqwik 1.9.3 database.
# Actual: the placeholder stays, without a warning. All forks share one file, with the placeholder in its name.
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
<plugin><artifactId>maven-surefire-plugin</artifactId><version>3.6.1</version><configuration>
<systemPropertyVariables><own>property-${surefire.forkNumber}</own></systemPropertyVariables>
<properties><configurationParameters>jqwik.database = database-${surefire.forkNumber}</configurationParameters></properties>
</configuration></plugin>
</plugins></build></project>
END
mkdir -p src/test/java
cat > src/test/java/ForkTest.java <<'END'
class ForkTest {
    @net.jqwik.api.Example boolean writesItsFile() throws Exception {
        return new java.io.File(System.getProperty("own")).createNewFile();
    }
}
END
mvn -B -q test > log 2>&1 || { cat log; exit 1; }
files=$(echo property-* database-*)
echo "$files"    # property-1 database-${surefire.forkNumber}
[[ $files == "property-1 database-\${surefire.forkNumber}" ]]
