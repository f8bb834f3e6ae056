#!/bin/bash
# A record on one line, with a method: record Span(int from, int to) { int length() { return to - from; } }.
# Expected: PIT mutates that method, as it does when the record takes three lines.
# Actual: there is no mutant: PIT skips a record's generated methods, and recognises them by their line. It reports all
# mutants as killed, though the code is untested.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
cat > pom.xml <<END
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version>
<dependencies>
$(printf '<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>\n' \
    org.pitest pitest-command-line 1.30.2  org.pitest pitest-junit5-plugin 1.2.3 \
    org.junit.jupiter junit-jupiter 5.14.4  org.junit.platform junit-platform-launcher 1.14.4)
</dependencies></project>
END
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=lib

cat > One.java <<'END'
record One(int from, int to) { int length() { return to - from; } }
END
cat > Three.java <<'END'
record Three(int from, int to) {
    int length() { return to - from; }
}
END
cat > SpanTest.java <<'END'
import org.junit.jupiter.api.Test;
class SpanTest {
    @Test void looksAtNothing() { new One(1, 2).length(); new Three(1, 2).length(); }
}
END
javac -g -d classes -cp 'lib/*' ./*.java
java -cp 'lib/*:classes' org.pitest.mutationtest.commandline.MutationCoverageReport --targetClasses One,Three \
    --targetTests SpanTest --classPath "$dir/classes" --sourceDirs . --reportDir . --timestampedReports=false \
    --outputFormats CSV > log 2>&1 || cat log

ls lib/pitest-1*
one=$(grep -c '^One' mutations.csv || true) three=$(grep -c '^Three' mutations.csv || true)
echo "mutants in one line: $one, in three lines: $three"        # mutants in one line: 0, in three lines: 2
test "$one" = 0 -a "$three" = 2
