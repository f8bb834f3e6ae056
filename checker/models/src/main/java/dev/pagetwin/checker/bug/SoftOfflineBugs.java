package dev.pagetwin.checker.bug;

import static dev.pagetwin.checker.bug.Rows.bug;
import static dev.pagetwin.checker.bug.Rows.replacing;
import static dev.pagetwin.checker.catalogue.SeededBug.AGREEMENT;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.impl.path.SoftOffline;
import java.util.List;

/** Bugs in {@code MADV_SOFT_OFFLINE}. */
final class SoftOfflineBugs {
    private SoftOfflineBugs() {}

    static final List<SeededBug> ALL = List.of(
            bug(
                    "offline-frees-page",
                    "tiny-offline",
                    AGREEMENT,
                    "synthetic",
                    replacing(SoftOffline.class, k -> new SoftOffline(k) {
                        @Override
                        protected void takeOffBuddy(int pfn) {}
                    })),
            bug(
                    "offline-forgets-migration-entries",
                    "tiny-offline",
                    "MigrationEntryPageIsLocked",
                    "synthetic",
                    replacing(SoftOffline.class, k -> new SoftOffline(k) {
                        @Override
                        protected boolean hasMigrationEntries(int pfn) {
                            return false;
                        }
                    })));
}
