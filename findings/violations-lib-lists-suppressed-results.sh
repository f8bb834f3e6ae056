#!/bin/bash
# A SARIF report has four results: a bug, a suppressed one (suppressions), a fixed one (baselineState "absent") and a
# passed check (kind "pass"). violations-lib reads it, as in Jenkins.
# Expected: one violation.
# Actual: four violations, three of them errors: it ignores all these properties. Omit such results from a report that
# other tools read.
# violations-lib 1.157.3. Needs Java and Maven.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
mvn -q -B dependency:copy -Dartifact=se.bjurr.violations:violations-lib:1.157.3 -DoutputDirectory="$dir"

result() {
    echo '{ "ruleId": "tags", "message": { "text": "'"$1"'" }, '"$2"', "locations": [{ "physicalLocation": {
        "artifactLocation": { "uri": "swap.c" }, "region": { "startLine": '"$3"' } } }] }'
}
cat > report.sarif <<END
{ "version": "2.1.0", "runs": [{ "tool": { "driver": { "name": "checker" } }, "results": [
    $(result bug '"level": "error"' 1),
    $(result accepted '"level": "error", "suppressions": [{ "kind": "external", "status": "accepted" }]' 2),
    $(result gone '"level": "error", "baselineState": "absent"' 3),
    $(result passed '"level": "none", "kind": "pass"' 4)] }] }
END
cat > Read.java <<'END'
import java.util.logging.LogManager;
import se.bjurr.violations.lib.ViolationsApi;
import se.bjurr.violations.lib.reports.Parser;

class Read {
    public static void main(String[] args) {
        LogManager.getLogManager().reset();
        var report = ViolationsApi.violationsApi().withPattern(".*\\.sarif").inFolder(".").findAll(Parser.SARIF);
        for (var violation : report.violations())
            System.out.println(violation.getSeverity() + " " + violation.getMessage().lines().reduce("", (a, b) -> b));
    }
}
END
java -cp violations-lib-1.157.3.jar Read.java | tee out.txt
# ERROR bug
# ERROR accepted
# ERROR gone
# INFO passed
test "$(sort out.txt | xargs)" = 'ERROR accepted ERROR bug ERROR gone INFO passed'
