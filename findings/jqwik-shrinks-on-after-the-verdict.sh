#!/bin/bash
# jqwik 1.9.3 shrinks for at most jqwik.shrinking.bounded.seconds (shrinking mode BOUNDED, the default).
# Expected: when that time is up, shrinking stops, and the property is not called after its @AfterProperty method.
# Actual: jqwik reports the failure, but never cancels the thread that shrinks. That thread goes on calling the
# property, beside whatever test comes next.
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
cat > Slow.java <<'END'
import java.util.concurrent.*;
import net.jqwik.api.*;
import net.jqwik.api.lifecycle.*;
class Slow {
    static final CountDownLatch ended = new CountDownLatch(1), lateCalls = new CountDownLatch(3);
    static volatile boolean hasFailed;
    @Property(seed = "1") void isSmall(@ForAll int number) throws Exception {
        if (ended.getCount() == 0) lateCalls.countDown();
        if (hasFailed) ended.await();
        if (number > 1000) { hasFailed = true; throw new AssertionError(); }
    }
    @AfterProperty void end() throws Exception {
        ended.countDown();
        System.out.println("called 3 times after the end: " + lateCalls.await(30, TimeUnit.SECONDS));
    }
}
END
javac -parameters -d classes -cp 'lib/*' Slow.java
java -cp 'lib/*:classes' org.junit.platform.console.ConsoleLauncher \
    execute --details=none --config jqwik.shrinking.bounded.seconds=1 -c Slow > log 2>&1 || true
(cd lib && ls jqwik-engine*)
grep 'called 3 times after the end: true' log
