package dev.pagetwin.checker.bug;

import static dev.pagetwin.checker.bug.Rows.bug;
import static dev.pagetwin.checker.bug.Rows.replacing;
import static dev.pagetwin.checker.catalogue.SeededBug.AGREEMENT;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.impl.path.LargeSwapIn;
import java.util.List;

/** Bugs in large folio swap-in. */
final class LargeSwapInBugs {
    private LargeSwapInBugs() {}

    static final List<SeededBug> ALL = List.of(
            bug(
                    "large-swap-in-restores-first-page",
                    "tiny-large-swap-in",
                    "ProgramReadsItsTags",
                    "synthetic",
                    replacing(LargeSwapIn.class, k -> new LargeSwapIn(k) {
                        @Override
                        protected void restore(int slot, int head) {
                            k.arch.swapRestore(slot, head);
                        }
                    })),
            bug(
                    "large-swap-in-forgets-pte-same",
                    "tiny-large-swap-in",
                    "MapcountMatchesMappings",
                    "synthetic",
                    replacing(LargeSwapIn.class, k -> new LargeSwapIn(k) {
                        @Override
                        protected boolean ptesSame(int mm, int first, int slot, int pages) {
                            return true;
                        }
                    })),
            bug(
                    "large-swap-in-takes-folio-from-cache",
                    "tiny-large-swap-in",
                    AGREEMENT,
                    "synthetic",
                    replacing(LargeSwapIn.class, k -> new LargeSwapIn(k) {
                        @Override
                        protected boolean inUse(int pfn) {
                            return false;
                        }
                    })));
}
