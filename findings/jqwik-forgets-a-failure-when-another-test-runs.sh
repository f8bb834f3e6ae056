#!/bin/bash
# jqwik keeps the sample that made a property fail in .jqwik-database, and tries it first next time.
# Expected: the sample is kept until the property passes.
# Actual: every run overwrites the file with its own failures. After one other test has run, the sample and its seed are
# gone, and a property that rarely fails passes.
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
cat > Rare.java <<'END'
import net.jqwik.api.*;
class Rare {
    @Property void holds(@ForAll int number) { if (number % 50 == 7) throw new AssertionError(); }
}
END
cat > Other.java <<'END'
import net.jqwik.api.*;
class Other {
    @Example void holds() { }
}
END
javac -parameters -d classes -cp 'lib/*' ./*.java
run() {
    java -cp 'lib/*:classes' org.junit.platform.console.ConsoleLauncher \
        execute --details=none -c "$1" > log 2>&1 || true
    awk '/^tries = / { tries = $3 } /^seed = / { seed = $3 } END { print tries " tries, seed " seed }' log
}
(cd lib && ls jqwik-engine*)
first=$(run Rare) again=$(run Rare); run Other; last=$(run Rare)
echo "Rare fails: $first"
echo "once more: $again"                # 1 tries, the same seed
echo "after a run of Other: $last"      # another seed
test "$again" = "1 tries, ${first#* tries, }" -a "${last#* tries, }" != "${first#* tries, }"
