package dev.pagetwin.spec.state;

import java.util.List;
import org.apiguardian.api.API;

/**
 * The tags that are saved for swap slots, since a swap device stores only data. Linux keeps them in the xarray of
 * {@code mteswap.c}. This is not <em>tag storage</em>, the memory in which hardware keeps the tags of resident pages.
 *
 * <p>Saved tags belong to the slot, and not to a PTE. So fork and mremap leave the store alone.
 *
 * @param saved the tags of each slot that has some
 */
@API(status = API.Status.EXPERIMENTAL, since = "3.0")
public record TagStore(IdMap<SlotId, Tags> saved) {
    /** A store for these slots, without tags. */
    public static TagStore empty(List<SlotId> slots) {
        return new TagStore(IdMap.empty(slots));
    }

    /**
     * {@code arch_prepare_to_swap}: the page's tags replace those of the slot. An untagged page has nothing to save.
     */
    public TagStore save(SlotId slot, Page page) {
        return page.tagged() ? new TagStore(saved.with(slot, page.tags())) : this;
    }

    /**
     * {@code arch_swap_restore}: returns the page with the slot's saved tags. A tagged page keeps its own, which may be
     * newer. The saved tags stay, since another swap entry may need them.
     */
    public Page restore(SlotId slot, Page page) {
        Tags tags = saved.get(slot);
        return tags == null || page.tagged() ? page : page.withTags(tags);
    }

    /** {@code arch_swap_invalidate_page}: frees the slot's saved tags, if it has any. */
    public TagStore invalidate(SlotId slot) {
        return saved.has(slot) ? new TagStore(saved.without(slot)) : this;
    }
}
