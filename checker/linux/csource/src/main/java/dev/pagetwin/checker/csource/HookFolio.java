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
 * The folio that the running save or restore hook was called with, as the C code in a {@link TagSandbox} sees it. This
 * class answers the C code's questions about {@code struct page}: the folio's size, its swap entry and its flags. For
 * any other page, the answer comes straight from the model.
 *
 * <p>The C code can also read {@code folio->swap} straight from memory. {@link TableMemory} forwards each access to the
 * {@code struct page} array to {@link #read} or {@link #write}, which is why this class is a {@code ForwardedWords}.
 *
 * <p>The C code keeps each swap slot's saved tags in a store of its own, which the checker can reach only through the
 * two hooks. So the checker calls the hooks itself, on two <em>scratch pages</em> that are not in the model. To read
 * from the store it calls the restore hook, and to write to the store it calls the save hook.
 *
 * <p>Where an answer is not the model's own, a {@link Substitution} is recorded, so that the report can say so.
 */
final class HookFolio implements TableMemory.ForwardedWords {
    /** The scratch page for reading the store: the restore hook copies a slot's saved tags to this page. */
    static final int PEEK_PFN = 0xfffff;

    /** The scratch page for writing the store: the save hook copies this page's tags to a slot. */
    static final int FILL_PFN = 0xffffe;

    /** The position of the swap type in the stubs' {@code swp_entry_t}. */
    static final int SWAP_TYPE_SHIFT = 26;

    /** The size of {@code struct page}, in 64-bit words. */
    static final int PAGE_WORDS = 8;

    /** The offset of {@code folio->swap} in {@code struct page}, in 64-bit words. */
    static final int SWAP_WORD = 1;

    /** The page flags by their bit number in the stubs, which is their ordinal. */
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

    /** The first PFN of the folio that was passed to the latest swap hook. */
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
     * Makes {@link #isScratchPage()} and {@link #isFillPage} false again, after the checker has used a scratch page.
     * Both look at {@link #folioHead}, which would otherwise keep the scratch PFN until the next save or restore.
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

    /** Records a substitution for the report, unless the running call is the checker's own, on a scratch page. */
    void recordSubstitution(Substitution substitution) {
        boolean isCheckersOwnCall = runningHook != Hook.NONE && isScratchPage(folioHead);
        if (!isCheckersOwnCall) {
            coverage.recordSubstitution(substitution);
        }
    }

    // ---- size and swap entry

    /** Whether a page belongs to the folio of the running swap hook. */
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
        // A folio that bypassed the swap cache gets an answer too, and the report says that pagetwin supplied it.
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
     * First, Linux sets some flags only briefly, within what is a single operation of the model: the folio lock during
     * a swap-in is an example. Second, the model's operations that swap many pages at once bypass the swap cache.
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

    /** Whether a page is mapped or was mapped before. PG_mte_tagged is taken as the sign of an earlier mapping. */
    private boolean hasEverBeenMapped(int pfn) {
        return hasFlagInModel(pfn, PageFlag.MAPPED) || hasFlagInModel(pfn, PageFlag.MTE_TAGGED);
    }

    /** Whether the page has the flag in the model. A scratch page is not in the model, and has no flags. */
    private boolean hasFlagInModel(int pfn, PageFlag flag) {
        return !isScratchPage(pfn) && env.has(Ids.pfn(pfn), flag);
    }
}
