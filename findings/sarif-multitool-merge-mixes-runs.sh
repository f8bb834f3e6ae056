#!/bin/bash
# A checker finds one bug in Linux 6.1 and another in 6.12. Each SARIF report names its kernel in automationDetails.
# "sarif-multitool merge" combines them.
# Expected: a file with two runs.
# Actual: one run with both bugs, and the details of either kernel. All runs of one tool version are merged like this.
# To keep them apart, concatenate the "runs" arrays.
# @microsoft/sarif-multitool 5.7.0. Needs Node.js.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
npm install --silent --no-audit --no-fund --prefix . @microsoft/sarif-multitool@5.7.0
export DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1

report() {      # kernel, bug
    node -p 'const [id, text] = process.argv.slice(1);
        JSON.stringify({ version: "2.1.0", runs: [{ tool: { driver: { name: "checker" } }, automationDetails: { id },
            results: [{ ruleId: "tags", message: { text } }] }] })' "$@"
}
report linux-6.1 'fork loses a tag' > 6.1.sarif
report linux-6.12 'swap loses a tag' > 6.12.sarif
npx sarif-multitool merge 6.1.sarif 6.12.sarif > merge.txt

npx sarif-multitool version
node -p 'JSON.parse(require("fs").readFileSync("merged.sarif")).runs
    .map(run => `${run.automationDetails.id}: ${run.results.map(result => result.message.text).sort().join(", ")}`)
    .join("\n")' | tee out.txt
# linux-6.1: fork loses a tag, swap loses a tag       (or linux-6.12)
test "$(wc -l < out.txt)" = 1
grep -q 'fork loses a tag, swap loses a tag' out.txt
