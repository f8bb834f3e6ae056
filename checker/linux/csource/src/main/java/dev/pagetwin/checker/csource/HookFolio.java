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
 * The folio on which arm64's C code is working. Two <em>hooks</em> of that code take a folio: one saves a
 * folio's tags at swap-out, and the other restores them at swap-in. {@link TagCalls} announces the folio before each
 * call. This class then answers the C code's questions about the folio's size and its swap entry.
 *
 * <p>Usually the folio is part of pagetwin's model. But pagetwin also needs to read and set the tags that the C code
 * has saved for a swap slot, and can reach them only through the hooks. For that it passes a <em>scratch page</em>,
 * which is not in the model.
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

    /** The model's pages, flags and PTEs. */
    private final ArchEnv env;

    private final SourceCoverage coverage;

    private Hook runningHook = Hook.NONE;

    /** The first PFN of the folio that was passed to the latest save or restore hook. */
    private int folioHead;

    /** The first swap slot of that folio. */
    private @SlotNo int folioSlot = Ids.slot(0);

    /** The number of pages of that folio. */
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

    /** Begins a call that neither saves nor restores a folio. This does not end the use of a scratch page. */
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

    /** Whether the latest save or restore was on a scratch page. {@link #endUseOfScratchPage} resets this. */
    boolean isUsingScratchPage() {
        return isScratchPfn(folioHead);
    }

    boolean isFillingSlot() {
        return folioHead == FILL_PFN;
    }

    static boolean isScratchPfn(int pfn) {
        return pfn == PEEK_PFN || pfn == FILL_PFN;
    }

    /** Whether a page belongs to the folio. Always false outside a save or a restore. */
    boolean contains(int pfn) {
        return runningHook != Hook.NONE && pfn >= folioHead && pfn < folioHead + folioPages;
    }

    /**
     * Notes for the test report that the model has simplified something, such as an allocation that can never fail. A
     * hook on a scratch page is not part of the test, and leaves no note.
     */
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

    /** Returns the swap entry of a page of the folio that is being saved or restored. */
    long swapEntryOf(int pfn) {
        if (runningHook == Hook.NONE) {
            throw new Unsupported("reads the swap entry of a page, which is only modelled in a save or a restore");
        }
        if (!contains(pfn)) {
            throw new Trap("reads the swap entry of a page outside the folio that it was given");
        }
        // A folio that is swapped in without the swap cache has no swap entry of its own. We still answer with the slot
        // that is being read, and note that in the report.
        if (runningHook == Hook.RESTORE && !isInSwapCache(pfn)) {
            recordSubstitution(Substitution.SWAP_ENTRY_WITHOUT_CACHE);
        }
        return encodeSwapEntry(Ids.slot(folioSlot + pfn - folioHead));
    }

    private boolean isInSwapCache(int pfn) {
        return !isScratchPfn(pfn) && env.has(Ids.pfn(pfn), PageFlag.SWAPCACHE);
    }

    /** Encodes a slot as the stubs' {@code swp_entry_t}. */
    private long encodeSwapEntry(@SlotNo int slotNumber) {
        return (long) env.geometry().swapDeviceOf(slotNumber) << SWAP_TYPE_SHIFT
                | env.geometry().offsetOnDevice(slotNumber);
    }

    // ---- struct page

    /** Returns the array of {@code struct page}, for C code that reads {@code folio->swap} straight from memory. */
    ForwardingMemory.ForwardedWords structPageArray() {
        return new StructPageArray();
    }

    /** The array as 64-bit words. Only one word is modelled: {@code folio->swap} of the hook's folio, for reading. */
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
