package outside;

import dev.pagetwin.impl.mm.PteCodec;

/** Wrong designs that fail only after a rare history. */
public final class RareDesigns {
    private RareDesigns() {}

    /** Copies all tags of a folio when it is called for the head. A collapse skips a head that is no longer mapped. */
    public static class CopiesAtHead extends TagDesigns.Plain {
        @Override
        public void copyHighpage(int to, int from) {
            int pages = env().folioPages(from);
            int index = from - env().folioHead(from);
            boolean copiesWholeFolio = env().folioPages(to) == pages && to - env().folioHead(to) == index;
            if (!copiesWholeFolio) {
                super.copyHighpage(to, from);
            } else if (index == 0) {
                for (int i = 0; i < pages; i++) {
                    super.copyHighpage(to + i, from + i);
                }
            }
        }
    }

    /**
     * Restores once more when a swap entry is replaced, which only an untagged page accepts. By then the fault may have
     * freed the slot, and a neighbour with tags may have taken it.
     */
    public static class RestoresAgainAtSetPte extends TagDesigns.Plain {
        @Override
        public void setPte(int mm, int va, long newPte) {
            long oldPte = env().pte(mm, va);
            if (PteCodec.isSwap(oldPte) && PteCodec.isPresent(newPte)) {
                int slot = env().geometry().slot(PteCodec.swapType(oldPte), PteCodec.swapOffset(oldPte));
                swapRestore(slot, PteCodec.pfn(newPte));
            }
            super.setPte(mm, va, newPte);
        }
    }

    /** Finishes its frees in batches, and then drops the tags of slots that are in use again. */
    public static class FreesInBatches extends TagDesigns.Plain {
        private static final int BATCH = 64;

        private final int[] deferred = new int[BATCH];
        private int count;

        @Override
        public void swapInvalidatePage(int slot) {
            super.swapInvalidatePage(slot);
            deferred[count++] = slot;
            if (count == BATCH) {
                for (int freed : deferred) {
                    saved.remove(freed);
                }
                count = 0;
            }
        }
    }
}
