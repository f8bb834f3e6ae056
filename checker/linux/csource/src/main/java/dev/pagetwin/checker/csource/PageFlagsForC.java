package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.coverage.Substitution;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.PageFlag;
import java.util.List;

/**
 * Answers the tests of page flags, such as {@code folio_test_swapcache()}, for arm64's C code in a {@link TagSandbox}.
 *
 * <p>Most answers come straight from pagetwin's model. The exception is the folio whose tags the C code is saving or
 * restoring. Its flags in the model can differ from those in Linux, for two reasons:
 *
 * <ul>
 *   <li>The model leaves out flags that Linux sets only briefly, such as the folio lock during a swap-in.
 *   <li>Some operations of the model swap many pages at once, and bypass the swap cache.
 * </ul>
 *
 * <p>For that folio, this class gives the answer that Linux would give. If the model disagrees, the test report gets a
 * note, called a {@link Substitution}.
 *
 * <p>The folio may also be one of two scratch pages, which are not in the model. pagetwin saves the page {@link
 * HookFolio#FILL_PFN} to set a swap slot's tags, and restores to the page {@link HookFolio#PEEK_PFN} to read them.
 */
final class PageFlagsForC {
    /** The page flags by their bit number. The stub headers number the flags in the order of the enum. */
    private static final List<PageFlag> FLAGS_BY_BIT = List.of(PageFlag.values());

    /** The model's pages and their flags. */
    private final ArchEnv env;

    /** The folio that is being saved or restored, if any. */
    private final HookFolio hookFolio;

    PageFlagsForC(ArchEnv env, HookFolio hookFolio) {
        this.env = env;
        this.hookFolio = hookFolio;
    }

    /** Answers the C code's test of a page flag, and records if the answer differs from the model's flag. */
    boolean testPageFlag(int pfn, int bit) {
        PageFlag flag = flagOfBit(bit);
        boolean answer = hasFlagInLinux(pfn, flag);
        if (answer != hasFlagInModel(pfn, flag)) {
            hookFolio.recordSubstitution(Substitution.PAGE_FLAGS);
        }
        return answer;
    }

    private static PageFlag flagOfBit(int bit) {
        if (bit < 0 || bit >= FLAGS_BY_BIT.size()) {
            throw new Unsupported("tests bit " + bit + " of page->flags, which is not modelled");
        }
        return FLAGS_BY_BIT.get(bit);
    }

    /** Returns a page flag as Linux would have it at this moment. */
    private boolean hasFlagInLinux(int pfn, PageFlag flag) {
        if (!hookFolio.contains(pfn)) {
            return env.has(Ids.pfn(pfn), flag);
        }
        return switch (flag) {
            case LOCKED, SWAPBACKED -> true;
            // The page FILL_PFN poses as a tagged page, so that the C code saves its tags.
            case MTE_TAGGED, MTE_LOCK -> pfn == HookFolio.FILL_PFN || hasFlagInModel(pfn, flag);
            default -> hookFolio.isBeingSaved() ? hasFlagDuringSave(pfn, flag) : hasFlagDuringRestore(pfn, flag);
        };
    }

    /** A flag during a save. By then, reclaim has unmapped the folio and cleared its dirty flag for the write. */
    private boolean hasFlagDuringSave(int pfn, PageFlag flag) {
        return switch (flag) {
            case SWAPCACHE -> true;
            case DIRTY, MAPPED -> false;
            // The page FILL_PFN has no flags in the model, and poses as an ordinary anonymous page on its way to swap.
            case ANON -> pfn == HookFolio.FILL_PFN || hasFlagInModel(pfn, flag);
            default -> hasFlagInModel(pfn, flag);
        };
    }

    /** A flag during a restore. */
    private boolean hasFlagDuringRestore(int pfn, PageFlag flag) {
        if (pfn == HookFolio.PEEK_PFN) {
            // The scratch page poses as a page that was just read into the swap cache.
            return flag == PageFlag.SWAPCACHE;
        }
        boolean bypassedSwapCache = !hasFlagInModel(pfn, PageFlag.SWAPCACHE);
        if (bypassedSwapCache) {
            // In Linux such a folio is newly allocated, and has none of the remaining flags yet.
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
        return !HookFolio.isScratchPfn(pfn) && env.has(Ids.pfn(pfn), flag);
    }
}
