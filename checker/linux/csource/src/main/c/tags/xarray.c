/* SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only */
#include <pt/kernel.h>

static struct pt_node **find(struct xarray *xa, unsigned long index)
{
	struct pt_node **at = &xa->first;

	while (*at && (*at)->index < index)
		at = &(*at)->next;
	return at;
}

void *xa_load(struct xarray *xa, unsigned long index)
{
	struct pt_node *node = *find(xa, index);

	return node && node->index == index ? node->entry : NULL;
}

void *__xa_erase(struct xarray *xa, unsigned long index)
{
	struct pt_node **at = find(xa, index), *node = *at;
	void *old;

	if (!node || node->index != index)
		return NULL;
	old = node->entry;
	*at = node->next;
	pt_free(node);
	return old;
}

void *pt_xa_erase(struct xarray *xa, unsigned long index, const char *place)
{
	void *old;

	pt_spin_lock(xa, 0, place);
	old = __xa_erase(xa, index);
	pt_spin_unlock(xa, place);
	return old;
}

/* Any new index may need a node. */
void *__xa_store(struct xarray *xa, unsigned long index, void *entry, gfp_t gfp)
{
	struct pt_node **at = find(xa, index), *node = *at;
	void *old = NULL;

	if (!entry)
		return __xa_erase(xa, index);
	if (node && node->index == index) {
		old = node->entry;
	} else if (pt_node_fails()) {
		return (void *)-ENOMEM;
	} else {
		node = pt_alloc(sizeof(*node), 0);
		*node = (struct pt_node){ index, NULL, *at };
		*at = node;
	}
	node->entry = entry;
	return old;
}

void *pt_xa_store(struct xarray *xa, unsigned long index, void *entry, gfp_t gfp, const char *place)
{
	void *old;

	might_sleep_if(gfp & GFP_KERNEL);
	pt_spin_lock(xa, 0, place);
	old = __xa_store(xa, index, entry, gfp);
	pt_spin_unlock(xa, place);
	return old;
}

void *pt_find(struct xa_state *xas, unsigned long max)
{
	struct pt_node *node = *find(xas->xa, xas->xa_index);

	if (!node || node->index > max)
		return NULL;
	xas->xa_index = node->index;
	return node->entry;
}

struct kmem_cache *kmem_cache_create(const char *name, unsigned size, unsigned align,
                                     unsigned flags, void (*ctor)(void *))
{
	struct kmem_cache *cache = pt_alloc(sizeof(*cache), 0);

	cache->size = size;
	cache->ctor = ctor;
	return cache;
}
