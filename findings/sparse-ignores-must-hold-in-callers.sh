#!/bin/bash
# A kernel function is annotated __must_hold(lock). Sparse knows the annotation, and warns about unbalanced locking.
# Expected: a warning at a caller that does not hold the lock.
# Actual: no warning. Sparse only checks that the annotated function is balanced. It only counts, so taking one lock and
# releasing another passes too. lockdep_assert_held() checks at run time, and Linux 7.3 uses Clang for this.
# sparse 0.6.4 from Debian 12.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download sparse=0.6.4-3
dpkg -x sparse_*.deb .

cat > pages.c <<'END'
#define __must_hold(x) __attribute__((context(x, 1, 1)))        // as Linux 6.12 has these three
#define __acquires(x)  __attribute__((context(x, 0, 1)))
#define __releases(x)  __attribute__((context(x, 1, 0)))
struct lock { int taken; };
extern struct lock a, b;
extern void lock(struct lock *lock) __acquires(lock);
extern void unlock(struct lock *lock) __releases(lock);
extern void change(void) __must_hold(&a);

static void without(void) { change(); }
static void other(void) { lock(&a); unlock(&b); }
static void never(void) { lock(&a); }
END
echo "sparse $(usr/bin/sparse --version)"
usr/bin/sparse -Wcontext pages.c 2>&1 | tee out.txt     # one warning: context imbalance in 'never'
grep -q "imbalance in 'never'" out.txt
test "$(wc -l < out.txt)" = 1
