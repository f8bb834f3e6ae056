#!/bin/bash
# Kconfiglib reads and writes kernel configurations from Python. Debian 12 ships it, and a kernel 6.1.
# Expected: it parses that kernel's Kconfig files.
# Actual: it stops at the keyword "modules", which replaced "option modules" in 5.13. Forks have fixed this; the release
# in Debian and on PyPI has not. The kernel's scripts/kconfig/conf is an alternative.
# Kconfiglib 14.1.0.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download python3-kconfiglib=14.1.0-3
dpkg -x python3-kconfiglib_*.deb .

cat > Kconfig <<'END'
config MODULES
	bool "Enable loadable module support"
	modules
END

status=0
PYTHONPATH=usr/lib/python3/dist-packages python3 -c 'import kconfiglib
print("Kconfiglib", ".".join(map(str, kconfiglib.VERSION)))
kconfiglib.Kconfig("Kconfig")' 2>&1 | tee out.txt || status=$?
# KconfigError: Kconfig:3: error: couldn't parse 'modules': unrecognized construct
test $status = 1
grep -q "couldn't parse 'modules'" out.txt
