/* SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only */
/*
 * wasm32 stubs for sparc's adi_64.c, used with the tree's asm/adi_64.h and
 * asm/mmu_64.h. Pages and ADI blocks are scaled down: see AdiBlockTags.
 * The blocks of a page repeat the model's granules.
 * Inline assembly becomes calls to pt_asm_*.
 */
#ifndef PT_KERNEL_H
#define PT_KERNEL_H

/* Attribute inline functions to the caller's source line. */
#define inline __inline __attribute__((nodebug))

typedef _Bool bool;
typedef unsigned long long __u64, u64;
typedef __SIZE_TYPE__ size_t;
typedef unsigned int gfp_t;
typedef struct {
	int unused;
} spinlock_t;
enum {
	false,
	true
};

#define NULL ((void *)0)
#define ULONG_MAX (~0ul)
#define PAGE_SIZE (1ul << PAGE_SHIFT)
#define HPAGE_SHIFT (PAGE_SHIFT + 5)
#define GFP_NOWAIT 0
#define __GFP_NOWARN 0
#define __init
#define __packed
#define __aligned(n)
#define EXPORT_SYMBOL(name)
#define ASI_MCD_REAL 0x90
#define _PAGE_PADDR_4V (~(PAGE_SIZE - 1))

#define HOST(name) __attribute__((import_module("pt"), import_name(#name)))
HOST(alloc) void *pt_alloc(size_t size, int may_fail);
HOST(free) void pt_free(const void *block);
HOST(done) void pt_done(void);
#include <pt/locks.h>
static inline void *kzalloc(size_t size, gfp_t gfp)
{
	return pt_alloc(size, 1);
}
static inline void kfree(const void *block)
{
	if (block)
		pt_free(block);
}

typedef struct {
	unsigned long pte;
} pte_t;
#define pte_val(entry) ((entry).pte)
struct vm_area_struct;
struct hv_tsb_descr {
	int unused;
};
#include <pt/user-early.h>
#include <asm/mmu_64.h>
struct mm_struct {
	mm_context_t context;
};
#include <asm/adi_64.h>
#include <pt/user-late.h>
#undef inline
#endif
