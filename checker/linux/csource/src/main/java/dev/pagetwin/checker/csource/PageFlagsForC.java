package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.coverage.Substitution;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.PageFlag;
import java.util.List;

/**
 * Answers the C code's tests of page flags. For the folio being saved or restored, it answers as Linux would, and notes
 * a {@link Substitution} if the model disagrees. The model omits flags that Linux sets only briefly, such as the folio
 * lock in a swap-in, and its bulk operations bypass the swap cache.
 */
final class PageFlagsForC {
    /** The stub headers number the flags in the order of the enum. */
    private static final List<PageFlag> FLAGS_BY_BIT = List.of(PageFlag.values());

    private final ArchEnv env;

    private final HookFolio hookFolio;

    PageFlagsForC(ArchEnv env, HookFolio hookFolio) {
        this.env = env;
        this.hookFolio = hookFolio;
    }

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

    /** Before a save, reclaim has unmapped the folio and cleared its dirty flag for the write. */
    private boolean hasFlagDuringSave(int pfn, PageFlag flag) {
        return switch (flag) {
            case SWAPCACHE -> true;
            case DIRTY, MAPPED -> false;
            // The page FILL_PFN has no flags in the model, and poses as an ordinary anonymous page on its way to swap.
            case ANON -> pfn == HookFolio.FILL_PFN || hasFlagInModel(pfn, flag);
            default -> hasFlagInModel(pfn, flag);
        };
    }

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

    /** We assume that a page with PG_mte_tagged was mapped before. */
    private boolean hasEverBeenMapped(int pfn) {
        return hasFlagInModel(pfn, PageFlag.MAPPED) || hasFlagInModel(pfn, PageFlag.MTE_TAGGED);
    }

    /** A scratch page is not in the model, and has no flags. */
    private boolean hasFlagInModel(int pfn, PageFlag flag) {
        return !HookFolio.isScratchPfn(pfn) && env.has(Ids.pfn(pfn), flag);
    }
}
