#!/bin/bash
# SPIN finds that a model's assertion fails. You add an LTL property that holds, and ask again.
# Expected: the assertion still fails.
# Actual: "errors: 0", after 1 state. The search follows the property's automaton and stops where that has no
# transition: here at once, since the property is about the first state only. Deadlocks are not checked at all. Check
# both in a separate run, with the verifier compiled with -DNOCLAIM.
# SPIN 6.5.2 from Debian 12. Needs gcc.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download spin=6.5.2+dfsg-1
dpkg -x spin_*.deb .

cat > model.pml <<'END'
byte x;
active proctype P() { x = 1; assert(x == 0) }
END
cp model.pml with-ltl.pml
echo 'ltl starts_at_zero { x == 0 }' >> with-ltl.pml

usr/bin/spin -V
for model in model with-ltl; do
    usr/bin/spin -a $model.pml > /dev/null
    gcc -o pan pan.c
    ./pan -a 2>&1 | grep -oE 'errors: .*' | sed "s/^/$model: /" | tee $model.txt
done
# model: errors: 1
# with-ltl: errors: 0
grep -q 'errors: 1' model.txt
grep -q 'errors: 0' with-ltl.txt
