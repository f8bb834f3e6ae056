package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Refuses a design that has hooks which the machine would never call. */
final class DesignFit {
    private DesignFit() {}

    static void require(DesignHooks design, Config config, Claim claim) {
        String problem = problemOf(design, config, claim);
        if (problem != null) {
            throw new IllegalArgumentException("the design " + design.getClass().getName() + " " + problem);
        }
    }

    private static @Nullable String problemOf(DesignHooks design, Config config, Claim claim) {
        if (!(design instanceof ArchHooks || design instanceof PageTableHooks || design instanceof TagStorageHooks)) {
            return "implements none of ArchHooks, PageTableHooks and TagStorageHooks";
        }
        if (design instanceof PageTableHooks && (config.contPtes() == 1 || config.folioOrder() == 0)) {
            return "has PageTableHooks, which need a Config with contpte, such as withLargeFolios(4, 16)";
        }
        if (design instanceof TagStorageHooks && config.ratio() == 0) {
            return "has TagStorageHooks, which need a Config that lends, such as withLentTagStorage(32, 1)";
        }
        if (design instanceof TagStorageHooks && claim == Claim.ALWAYS) {
            return "has TagStorageHooks, which never run under a policy that claims all tag storage at boot";
        }
        if (design instanceof ArchHooks tags && tags.scrubs() && config.ratio() > 0) {
            return "scrubs tags, which needs tag storage for every page, and the Config lends it";
        }
        return null;
    }
}
