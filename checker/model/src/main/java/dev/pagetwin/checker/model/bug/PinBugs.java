package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.BugBuilder.mteBugInResults;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.path.fork.Cow;
import dev.pagetwin.impl.path.fork.Fork;
import dev.pagetwin.impl.path.fork.ForkCopy;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.swap.Reclaim;
import dev.pagetwin.impl.path.swap.SwapIn;
import java.util.List;

/** Bugs in {@code PageAnonExclusive} and pinned pages. */
final class PinBugs {
    private PinBugs() {}

    static final List<SeededBug> ALL = List.of(
            mteBug("fork", "fork-shares-pinned-page", "swap+fork+pin", "PinnedPageIsExclusive")
                    .replacing(Fork.class, k -> new Fork(k) {
                        @Override
                        protected boolean childNeedsOwnPage(int pfn) {
                            // The correct method returns true for a page that is exclusive and pinned.
                            return false;
                        }
                    }),
            mteBug("fork", "fork-keeps-exclusive", "swap+fork", "ExclusivePageHasOneOwner")
                    .replacing(Fork.class, k -> new Fork(k) {
                        @Override
                        public void clearExclusive(int pfn) {}
                    }),
            mteBug("fork", "fork-keeps-exclusive-swap-entry", "swap+fork", "ExclusivePageHasOneOwner")
                    .replacing(Fork.class, k -> new Fork(k) {
                        @Override
                        protected void setParentPte(int mm, int va, long nonExclusiveEntry) {}
                    }),
            mteBugInResults("fork", "fork-copy-forgets-tags", "swap+fork+pin", "ProgramReadsItsTags")
                    .replacing(ForkCopy.class, k -> new ForkCopy(k) {
                        @Override
                        protected void copyTags(int to, int from, boolean tagged) {}
                    }),
            mteBug("swap", "unmap-ignores-pins", "swap+fork+pin", "PinnedPageStays")
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected boolean tryShare(int pfn) {
                            // page_try_share_anon_rmap() should fail for a pinned page.
                            k.frames.setAnonExclusive(pfn, false);
                            return true;
                        }
                    }),
            mteBug("swap", "failed-unmap-leaks-swap-count", "swap+fork+pin", "SwapCountMatchesEntries")
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected void undoSwapDuplicateForPin(int slot) {}
                    }),
            mteBug("swap", "swap-in-claims-shared-page", "swap+fork", "ExclusivePageHasOneOwner")
                    .replacing(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        public boolean isExclusive(long entry, boolean bypass) {
                            return true;
                        }
                    }),
            mteBug("swap", "swap-in-maps-shared-page-writable", "swap+ksm", "WritableMeansExclusive")
                    .replacing(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        protected boolean mayWrite(int pfn) {
                            return true;
                        }
                    }),
            mteBug("migrate", "remap-forgets-exclusive", "swap+mprotect+migration", "WritableMeansExclusive")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean wasExclusive(long entry) {
                            return false;
                        }
                    }),
            mteBug("migrate", "remap-claims-shared-page", "swap+fork+migration", "ExclusivePageHasOneOwner")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean wasExclusive(long entry) {
                            return true;
                        }
                    }),
            mteBug("migrate", "migrate-ignores-pins", "swap+migration+pin", "PinnedPageStays")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean tryShare(int pfn) {
                            // page_try_share_anon_rmap() should fail for a pinned page.
                            k.frames.setAnonExclusive(pfn, false);
                            return true;
                        }
                    }),
            // A write fault does not reuse a pinned exclusive page.
            mteBug("fork", "write-fault-counts-pins-as-owners", "zap+pin", AGREEMENT)
                    .withOrigin("synthetic, based on the refcount-only reuse check before Linux 5.19")
                    .replacing(Cow.class, k -> new Cow(k) {
                        @Override
                        protected boolean exclusive(int pfn) {
                            // PageAnonExclusive alone should allow the reuse, whether or not the page is pinned.
                            return super.exclusive(pfn) && k.frames.pincount(pfn) == 0;
                        }
                    }));
}
