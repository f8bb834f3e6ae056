#!/bin/bash
# In jqwik 1.9.3 a property may declare a coverage check before it collects its first value.
# Expected: a property that fails in between reports its own failure.
# Actual: jqwik throws while it prints the empty statistic. The test fails with "Entries must not be empty", and the
# property's message is nowhere in the output.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
cat > pom.xml <<END
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version>
<dependencies>
$(printf '<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>\n' \
    net.jqwik jqwik 1.9.3  org.junit.platform junit-platform-console 1.13.4)
</dependencies></project>
END
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=lib

mkdir classes
cat > Early.java <<'END'
import net.jqwik.api.*;
import net.jqwik.api.statistics.*;
class Early {
    @Property void holds(@ForAll int number) {
        Statistics.coverage(coverage -> coverage.check(true).count(count -> count > 0));
        if (Boolean.getBoolean("collect")) Statistics.collect(true);
        throw new AssertionError("the real failure");
    }
}
END
javac -parameters -d classes -cp 'lib/*' Early.java
run() {
    java "-Dcollect=$1" -cp 'lib/*:classes' org.junit.platform.console.ConsoleLauncher \
        execute --details=none -c Early > log 2>&1 || true
    grep -oE 'the real failure|Entries must not be empty' log | sort -u
}
with=$(run true) without=$(run false)
echo "with a value: $with"      # the real failure
echo "without: $without"        # Entries must not be empty
[[ $with == 'the real failure' && $without == 'Entries must not be empty' ]]
