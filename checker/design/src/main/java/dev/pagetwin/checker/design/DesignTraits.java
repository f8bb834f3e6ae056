package dev.pagetwin.checker.design;

import dev.pagetwin.checker.design.lines.LineCoverage;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.SaveAt;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What a design implements, which decides on which machines it is tested.
 *
 * @param savesAtUnmap whether it saves tags at unmap, rather than at writeback
 * @param scrubs whether zeroing a page always zeroes its tags too, even in a VMA that does not use tags
 */
record DesignTraits(
        boolean hasArchHooks,
        boolean hasPageTableHooks,
        boolean hasTagStorageHooks,
        boolean savesAtUnmap,
        boolean scrubs,
        boolean triesLocks,
        boolean asksForBbmLevel) {
    private static final String TRYLOCK_METHODS = "try(Read|Write)?Lock\\(.*";

    private static final String BBM_LEVEL_METHOD = "bbmLevel\\(\\)I";

    static DesignTraits read(DesignHooks sample, LineCoverage bytecode) {
        boolean savesAtUnmap = sample instanceof ArchHooks hooks && hooks.savesAtUnmap();
        boolean scrubs = sample instanceof ArchHooks hooks && hooks.scrubs();
        return new DesignTraits(
                sample instanceof ArchHooks,
                sample instanceof PageTableHooks,
                sample instanceof TagStorageHooks,
                savesAtUnmap,
                scrubs,
                bytecode.mayCall(TRYLOCK_METHODS),
                bytecode.mayCall(BBM_LEVEL_METHOD));
    }

    Profile adjustProfile(Profile profile) {
        if (!hasArchHooks) {
            return profile;
        }
        SaveAt saveAt = savesAtUnmap ? SaveAt.UNMAP : SaveAt.WRITEBACK;
        return profile.withTagHandling(saveAt, scrubs);
    }

    @Nullable
    String skipReason(Bounds bounds) {
        // Without regions, every page has fixed tag storage.
        boolean hasRegions = !bounds.regions().isEmpty();
        if (scrubs && hasRegions) {
            return "scrubs() needs tag storage for every page";
        }
        // With Claim.ALWAYS, even the storage of the regions is reserved for tags at boot, and so is not dynamic.
        boolean hasDynamicStorage = hasRegions && bounds.profile().claim() != Profile.Claim.ALWAYS;
        boolean hasContpteBlocks = bounds.cont() > 1;
        boolean runsPageTableHooks = hasPageTableHooks && hasContpteBlocks;
        boolean runsTagStorageHooks = hasTagStorageHooks && hasDynamicStorage;
        if (hasArchHooks || runsPageTableHooks || runsTagStorageHooks) {
            return null;
        }
        return hasPageTableHooks
                ? "the design needs a machine with contpte blocks"
                : "the design needs a machine with dynamic tag storage";
    }
}
