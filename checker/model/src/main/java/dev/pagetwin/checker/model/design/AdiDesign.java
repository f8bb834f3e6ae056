package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.adi.Adi;
import dev.pagetwin.impl.arch.adi.AdiRepaired;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.impl.path.swap.Reclaim;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.id.Errno;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Variants of how SPARC ADI keeps tags across swap, from the review of a fix on the mailing list in 2022. */
public record AdiDesign(String name, Supplier<ArchHooks> hooks, Paths paths) implements Design {
    /** The design as merged in 2018, before the fix of 2022: the swap count leaks if {@code arch_unmap_one()} fails. */
    public static final Design POSTED =
            new AdiDesign("adi", Adi::new, Paths.REFERENCE.with(Reclaim.class, k -> new Reclaim(k) {
                @Override
                protected void undoSwapDuplicate(int slot) {
                    // The bug: swap_free() is not called.
                }
            }));

    /** The design with all bugs fixed that the review has pointed out. */
    public static final Design REPAIRED = new AdiDesign("adi-repaired", AdiRepaired::new, Paths.REFERENCE);

    /**
     * {@link #POSTED} without its swap count leak, and with the author's proposal to clear PG_anon_exclusive before
     * saving the tags. If the save then fails, the flag stays cleared.
     */
    public static final Design CHECK_FIRST =
            new AdiDesign("adi-check-first", Adi::new, Paths.REFERENCE.with(Reclaim.class, k -> new Reclaim(k) {
                @Override
                protected @Nullable Errno saveAndShare(int mm, int va, long pte, int pfn, int slot, FailNth tagalloc) {
                    if (!tryShare(pfn)) {
                        undoSwapDuplicateForPin(slot);
                        return Errno.EBUSY;
                    }
                    if (!save(mm, va, pte, pfn, slot, tagalloc)) {
                        undoSwapDuplicate(slot);
                        return Errno.ENOMEM;
                    }
                    return null;
                }
            }));

    /** SPARC saves tags when it unmaps a page, and it "scrubs": every zeroed page also gets zero tags. */
    @Override
    public Profile adaptProfile(Profile profile) {
        return profile.withTagHandling(SaveAt.UNMAP, /* scrubs= */ true);
    }

    @Override
    public @Nullable String skipReason(Bounds bounds) {
        if (!bounds.regions().isEmpty()) {
            return "SPARC has no dynamic tag storage";
        }
        return bounds.cont() > 1 ? "SPARC has no contpte" : null;
    }

    /** ADI indexes saved tags by virtual address. */
    @Override
    public boolean addsOnlyTagsPerSlot() {
        return false;
    }

    @Override
    public Kernel boot(Bounds bounds) {
        return Reference.boot(bounds, hooks.get(), paths);
    }
}
