#!/bin/bash
# A semantic patch is to replace kfree by kvfree in a kernel file. Coccinelle prints a patch and exits 0.
# Expected: a complete patch, or a warning about parse errors.
# Actual: Coccinelle silently skips a function that it cannot parse. One scoped_guard() (Linux 6.5 and later) or one
# "asm goto" is enough. "spatch --parse-c FILE" lists the parse errors.
# Coccinelle 1.1.1 from Debian 12.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download coccinelle=1.1.1.deb-2+b1 libpcre3=2:8.39-15
for deb in *.deb; do dpkg -x "$deb" .; done
export PATH=$dir/usr/bin:$PATH COCCINELLE_HOME=$dir/usr/lib/coccinelle
export LD_LIBRARY_PATH=$dir/lib/x86_64-linux-gnu:$dir/usr/lib/x86_64-linux-gnu

cat > driver.c <<'END'
void first(struct device *device)
{
	kfree(device->name);
}

void second(struct device *device)
{
	scoped_guard(mutex, &device->lock) {
		kfree(device->name);
	}
}
END
cat > kvfree.cocci <<'END'
@@ expression memory; @@
- kfree(memory);
+ kvfree(memory);
END
spatch --version | head -1
spatch --very-quiet --sp-file kvfree.cocci driver.c | tee driver.patch        # changes first(), and not second()
test "$(grep -c '^+.*kvfree' driver.patch)" = 1
