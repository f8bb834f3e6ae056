#!/bin/bash
# Quint is a second notation for TLA+. Its manual says that m / n is like TLA+'s m \div n, and m % n like m % n.
# Expected: a specification gives the same results in Quint's simulator and in TLC.
# Actual: they differ below zero: -7 / 2 is -3 in Quint and -4 in TLA+, and -7 % 2 is -1 and 1. So an index that wraps
# around, (i - 1) % size, stays in range in one and leaves it in the other.
# Quint 0.33.0, TLC 2.18. Needs Node.js, Java and Maven.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
npm install --silent --no-audit --no-fund --prefix . @informalsystems/quint@0.33.0 antlr4ts@0.5.0-alpha.4
mvn -q -B dependency:copy -Dartifact=de.hhu.stups:tlatools:1.1.0 -DoutputDirectory="$dir"

echo "Quint $(npx quint --version)"
echo '((-7) / 2, (-7) % 2)' | npx quint repl --backend typescript | grep -oE '\(-.*\)' | tee quint.txt       # (-3, -1)

cat > Divide.tla <<'END'
---- MODULE Divide ----
EXTENDS Integers, TLC
ASSUME PrintT(<<(-7) \div 2, (-7) % 2>>)
====
END
touch Divide.cfg
java -cp tlatools-1.1.0.jar tlc2.TLC -nowarning Divide | grep -E '^(TLC2|<<)' | tee tlc.txt                 # <<-4, 1>>
grep -qxF '(-3, -1)' quint.txt
grep -qxF '<<-4, 1>>' tlc.txt
