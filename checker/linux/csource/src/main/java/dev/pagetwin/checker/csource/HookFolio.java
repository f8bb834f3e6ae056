package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.coverage.Substitution;
import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.PageFlag;
import dev.pagetwin.spec.id.SlotNo;
import java.util.List;

/**
 * Answers the questions that arm64's C code asks about a {@code struct page}: the size of its folio, its swap entry and
 * its flags. The C code runs in a {@link TagSandbox}, and pagetwin's model calls it through two <em>hooks</em>. The
 * save hook saves a folio's tags at swap-out, and the restore hook restores them at swap-in.
 *
 * <p>For most pages, the answer comes straight from the model. For the folio that was passed to the running hook, this
 * class gives the answer that Linux would give at that moment. If that differs from the model's state, the class
 * records a {@link Substitution}, which is a note for the test report.
 *
 * <p>The C code keeps the saved tags of each swap slot in its own data structure, the <em>store</em>. pagetwin can
 * reach the store only through the hooks. So it also calls the hooks for its own purposes, on two <em>scratch
 * pages</em> that are not in the model: {@link #PEEK_PFN} to read the store, and {@link #FILL_PFN} to write it.
 *
 * <p>The C code may also read {@code folio->swap} straight from memory. The sandbox forwards each access to the
 * {@code struct page} array to {@link #read} or {@link #write}.
 */
final class HookFolio implements ForwardingMemory.ForwardedWords {
    /** The scratch page for reading the store: the restore hook copies a slot's saved tags to this page. */
    static final int PEEK_PFN = 0xfffff;

    /** The scratch page for writing the store: the save hook copies this page's tags to a slot. */
    static final int FILL_PFN = 0xffffe;

    /** The bit position of the swap type in {@code swp_entry_t}, as pagetwin's stub kernel headers define it. */
    static final int SWAP_TYPE_SHIFT = 26;

    /** The size of {@code struct page}, in 64-bit words. */
    static final int PAGE_WORDS = 8;

    /** The offset of {@code folio->swap} in {@code struct page}, in 64-bit words. */
    static final int SWAP_WORD = 1;

    /** The page flags by their bit number. The stub headers number the flags in the order of the enum. */
    private static final List<PageFlag> FLAGS_BY_BIT = List.of(PageFlag.values());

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

    // ---- the running call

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

    /** Begins a call that neither saves nor restores a folio. */
    void beginOtherCall() {
        runningHook = Hook.NONE;
    }

    /**
     * Ends pagetwin's use of a scratch page. Without this call, {@link #isScratchPage()} would stay true until the next
     * save or restore.
     */
    void forgetScratchPage() {
        // Any PFN other than the two scratch PFNs would do.
        folioHead = 0;
    }

    boolean isBeingSaved() {
        return runningHook == Hook.SAVE;
    }

    boolean isScratchPage() {
        return isScratchPage(folioHead);
    }

    boolean isFillPage() {
        return folioHead == FILL_PFN;
    }

    private static boolean isScratchPage(int pfn) {
        return pfn == PEEK_PFN || pfn == FILL_PFN;
    }

    /** Records a note for the report, unless pagetwin is running a hook for its own purposes, on a scratch page. */
    void recordSubstitution(Substitution substitution) {
        boolean isHookOnScratchPage = runningHook != Hook.NONE && isScratchPage(folioHead);
        if (!isHookOnScratchPage) {
            coverage.recordSubstitution(substitution);
        }
    }

    // ---- size and swap entry

    /** Whether a page belongs to the folio of the running hook. */
    private boolean isInHookFolio(int pfn) {
        return runningHook != Hook.NONE && pfn >= folioHead && pfn < folioHead + folioPages;
    }

    int folioHeadOf(int pfn) {
        return isInHookFolio(pfn) ? folioHead : env.folioHead(Ids.pfn(pfn));
    }

    int folioPagesOf(int pfn) {
        return isInHookFolio(pfn) ? folioPages : env.folioPages(Ids.pfn(pfn));
    }

    /** Returns the swap entry of a page of the folio that is being saved or restored. */
    long swapEntryOf(int pfn) {
        if (runningHook == Hook.NONE) {
            throw new Unsupported("reads the swap entry of a page, which is only modelled in a save or a restore");
        }
        if (!isInHookFolio(pfn)) {
            throw new Trap("reads the swap entry of a page outside the folio that it was given");
        }
        // A folio that is swapped in without the swap cache has no swap entry of its own. We still answer with the slot
        // that is being read, and note that in the report.
        if (runningHook == Hook.RESTORE && !hasFlagInModel(pfn, PageFlag.SWAPCACHE)) {
            recordSubstitution(Substitution.SWAP_ENTRY_WITHOUT_CACHE);
        }
        return encodeSwapEntry(Ids.slot(folioSlot + pfn - folioHead));
    }

    /** Encodes a slot as the stubs' {@code swp_entry_t}. */
    private long encodeSwapEntry(@SlotNo int slotNumber) {
        return (long) env.geometry().swapDeviceOf(slotNumber) << SWAP_TYPE_SHIFT
                | env.geometry().offsetOnDevice(slotNumber);
    }

    /**
     * Reads a 64-bit word of the {@code struct page} array.
     *
     * @throws Unsupported if the word is not {@code folio->swap} of the hook's folio
     */
    @Override
    public long read(int index) {
        if (runningHook == Hook.NONE || index != folioHead * PAGE_WORDS + SWAP_WORD) {
            throw new Unsupported("reads struct page, where only folio->swap of the folio passed in is modelled");
        }
        return swapEntryOf(folioHead);
    }

    /** @throws Unsupported always: writes to {@code struct page} are not modelled */
    @Override
    public void write(int index, long value) {
        throw new Unsupported("writes to struct page");
    }

    // ---- page flags

    /** Answers the C code's test of a page flag, and records if the answer differs from the model's flag. */
    boolean testPageFlag(int pfn, int bit) {
        PageFlag flag = flagOfBit(bit);
        boolean answer = hasFlagInLinux(pfn, flag);
        if (answer != hasFlagInModel(pfn, flag)) {
            recordSubstitution(Substitution.PAGE_FLAGS);
        }
        return answer;
    }

    private static PageFlag flagOfBit(int bit) {
        if (bit < 0 || bit >= FLAGS_BY_BIT.size()) {
            throw new Unsupported("tests bit " + bit + " of page->flags, which is not modelled");
        }
        return FLAGS_BY_BIT.get(bit);
    }

    /**
     * Returns a page flag as Linux would have it during the running hook. The model's flag can differ, for two reasons.
     * First, the model does not record flags that Linux sets only briefly, such as the folio lock during a swap-in.
     * Second, some operations of the model swap many pages at once, and bypass the swap cache.
     */
    private boolean hasFlagInLinux(int pfn, PageFlag flag) {
        if (!isInHookFolio(pfn)) {
            return env.has(Ids.pfn(pfn), flag);
        }
        return switch (flag) {
            case LOCKED, SWAPBACKED -> true;
            // The page FILL_PFN poses as a tagged page, so that the C code saves its tags.
            case MTE_TAGGED, MTE_LOCK -> pfn == FILL_PFN || hasFlagInModel(pfn, flag);
            default -> runningHook == Hook.SAVE ? hasFlagDuringSave(pfn, flag) : hasFlagDuringRestore(pfn, flag);
        };
    }

    /** A flag during a save. By then, reclaim has unmapped the folio and cleared its dirty flag for the write. */
    private boolean hasFlagDuringSave(int pfn, PageFlag flag) {
        return switch (flag) {
            case SWAPCACHE -> true;
            case DIRTY, MAPPED -> false;
            // The page FILL_PFN has no flags in the model, and poses as an ordinary anonymous page on its way to swap.
            case ANON -> pfn == FILL_PFN || hasFlagInModel(pfn, flag);
            default -> hasFlagInModel(pfn, flag);
        };
    }

    /** A flag during a restore. */
    private boolean hasFlagDuringRestore(int pfn, PageFlag flag) {
        if (pfn == PEEK_PFN) {
            // The scratch page poses as a page that was just read into the swap cache.
            return flag == PageFlag.SWAPCACHE;
        }
        boolean bypassedSwapCache = !hasFlagInModel(pfn, PageFlag.SWAPCACHE);
        if (bypassedSwapCache) {
            // In Linux such a folio is newly allocated, and has no flags yet.
            return false;
        }
        if (flag == PageFlag.ANON) {
            // In Linux a folio that was read into the swap cache becomes anonymous only when it is first mapped.
            return hasFlagInModel(pfn, PageFlag.ANON) && hasEverBeenMapped(pfn);
        }
        return hasFlagInModel(pfn, flag);
    }

    /** Whether a page is mapped or was mapped before. We assume that a page with PG_mte_tagged was mapped before. */
    private boolean hasEverBeenMapped(int pfn) {
        return hasFlagInModel(pfn, PageFlag.MAPPED) || hasFlagInModel(pfn, PageFlag.MTE_TAGGED);
    }

    /** Whether the page has the flag in the model. A scratch page is not in the model, and has no flags. */
    private boolean hasFlagInModel(int pfn, PageFlag flag) {
        return !isScratchPage(pfn) && env.has(Ids.pfn(pfn), flag);
    }
}
