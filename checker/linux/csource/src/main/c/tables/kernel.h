/* SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only */
/* wasm32 stubs for arm64's contpte.c and asm/pgtable*.h. */
#ifndef PT_KERNEL_H
#define PT_KERNEL_H

/* Attribute inline functions to the caller's source line. */
#define inline __inline __attribute__((nodebug))

typedef _Bool bool;
typedef unsigned char u8;
typedef unsigned short u16;
typedef unsigned int u32, gfp_t;
typedef int s32;
typedef unsigned long long u64, phys_addr_t;
typedef long long s64;
typedef __SIZE_TYPE__ size_t;
enum {
	false,
	true
};

#define NULL ((void *)0)
#include <linux/compiler_attributes.h>
#undef __always_inline
#define __always_inline inline __attribute__((always_inline))
#define likely(x) __builtin_expect(!!(x), 1)
#define unlikely(x) __builtin_expect(!!(x), 0)
#define READ_ONCE(x) (*(const volatile __typeof__(x) *)&(x))
#define WRITE_ONCE(x, value) (*(volatile __typeof__(x) *)&(x) = (value))
#define barrier() __asm__ __volatile__("" ::: "memory")
#define BIT(n) (1ul << (n))
#define BIT_ULL(n) (1ull << (n))
#define GENMASK_ULL(high, low) ((~0ull >> (63 - (high))) & (~0ull << (low)))
#define GENMASK(high, low) GENMASK_ULL(high, low)
#define ALIGN_DOWN(x, a) ((x) & ~((__typeof__(x))(a) - 1))
#define ALIGN(x, a) ALIGN_DOWN((x) + (__typeof__(x))(a) - 1, a)
#define PTR_ALIGN_DOWN(p, a) ((__typeof__(p))ALIGN_DOWN((unsigned long)(p), a))
#define min(a, b)                       \
	({                              \
		__typeof__(a) a_ = (a); \
		__typeof__(b) b_ = (b); \
		a_ < b_ ? a_ : b_;      \
	})
#define PT_TEXT(x) #x
#define IS_ENABLED(option) (PT_TEXT(option)[0] == '1')
#define BUILD_BUG() __builtin_trap()
#define BUILD_BUG_ON(condition) ((void)0)
#define EXPORT_SYMBOL(name)
#define EXPORT_SYMBOL_GPL(name)
#define __init
#define __ro_after_init
#define _AC(x, y) x##y
#define _AT(type, x) ((type)(x))
#define UL(x) (x##UL)
#define ULL(x) (x##ULL)
#define _UL(x) UL(x)

#define PAGE_SHIFT 12
#define PAGE_SIZE (1ul << PAGE_SHIFT)
#define PAGE_MASK (~(PAGE_SIZE - 1))
#define VA_BITS 48
#define SZ_4K 0x1000
#define MT_NORMAL 0
#define MT_NORMAL_TAGGED 1

/* The CPU has MTE. The model's profile gives its other features. */
#define PT_FEATURE(name, present) pt_feature(__func__, name, present)
#define system_supports_bbml2_noabort() PT_FEATURE("BBML2_NOABORT", pt_has_bbml3())
#define system_supports_bbml3() PT_FEATURE("BBML3", pt_has_bbml3())
#define cpu_has_hw_af() PT_FEATURE("HW_AF", pt_manages_dirty())
#define system_supports_mte() 1
#define system_supports_poe() 0
/* A capability's name stands for whether the CPU has it. */
#define ARM64_ALWAYS_BOOT 0
#define ARM64_HAS_VA52 0
#define ARM64_HW_DBM PT_FEATURE("HW_DBM", pt_manages_dirty())
#define ARM64_HAS_BBML2_NOABORT system_supports_bbml2_noabort()
#define ARM64_HAS_BBML3 system_supports_bbml3()
#define alternative_has_cap_likely(capability) (capability)
#define alternative_has_cap_unlikely(capability) (capability)
#define cpus_have_cap(capability) (capability)
#define cpus_have_final_cap(capability) (capability)
#define isb() barrier()
#define dsb(kind) barrier()
#define smp_wmb() barrier()
#define is_lazy_mmu_mode_active() 0
#define TIF_LAZY_MMU_PENDING 0
#define test_thread_flag(flag) 0
#define set_thread_flag(flag) ((void)0)
#define test_and_clear_thread_flag(flag) 0

/* Another CPU may act before any access to a PTE, but not within one of these. */
#define xchg_relaxed(p, value) ((__typeof__(*(p)))pt_xchg(p, (u64)(value), sizeof(*(p))))
#define cmpxchg_relaxed(p, old, new) \
	((__typeof__(*(p)))pt_cmpxchg(p, (u64)(old), (u64)(new), sizeof(*(p))))
#define try_cmpxchg_relaxed(p, old, new)                    \
	({                                                  \
		__typeof__(old) old_ = (old);               \
		__typeof__(*old_) expected_ = *old_;        \
		*old_ = cmpxchg_relaxed(p, expected_, new); \
		*old_ == expected_;                         \
	})
#define xchg xchg_relaxed
#define cmpxchg cmpxchg_relaxed
#define try_cmpxchg try_cmpxchg_relaxed
typedef struct {
	int counter;
} atomic_t;
#define atomic_read(a) ((a)->counter)

/* Imports implemented by the Java host. */
#define HOST(name) __attribute__((import_module("pt"), import_name(#name)))
HOST(xchg) u64 pt_xchg(volatile void *entry, u64 value, size_t size);
HOST(cmpxchg) u64 pt_cmpxchg(volatile void *entry, u64 expected, u64 value, size_t size);
HOST(has_bbml3) bool pt_has_bbml3(void);
HOST(manages_dirty) bool pt_manages_dirty(void);
HOST(feature) bool pt_feature(const char *function, const char *name, bool present);
HOST(wrong) void pt_wrong(const char *message);           /* does not return */
HOST(unmodelled) void pt_unmodelled(const char *message); /* does not return */
HOST(flushed)
void pt_flushed(int mm, unsigned long first, unsigned long pages, bool local, bool devices);
HOST(sync_tags) void pt_sync_tags(unsigned long pfn, unsigned int pages);
HOST(folio_head) unsigned long pt_folio_head(unsigned long pfn);
HOST(folio_nr_pages) long pt_folio_nr_pages(unsigned long pfn);
#define WARN_ON(condition)                                \
	({                                                \
		int w_ = !!(condition);                   \
		if (w_)                                   \
			pt_wrong("WARN(" #condition ")"); \
		w_;                                       \
	})
#define WARN_ON_ONCE(condition) WARN_ON(condition)
#define VM_WARN_ON(condition) WARN_ON(condition)
#define VM_WARN_ON_ONCE(condition) WARN_ON(condition)
#define VM_WARN_ONCE(condition, ...) WARN_ON(condition)
#define BUG_ON(condition)                                   \
	do {                                                \
		if (condition)                              \
			pt_wrong("BUG_ON(" #condition ")"); \
	} while (0)

/* Referenced only by unused inline functions. */
enum {
	FIX_PUD,
	FIX_PMD,
	FIX_PTE,
	FIX_PGD,
	FIX_P4D,
	SYS_POR_EL0
};
#define vabits_actual VA_BITS
#define current ((struct task_struct *)0)
struct task_struct {
	struct mm_struct *mm, *active_mm;
};
struct vm_fault;

struct mm_struct {
	int id;
	atomic_t mm_users;
};
struct vm_area_struct {
	struct mm_struct *vm_mm;
	unsigned long vm_flags;
};
extern struct mm_struct init_mm;
#define TLB_FLUSH_VMA(mm, flags) { .vm_mm = (mm), .vm_flags = (flags) }
#define mm_is_efi(mm) 0
typedef int cydp_t;
#define CYDP_CLEAR_YOUNG 1
#define CYDP_CLEAR_DIRTY 2

/* Pages are handles: there is no memory behind them. */
struct page {
	char unseen[64];
};
struct folio {
	struct page page;
};
#define PT_MEM_MAP 0xc0000000ul
#define pfn_to_page(pfn) ((struct page *)(PT_MEM_MAP + (unsigned long)(pfn) * sizeof(struct page)))
#define page_to_pfn(p) (((unsigned long)(p) - PT_MEM_MAP) / sizeof(struct page))
#define page_folio(p) ((struct folio *)pfn_to_page(pt_folio_head(page_to_pfn(p))))
#define folio_nr_pages(f) pt_folio_nr_pages(page_to_pfn(&(f)->page))

#include <asm/pgtable-types.h>
/* Older kernels pass a level in the place of these flags, so the flags lie above all levels. */
#define TLBF_NONE 0
#define TLBF_NOWALKCACHE 0
#define TLBF_NOSYNC 0
#define TLBF_NONOTIFY BIT(8)
#define TLBF_NOBROADCAST BIT(9)
static inline void pt_flush(struct mm_struct *mm, unsigned long start, unsigned long end, int flags)
{
	unsigned long first = start >> PAGE_SHIFT;
	unsigned long pages = (ALIGN(end, PAGE_SIZE) >> PAGE_SHIFT) - first;

	pt_flushed(mm->id, first, pages, flags & TLBF_NOBROADCAST, !(flags & TLBF_NONOTIFY));
}
/* Depending on the release, a flush takes a VMA or an mm. */
#define PT_MM(owner)                         \
	_Generic(owner,                      \
	        struct mm_struct *: (owner), \
	        default: ((struct vm_area_struct *)(owner))->vm_mm)
#define PT_PTE_LEVEL 3
static inline void pt_flush_range(struct mm_struct *mm, unsigned long start, unsigned long end,
                                  unsigned long stride, int level, int flags)
{
	if (stride != PAGE_SIZE || (level != PT_PTE_LEVEL && flags != PT_PTE_LEVEL))
		pt_unmodelled("a TLB flush with another stride or level than that of PTEs");
	pt_flush(mm, start, end, flags);
}
#define __flush_tlb_range(owner, start, end, stride, level, flags) \
	pt_flush_range(PT_MM(owner), start, end, stride, level, flags)
#define __flush_tlb_range_nosync __flush_tlb_range
#define flush_tlb_range(vma, start, end) pt_flush((vma)->vm_mm, start, end, TLBF_NONE)
#define __flush_tlb_page(vma, at, flags) pt_flush((vma)->vm_mm, at, (at) + 1, flags)
#define flush_tlb_page(vma, at) __flush_tlb_page(vma, at, TLBF_NONE)
#define flush_tlb_page_nosync flush_tlb_page
#define local_flush_tlb_page(vma, at) __flush_tlb_page(vma, at, TLBF_NOBROADCAST)
#define local_flush_tlb_contpte(vma, at)                                                     \
	pt_flush((vma)->vm_mm, (at) & CONT_PTE_MASK, ((at) & CONT_PTE_MASK) + CONT_PTE_SIZE, \
	         TLBF_NOBROADCAST)
#define mte_sync_tags(pte, nr) pt_sync_tags(pte_pfn(pte), nr)
#define page_table_check_ptes_set(...) ((void)0)
#define page_table_check_pmd_set(...) ((void)0)
#define page_table_check_pud_set(...) ((void)0)
#define page_table_check_pte_clear(...) ((void)0)
#define page_table_check_pmd_clear(...) ((void)0)
#define page_table_check_pud_clear(...) ((void)0)
/* The header's assertions about upper levels shift too far for our long, but never run. */
#define VM_BUG_ON(condition)                                                    \
	do {                                                                    \
		_Pragma("clang diagnostic push");                               \
		_Pragma("clang diagnostic ignored \"-Wshift-count-overflow\""); \
		BUG_ON(condition);                                              \
		_Pragma("clang diagnostic pop");                                \
	} while (0)
#include <pt/user-early.h>
#include <asm/pgtable.h>
#define pte_same(a, b) (pte_val(a) == pte_val(b))
#include <pt/user-late.h>
#undef inline
#endif
