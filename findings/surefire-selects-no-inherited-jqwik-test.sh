#!/bin/bash
# Surefire 3.6.1 runs one test with -Dtest=Class#method. Here the class inherits a failing test from its superclass.
# Expected: that test runs and fails the build, with JUnit Jupiter 5.14.5 and with jqwik 1.9.3 alike.
# Actual: Jupiter's does. For jqwik's, Surefire runs no test, and the build succeeds.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
cat > pom.xml <<'END'
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version>
<properties><maven.compiler.release>25</maven.compiler.release></properties>
<dependencies>
<dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>5.14.5</version></dependency>
<dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><version>1.9.3</version></dependency>
</dependencies>
<build><plugins>
<plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
<plugin><artifactId>maven-surefire-plugin</artifactId><version>3.6.1</version></plugin>
</plugins></build></project>
END
mkdir -p src/test/java
cat > src/test/java/ChildTest.java <<'END'
abstract class Parent {
    @org.junit.jupiter.api.Test public void ofJupiter() { throw new AssertionError(); }
    @net.jqwik.api.Example public void ofJqwik() { throw new AssertionError(); }
}
class ChildTest extends Parent {}
END
for method in ofJupiter ofJqwik; do
  mvn -B test "-Dtest=ChildTest#$method" > log 2>&1 || true
  echo "$method: $(grep -o 'Tests run: [0-9]*' log | tail -n 1), $(grep -o 'BUILD [A-Z]*' log)"
done | tee seen
# ofJupiter: Tests run: 1, BUILD FAILURE
# ofJqwik: Tests run: 0, BUILD SUCCESS
[[ $(<seen) == $'ofJupiter: Tests run: 1, BUILD FAILURE\nofJqwik: Tests run: 0, BUILD SUCCESS' ]]
