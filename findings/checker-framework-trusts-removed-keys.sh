#!/bin/bash
# The Nullness Checker proves that map.get(key) is not null after "if (map.containsKey(key))".
# Expected: the proof ends when the key is removed or the map is cleared.
# Actual: the checker accepts code that removes the key, gets it and uses the result. It throws a NullPointerException.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
cat > pom.xml <<END
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version>
<dependencies>
$(printf '<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>\n' \
    org.checkerframework checker 4.4.0)
</dependencies></project>
END
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=lib

cat > Slots.java <<'END'
import java.util.HashMap;
import java.util.Map;
class Slots {
    static int length(Map<String, String> slots, String key) {
        if (!slots.containsKey(key)) return 0;
        slots.remove(key);
        return slots.get(key).length();
    }
    static int unchecked(Map<String, String> slots, String key) {
        return slots.get(key).length();
    }
    public static void main(String[] args) {
        System.out.println(length(new HashMap<>(Map.of("a", "b")), "a"));
    }
}
END
exports=()
for part in api code file main model parser processing tree util; do
    exports+=("-J--add-exports=jdk.compiler/com.sun.tools.javac.$part=ALL-UNNAMED")
done
javac "${exports[@]}" -J--add-opens=jdk.compiler/com.sun.tools.javac.comp=ALL-UNNAMED -cp 'lib/*' \
    -processor org.checkerframework.checker.nullness.NullnessChecker Slots.java 2> errors || true
java Slots.java 2> thrown || true

ls lib; javac -version
grep error: errors              # the only one: line 10, in unchecked
grep -m 1 Exception thrown      # NullPointerException in length
test "$(grep -c 'error:' errors)" = 1 && grep -q 'java:10: error' errors && grep -q NullPointerException thrown
