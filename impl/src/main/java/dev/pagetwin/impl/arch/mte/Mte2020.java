package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;

/**
 * The first arm64 MTE swap patch series (2020). Except for shmem, tags are restored in {@code set_pte_at} when a tagged
 * PTE replaces a swap entry. {@code PG_mte_tagged} is set before the tags are written, without a lock. Pages that were
 * never swapped out, which the series does not cover, follow Linux 5.10: the first tagged PTE clears their tags.
 */
public class Mte2020 extends MteSwapTags {
    @Override
    public void swapRestore(@SlotNo int slot, @PfnNo int pfn) {}

    @Override
    public void setPte(int mm, @VpnNo int va, long newPte) {
        if (PteCodec.isPresent(newPte) && PteCodec.isTagged(newPte)) {
            syncTags(env().pte(mm, va), PteCodec.pfn(newPte));
        }
    }

    /** Restores explicitly, because shmem swap-in installs no PTE. */
    @Override
    public void shmemSwapIn(int offset, @SlotNo int slot, @PfnNo int pfn) {
        byte[] packed = savedTags(slot);
        if (packed != null) {
            flag(pfn, () -> env().writeTags(pfn, packed));
        }
    }

    /**
     * {@code mte_sync_tags}: restores the saved tags if the old PTE is a swap entry that has some, and otherwise zeroes
     * the tags of an untagged page. If two processes share a swapped page, both restore it.
     */
    private void syncTags(long oldPte, @PfnNo int pfn) {
        byte[] packed = PteCodec.isSwap(oldPte) ? savedTags(slot(oldPte)) : null;
        if (packed != null && (restoresTwice() || !env().tagged(pfn))) {
            flag(pfn, () -> env().writeTags(pfn, packed));
        } else {
            clearTags(pfn);
        }
    }

    private @SlotNo int slot(long pte) {
        return env().geometry().slot(PteCodec.swapType(pte), PteCodec.swapOffset(pte));
    }

    /** Whether the tags of a page that has them already are restored again. */
    protected boolean restoresTwice() {
        return true;
    }

    /** Sets {@code PG_mte_tagged}, and only then runs {@code tags}, which writes the tags. */
    protected void flag(@PfnNo int pfn, Runnable tags) {
        env().setTagged(pfn);
        tags.run();
    }

    /** Clears the tags with only {@code PG_mte_tagged} for synchronisation. */
    @Override
    public void clearTags(@PfnNo int pfn) {
        if (!env().tagged(pfn)) {
            flag(pfn, () -> env().zeroTags(pfn));
        }
    }

    @Override
    protected void copyTags(@PfnNo int to, @PfnNo int from) {
        flag(to, () -> env().copyTags(to, from));
    }
}
