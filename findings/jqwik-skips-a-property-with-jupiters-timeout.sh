#!/bin/bash
# jqwik and Jupiter run on one platform, and jqwik has no time limit of its own.
# Expected: Jupiter's @Timeout on a property either limits it, or is ignored.
# Actual: jqwik skips the property. One that always fails is never run, and the exit code is 0.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
cat > pom.xml <<END
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version>
<dependencies>
$(printf '<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>\n' \
    net.jqwik jqwik 1.9.3  org.junit.platform junit-platform-console 1.13.4  org.junit.jupiter junit-jupiter-api 5.13.4)
</dependencies></project>
END
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=lib

mkdir classes
cat > Limited.java <<'END'
import net.jqwik.api.*;
class Limited {
    @Property @org.junit.jupiter.api.Timeout(60) void fails(@ForAll int number) { throw new AssertionError(); }
}
END
javac -parameters -d classes -cp 'lib/*' Limited.java
(cd lib && ls jqwik-engine*)
java -cp 'lib/*:classes' org.junit.platform.console.ConsoleLauncher execute -c Limited > log 2>&1
echo "exit code 0"
grep ' 1 tests skipped' log
