#!/bin/bash
# A KTAP run has nested suites, indented by two spaces per level. Every test passes.
# Expected: a TAP parser either understands the nested results or ignores them.
# Actual: npm's tap-parser ignores the first level and parses the second as a TAP 14 subtest, which is indented by four
# spaces. The plans then do not match: "ok" is false, though no test failed.
# tap-parser 18.3.4.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
npm install --silent --no-audit --no-fund --prefix . tap-parser@18.3.4

cat > result.ktap <<'END'
KTAP version 1
1..1
  KTAP version 1
  1..2
    KTAP version 1
    1..2
    ok 1 map
    ok 2 unmap
  ok 1 pages
    KTAP version 1
    1..1
    ok 1 swapoff
  ok 2 swap
ok 1 memory
END

echo 'tap-parser 18.3.4'
npx tap-parser -j 1 < result.ktap > parser.json || true
node -p 'const [, r] = require("./parser.json").filter(([event]) => event === "complete").pop();
    `ok ${r.ok}, passed ${r.pass}, failed ${r.fail}`' | tee parser.txt
# ok false, passed 1, failed 0
grep -qx 'ok false, passed 1, failed 0' parser.txt
