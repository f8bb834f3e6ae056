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
 * method of the design that the kernel calls. The traits decide on which machines a {@link UserDesign} is tested.
 *
 * @param hasArchHooks whether the design saves and restores memory tags when pages are swapped
 * @param hasPageTableHooks whether the design changes page tables
 * @param hasTagStorageHooks whether the design manages the memory in which tags lie
 * @param savesAtUnmap whether it saves a page's tags when the page is unmapped, and not when it is written to swap
 * @param scrubs whether it zeroes the tags of every page that is zeroed, even outside tagged VMAs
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
     * @param code has read the design's bytecode, and so knows which methods the design calls
     */
    static DesignTraits read(DesignHooks sample, LineCoverage code) {
        boolean savesAtUnmap = sample instanceof ArchHooks hooks && hooks.savesAtUnmap();
        boolean scrubs = sample instanceof ArchHooks hooks && hooks.scrubs();
        return new DesignTraits(
                sample instanceof ArchHooks,
                sample instanceof PageTableHooks,
                sample instanceof TagStorageHooks,
                savesAtUnmap,
                scrubs,
                code.mayCall(TRYLOCK_METHODS),
                code.mayCall(BBM_LEVEL_METHOD));
    }

    /** Adjusts a profile, which is the kernel's swap configuration, to when this design saves and zeroes tags. */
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
        if (scrubs && !bounds.regions().isEmpty()) {
            return "scrubs() needs tag storage for every page";
        }
        // Tag storage is the memory that holds tags. It is dynamic if it may hold ordinary data while no tags need it.
        // Only the machine's regions allow that, and only if their tag storage is not ALWAYS reserved for tags.
        boolean hasDynamicStorage =
                !bounds.regions().isEmpty() && bounds.profile().claim() != Profile.Claim.ALWAYS;
        // A contpte block is a group of adjacent PTEs that share a TLB entry. cont() is its number of PTEs.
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
