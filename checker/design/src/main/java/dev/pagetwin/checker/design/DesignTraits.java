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
 * Which hooks a user's design (the implementation under test) implements, and how they are configured. A hook is a
 * method of the design that the modelled kernel calls. These traits decide on which modelled machines a
 * {@link UserDesign} is tested.
 *
 * @param hasArchHooks whether the design saves and restores memory tags when pages are swapped
 * @param hasPageTableHooks whether the design changes page tables
 * @param hasTagStorageHooks whether the design manages tag storage, which is the memory that holds the tags
 * @param savesAtUnmap true if it saves a page's tags when the page is unmapped; false if it saves them at writeback
 * @param scrubs whether zeroing a page always zeroes its tags too, even in a VMA that does not use tags
 * @param triesLocks whether its code may call a trylock method
 * @param asksForBbmLevel whether its code asks for the CPU's break-before-make level
 */
record DesignTraits(
        boolean hasArchHooks,
        boolean hasPageTableHooks,
        boolean hasTagStorageHooks,
        boolean savesAtUnmap,
        boolean scrubs,
        boolean triesLocks,
        boolean asksForBbmLevel) {
    /** Matches the bytecode signature of {@code tryLock}, {@code tryReadLock} and {@code tryWriteLock}. */
    private static final String TRYLOCK_METHODS = "try(Read|Write)?Lock\\(.*";

    /**
     * Matches the bytecode signature of {@code int bbmLevel()}. A design calls that method of the kernel to learn how
     * strict the CPU is about break-before-make, the rule that a PTE must be invalidated before it is changed.
     */
    private static final String BBM_LEVEL_METHOD = "bbmLevel\\(\\)I";

    /**
     * Reads the traits from an instance of the design and from its bytecode.
     *
     * @param bytecode the line coverage of the design, which also knows which methods the design's bytecode calls
     */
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

    /** Returns the kernel's configuration (its profile), changed to match {@link #savesAtUnmap} and {@link #scrubs}. */
    Profile adjustProfile(Profile profile) {
        if (!hasArchHooks) {
            return profile;
        }
        SaveAt saveAt = savesAtUnmap ? SaveAt.UNMAP : SaveAt.WRITEBACK;
        return profile.withTagHandling(saveAt, scrubs);
    }

    /** Why the design cannot be tested on a machine of this size and configuration; null if it can. */
    @Nullable
    String skipReason(Bounds bounds) {
        // Tag storage is dynamic if it may hold ordinary data while no tags need it. regions() lists the parts of
        // memory with such storage. The list is empty if every page has fixed tag storage.
        boolean hasRegions = !bounds.regions().isEmpty();
        if (scrubs && hasRegions) {
            return "scrubs() needs tag storage for every page";
        }
        // With Claim.ALWAYS, even the storage of the regions is reserved for tags at boot, and so is not dynamic.
        boolean hasDynamicStorage = hasRegions && bounds.profile().claim() != Profile.Claim.ALWAYS;
        // A contpte block is a group of adjacent PTEs that share a TLB entry. cont() is its number of PTEs.
        boolean hasContpteBlocks = bounds.cont() > 1;
        boolean runsPageTableHooks = hasPageTableHooks && hasContpteBlocks;
        boolean runsTagStorageHooks = hasTagStorageHooks && hasDynamicStorage;
        // The test is worth running if the kernel would call any of the design's hooks.
        if (hasArchHooks || runsPageTableHooks || runsTagStorageHooks) {
            return null;
        }
        return hasPageTableHooks
                ? "the design needs a machine with contpte blocks"
                : "the design needs a machine with dynamic tag storage";
    }
}
