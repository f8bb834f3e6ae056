/* SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only */
/*
 * Locks. There is one task, so nothing waits: the host checks the rules, in
 * LocksInC.java. Include this after HOST is defined.
 */
#define PT_SHARED 1
#define PT_TRY 2

HOST(lock) int pt_lock(const void *lock, int how, const char *place);
HOST(unlock) void pt_unlock(const void *lock, const char *place);

#define PT_TEXT(text) #text
#define PT_NUMBER(number) PT_TEXT(number)
#define PT_PLACE(name) name " at " __FILE_NAME__ ":" PT_NUMBER(__LINE__)

/* The depth of atomic context, in which nothing may sleep. */
extern int pt_atomic;

static inline int pt_spin_lock(const void *lock, int how, const char *place)
{
	int taken = pt_lock(lock, how, place);

	pt_atomic += taken;
	return taken;
}

static inline void pt_spin_unlock(const void *lock, const char *place)
{
	pt_unlock(lock, place);
	pt_atomic--;
}

#define DEFINE_SPINLOCK(name) spinlock_t name
#define spin_lock_init(lock) ((void)(lock))
#define spin_lock(lock) ((void)pt_spin_lock(lock, 0, PT_PLACE(#lock)))
#define spin_trylock(lock) pt_spin_lock(lock, PT_TRY, PT_PLACE(#lock))
#define spin_unlock(lock) pt_spin_unlock(lock, PT_PLACE(#lock))
#define spin_lock_nested(lock, subclass) spin_lock(lock)
#define spin_lock_irq(lock) spin_lock(lock)
#define spin_unlock_irq(lock) spin_unlock(lock)
#define spin_lock_bh(lock) spin_lock(lock)
#define spin_unlock_bh(lock) spin_unlock(lock)
#define spin_lock_irqsave(lock, flags) ((void)((flags) = 0), spin_lock(lock))
#define spin_unlock_irqrestore(lock, flags) ((void)(flags), spin_unlock(lock))

#define DEFINE_RWLOCK(name) rwlock_t name
#define rwlock_init(lock) ((void)(lock))
#define read_lock(lock) ((void)pt_spin_lock(lock, PT_SHARED, PT_PLACE(#lock)))
#define read_unlock(lock) spin_unlock(lock)
#define write_lock(lock) spin_lock(lock)
#define write_unlock(lock) spin_unlock(lock)

/* An RCU read-side section never waits. */
#define rcu_read_lock() ((void)pt_spin_lock(NULL, PT_SHARED | PT_TRY, PT_PLACE("rcu_read_lock")))
#define rcu_read_unlock() pt_spin_unlock(NULL, PT_PLACE("rcu_read_lock"))
