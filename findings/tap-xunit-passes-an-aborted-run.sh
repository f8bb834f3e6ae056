#!/bin/bash
# A kernel test plans three results in TAP, and the machine crashes at the second. tap-xunit converts the output to
# JUnit XML for a CI.
# Expected: a failure or an error there, as TAP has the plan and "Bail out!" for this.
# Actual: the XML has the one test that passed, no failure and no error, and the exit code is 0. tap-junit 5.0.4 is no
# better after "Bail out!". Let "prove" or tap-parser judge the run, and the XML only show it.
# tap-xunit 2.4.1. Needs Node.js.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
npm install --silent --no-audit --no-fund --prefix . tap-xunit@2.4.1

printf '%s\n' 'TAP version 13' 1..3 'ok 1 - mmap' > ends.tap
printf '%s\n' 'TAP version 13' 1..3 'ok 1 - mmap' 'Bail out! kernel panic' > says-so.tap

echo 'tap-xunit 2.4.1'
for run in ends says-so; do
    npx tap-xunit < $run.tap > $run.xml
    echo "$run: exit $?, $(grep -o 'tests=.*errors="[0-9]*"' $run.xml)"
done | tee out.txt
# ends: exit 0, tests="1" failures="0" errors="0"
# says-so: exit 0, tests="1" failures="0" errors="0"
test "$(grep -c 'exit 0, tests="1" failures="0" errors="0"$' out.txt)" = 2
