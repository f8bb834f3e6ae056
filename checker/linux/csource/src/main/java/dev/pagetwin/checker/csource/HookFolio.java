package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.coverage.Substitution;
import dev.pagetwin.checker.csource.wasm.ForwardingMemory;
import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.PageFlag;
import dev.pagetwin.spec.id.SlotNo;

/**
 * The folio of the latest save or restore hook, which {@link TagCalls} announces. It may be a scratch page outside the
 * model, since pagetwin can reach a slot's saved tags only through the hooks.
 */
final class HookFolio {
    /** The scratch page with which pagetwin peeks into a slot: the restore hook copies the slot's tags to this page. */
    static final int PEEK_PFN = 0xfffff;

    /** The scratch page with which pagetwin fills a slot: the save hook copies this page's tags to the slot. */
    static final int FILL_PFN = 0xffffe;

    /** The bit position of the swap type in {@code swp_entry_t}, as pagetwin's stub kernel headers define it. */
    static final int SWAP_TYPE_SHIFT = 26;

    /** The size of {@code struct page}, in 64-bit words. */
    static final int STRUCT_PAGE_WORDS = 8;

    /** The offset of {@code folio->swap} in {@code struct page}, in 64-bit words. */
    static final int SWAP_WORD = 1;

    private enum Hook {
        NONE,
        SAVE,
        RESTORE
    }

    private final ArchEnv env;

    private final SourceCoverage coverage;

    private Hook runningHook = Hook.NONE;

    private int folioHead;

    private @SlotNo int folioSlot = Ids.slot(0);

    private int folioPages = 1;

    HookFolio(ArchEnv env, SourceCoverage coverage) {
        this.env = env;
        this.coverage = coverage;
    }

    // ---- announcing a call

    void beginSave(int headPfn, @SlotNo int firstSlot, int pages) {
        begin(Hook.SAVE, headPfn, firstSlot, pages);
    }

    void beginRestore(int headPfn, @SlotNo int firstSlot, int pages) {
        begin(Hook.RESTORE, headPfn, firstSlot, pages);
    }

    private void begin(Hook hook, int headPfn, @SlotNo int firstSlot, int pages) {
        runningHook = hook;
        folioHead = headPfn;
        folioSlot = firstSlot;
        folioPages = pages;
    }

    /** Does not end the use of a scratch page. */
    void beginOtherCall() {
        runningHook = Hook.NONE;
    }

    /** Call after the last hook on a scratch page, so that the calls that follow count as part of the test again. */
    void endUseOfScratchPage() {
        // Any PFN other than the two scratch PFNs would do.
        folioHead = 0;
    }

    // ---- which folio it is

    boolean isBeingSaved() {
        return runningHook == Hook.SAVE;
    }

    boolean isUsingScratchPage() {
        return isScratchPfn(folioHead);
    }

    boolean isFillingSlot() {
        return folioHead == FILL_PFN;
    }

    static boolean isScratchPfn(int pfn) {
        return pfn == PEEK_PFN || pfn == FILL_PFN;
    }

    /** Always false outside a save or a restore. */
    boolean contains(int pfn) {
        return runningHook != Hook.NONE && pfn >= folioHead && pfn < folioHead + folioPages;
    }

    /** A hook on a scratch page is not part of the test, and leaves no note. */
    void recordSubstitution(Substitution substitution) {
        if (runningHook == Hook.NONE || !isUsingScratchPage()) {
            coverage.recordSubstitution(substitution);
        }
    }

    // ---- size and swap entry

    int folioHeadOf(int pfn) {
        return contains(pfn) ? folioHead : env.folioHead(Ids.pfn(pfn));
    }

    int folioPagesOf(int pfn) {
        return contains(pfn) ? folioPages : env.folioPages(Ids.pfn(pfn));
    }

    long swapEntryOf(int pfn) {
        if (runningHook == Hook.NONE) {
            throw new Unsupported("reads the swap entry of a page, which is only modelled in a save or a restore");
        }
        if (!contains(pfn)) {
            throw new Trap("reads the swap entry of a page outside the folio that it was given");
        }
        // A folio that bypasses the swap cache has no swap entry. Answer with the slot being read, and note that.
        if (runningHook == Hook.RESTORE && !isInSwapCache(pfn)) {
            recordSubstitution(Substitution.SWAP_ENTRY_WITHOUT_CACHE);
        }
        return encodeSwapEntry(Ids.slot(folioSlot + pfn - folioHead));
    }

    private boolean isInSwapCache(int pfn) {
        return !isScratchPfn(pfn) && env.has(Ids.pfn(pfn), PageFlag.SWAPCACHE);
    }

    private long encodeSwapEntry(@SlotNo int slotNumber) {
        return (long) env.geometry().swapDeviceOf(slotNumber) << SWAP_TYPE_SHIFT
                | env.geometry().offsetOnDevice(slotNumber);
    }

    // ---- struct page

    /** Returns the array of {@code struct page}, for C code that reads {@code folio->swap} straight from memory. */
    ForwardingMemory.ForwardedWords structPageArray() {
        return new StructPageArray();
    }

    /** In 64-bit words. Only {@code folio->swap} of the hook's folio is modelled, for reading. */
    private final class StructPageArray implements ForwardingMemory.ForwardedWords {
        /** @throws Unsupported for any other word */
        @Override
        public long read(int index) {
            int indexOfFolioSwap = folioHead * STRUCT_PAGE_WORDS + SWAP_WORD;
            if (runningHook == Hook.NONE || index != indexOfFolioSwap) {
                throw new Unsupported("reads struct page, where only folio->swap of the folio passed in is modelled");
            }
            return swapEntryOf(folioHead);
        }

        /** @throws Unsupported always */
        @Override
        public void write(int index, long value) {
            throw new Unsupported("writes to struct page");
        }
    }
}
