#!/bin/bash
# jqwik 1.9.3 starts the run after a failure with the shrunk sample (after-failure mode SAMPLE_FIRST, the default).
# Expected: that holds for an ActionChain too, so the second run fails in its first try.
# Actual: it warns "Cannot generate previous falsified sample", and tries other chains: the first run fails in try 129,
# and the second in try 141. It finds a sample again by shrinking without running, and a chain that has not run has no
# actions to remove.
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
cat > Counter.java <<'END'
import net.jqwik.api.*;
import net.jqwik.api.state.*;
class Counter {
    @Property(seed = "1") void staysSmall(@ForAll("chains") ActionChain<Integer> chain) {
        chain.withInvariant(count -> { if (count >= 5) throw new AssertionError(); }).run();
    }
    @Provide Arbitrary<ActionChain<Integer>> chains() {
        return ActionChain.startWith(() -> 0).withMaxTransformations(10)
            .withAction(1, Action.just("up", count -> count + 1))
            .withAction(3, Action.just("down", count -> count - 1));
    }
}
END
javac -parameters -d classes -cp 'lib/*' Counter.java
run() {
    java -cp 'lib/*:classes' org.junit.platform.console.ConsoleLauncher \
        execute --details=none -c Counter > log 2>&1 || true
    awk '/^tries = / { print $3 }' log
}
(cd lib && ls jqwik-engine*)
first=$(run) again=$(run)
echo "fails in try $first, and in the next run in try $again"
grep -o 'Cannot generate previous falsified sample' log
test "$first $again" = "129 141"
