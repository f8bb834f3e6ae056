#!/bin/bash
# In java.util, map.values().remove(v) removes one entry with that value.
# Expected: the same of a primitive map of Eclipse Collections, whose values() is a view, too.
# Actual: it removes every entry with that value. UnifiedMap, of the same library, removes one.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
cat > pom.xml <<END
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version>
<dependencies>
$(printf '<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>\n' \
    org.eclipse.collections eclipse-collections 13.0.0)
</dependencies></project>
END
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=lib

cat > Remove.java <<'END'
import org.eclipse.collections.api.factory.Maps;
import org.eclipse.collections.api.factory.primitive.LongLongMaps;
class Remove {
    public static void main(String[] args) {
        var primitive = LongLongMaps.mutable.with(1, 5, 2, 5, 3, 5);
        primitive.values().remove(5);
        var boxed = Maps.mutable.with(1, 5, 2, 5, 3, 5);
        boxed.values().remove(5);
        System.out.println("left of three: " + primitive.size() + " in LongLongHashMap, "
            + boxed.size() + " in UnifiedMap");
    }
}
END
ls lib
seen=$(java -cp 'lib/*' Remove.java); echo "$seen"      # left of three: 0 in LongLongHashMap, 2 in UnifiedMap
test "$seen" = "left of three: 0 in LongLongHashMap, 2 in UnifiedMap"
