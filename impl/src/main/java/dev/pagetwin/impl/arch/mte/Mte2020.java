package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;

/**
 * Saves and restores the memory tags of swapped pages as the first arm64 patch series did (2020), bugs included. It
 * differs from today's Linux, the superclass, in these ways:
 *
 * <ul>
 *   <li>Tags are restored in {@code set_pte_at}, when a tagged PTE replaces a swap entry. Only shmem restores them at
 *       swap-in.
 *   <li>The saved tags are restored even if the page has tags already, which may be newer.
 *   <li>{@code PG_mte_tagged} is set before the tags are written, and without a lock.
 * </ul>
 *
 * <p>The series does not cover pages that were never swapped out. For them this class follows Linux 5.10: the first
 * tagged PTE zeroes their tags.
 */
public class Mte2020 extends MteSwapTags {
    /** Does nothing, because {@link #setPte} restores the tags. */
    @Override
    public void swapRestore(@SlotNo int slot, @PfnNo int pfn) {}

    @Override
    public void setPte(int mm, @VpnNo int va, long newPte) {
        if (PteCodec.isPresent(newPte) && PteCodec.isTagged(newPte)) {
            long oldPte = env().pte(mm, va);
            syncTags(oldPte, PteCodec.pfn(newPte));
        }
    }

    /** Restores the tags here, because shmem swap-in installs no PTE and so never reaches {@link #setPte}. */
    @Override
    public void shmemSwapIn(int offset, @SlotNo int slot, @PfnNo int pfn) {
        byte[] packed = savedTags(slot);
        if (packed != null) {
            writeTagsAndSetFlag(pfn, () -> env().writeTags(pfn, packed));
        }
    }

    /**
     * {@code mte_sync_tags}: if the old PTE is a swap entry with saved tags, restores them. Otherwise zeroes the tags
     * of an untagged page. If two processes share a swapped page, each restores its tags.
     */
    private void syncTags(long oldPte, @PfnNo int pfn) {
        byte[] packed = PteCodec.isSwap(oldPte) ? savedTags(slot(oldPte)) : null;
        if (packed != null && (restoresTwice() || !env().tagged(pfn))) {
            writeTagsAndSetFlag(pfn, () -> env().writeTags(pfn, packed));
        } else {
            clearTags(pfn);
        }
    }

    private @SlotNo int slot(long pte) {
        return env().geometry().slot(PteCodec.swapType(pte), PteCodec.swapOffset(pte));
    }

    /** Whether saved tags are restored even to a page that has tags already. A repaired subclass returns false. */
    protected boolean restoresTwice() {
        return true;
    }

    /** Sets {@code PG_mte_tagged}, and only then writes the tags. A repaired subclass reverses the order. */
    protected void writeTagsAndSetFlag(@PfnNo int pfn, Runnable writeTags) {
        env().setTagged(pfn);
        writeTags.run();
    }

    /** Zeroes the tags of an untagged page, without taking {@code PG_mte_lock}. */
    @Override
    public void clearTags(@PfnNo int pfn) {
        if (!env().tagged(pfn)) {
            writeTagsAndSetFlag(pfn, () -> env().zeroTags(pfn));
        }
    }

    @Override
    protected void copyTags(@PfnNo int to, @PfnNo int from) {
        writeTagsAndSetFlag(to, () -> env().copyTags(to, from));
    }
}
