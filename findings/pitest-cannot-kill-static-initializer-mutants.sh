#!/bin/bash
# A static table, filled by a method when the class is loaded, and a test that checks the table's values.
# Expected: the test kills every mutant of that method.
# Actual: all of them survive: PIT puts a mutant into a class that is loaded already, and the table stays as it was.
# Make the method private, and PIT leaves it out of the count.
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

cat > Squares.java <<'END'
class Squares {
    static final int[] TABLE = {square(2), square(3)};
    static int square(int i) {
        return i * i;
    }
}
END
cat > SquaresTest.java <<'END'
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import org.junit.jupiter.api.Test;
class SquaresTest {
    @Test void tableHoldsSquares() { assertArrayEquals(new int[] {4, 9}, Squares.TABLE); }
}
END
javac -g -d classes -cp 'lib/*' ./*.java
java -cp 'lib/*:classes' org.pitest.mutationtest.commandline.MutationCoverageReport --targetClasses Squares \
    --targetTests SquaresTest --classPath "$dir/classes" --sourceDirs . --reportDir . --timestampedReports=false \
    --outputFormats CSV > log 2>&1 || cat log

ls lib/pitest-1*
cut -d, -f3-6 mutations.csv | sed 's/.*mutators\.//'    # MathMutator,square,4,SURVIVED and one more
test "$(grep -c SURVIVED mutations.csv)" = 2
