package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.mte.Mte2020;
import dev.pagetwin.impl.arch.mte.MteCached;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.impl.path.swap.SwapIn;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.SaveAt;
import java.util.function.Supplier;

/** The original 2020 arm64 MTE swap patch series, and the variants discussed in its review. */
public record Mte2020Design(String name, Supplier<ArchHooks> hooks, Paths paths) implements Design {
    /** The design as posted, in a kernel that sets the PTE before {@code swap_free()}. */
    public static final Design POSTED = new Mte2020Design("mte-2020", Mte2020::new, Paths.REFERENCE);

    /** Sets PG_mte_tagged after writing the tags. The posted order would hide the other bugs. */
    public static final Design FLAG_LAST = new Mte2020Design("mte-2020-flag-last", FlagLast::new, Paths.REFERENCE);

    /** Like {@link #FLAG_LAST}, but also restores a page's tags only once, and clears them under a lock. */
    public static final Design FIXED = new Mte2020Design("mte-2020-fixed", RestoredOnce::new, Paths.REFERENCE);

    /**
     * Linux 6.1.20 to 6.1.51: like {@link #FIXED}, but a swap-in frees the slot before setting the PTE restores the
     * tags.
     */
    public static final Design SLOT_FREED_FIRST =
            new Mte2020Design("mte-implicit", RestoredOnce::new, Paths.REFERENCE.with(SwapIn.class, FreedFirst::new));

    /** Restores a page's tags as soon as the page is read into the swap cache, and frees the saved copy. */
    public static final Design CACHED = new Mte2020Design("mte-cached", MteCached::new, Paths.REFERENCE);

    /** Like {@link #CACHED}, but does not save the tags again when a clean page is dropped from the swap cache. */
    public static final Design CACHED_UNHOOKED =
            new Mte2020Design("mte-cached-unhooked", Unhooked::new, Paths.REFERENCE);

    @Override
    public Profile adaptProfile(Profile profile) {
        return profile.withTagHandling(SaveAt.WRITEBACK, /* scrubs= */ false);
    }

    /** False, because these designs may have more state, such as which slots have their tags only in a page. */
    @Override
    public boolean addsOnlyTagsPerSlot() {
        return false;
    }

    @Override
    public Kernel boot(Bounds bounds) {
        return Reference.boot(bounds, hooks.get(), paths);
    }

    private static class FlagLast extends Mte2020 {
        @Override
        protected void writeTagsAndSetFlag(int pfn, Runnable writeTags) {
            writeTags.run();
            env().setTagged(pfn);
        }
    }

    private static final class RestoredOnce extends FlagLast {
        @Override
        protected boolean restoresTwice() {
            return false;
        }

        @Override
        public void clearTags(int pfn) {
            if (env().tryTagLock(pfn)) {
                super.clearTags(pfn);
            }
        }
    }

    /** The swap-in of Linux since 5.18: {@code do_swap_page()} frees the slot before it sets the PTE. */
    private static final class FreedFirst extends SwapIn {
        FreedFirst(Core k) {
            super(k);
        }

        @Override
        protected void mapPage(int mm, int va, int slot, int pfn, boolean bypass, boolean writable) {
            restore(slot, pfn, bypass);
            swapFree(slot);
            if (bypass) {
                // A swap-in that bypasses the swap cache has reserved the slot. Release that reservation.
                clearHasCache(slot);
            }
            install(mm, va, slot, pfn, writable);
        }
    }

    private static final class Unhooked extends MteCached {
        @Override
        public void swapCacheDropped(int pfn, int slot) {}
    }
}
