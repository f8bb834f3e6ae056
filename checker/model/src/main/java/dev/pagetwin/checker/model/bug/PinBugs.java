package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.Row.visible;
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
            bug("fork", "fork-shares-pinned-page", "swap+fork+pin", "PinnedPageIsExclusive")
                    .in(Fork.class, k -> new Fork(k) {
                        @Override
                        protected boolean needsCopy(int pfn) {
                            return false;
                        }
                    }),
            bug("fork", "fork-keeps-exclusive", "swap+fork", "ExclusivePageHasOneOwner")
                    .in(Fork.class, k -> new Fork(k) {
                        @Override
                        public void clearExclusive(int pfn) {}
                    }),
            bug("fork", "fork-keeps-exclusive-swap-entry", "swap+fork", "ExclusivePageHasOneOwner")
                    .in(Fork.class, k -> new Fork(k) {
                        @Override
                        protected void setParent(int mm, int va, long shared) {}
                    }),
            visible("fork", "fork-copy-forgets-tags", "swap+fork+pin", "ProgramReadsItsTags")
                    .in(ForkCopy.class, k -> new ForkCopy(k) {
                        @Override
                        protected void copyTags(int to, int from, boolean tagged) {}
                    }),
            bug("swap", "unmap-ignores-pins", "swap+fork+pin", "PinnedPageStays")
                    .in(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected boolean tryShare(int pfn) {
                            k.frames.setAnonExclusive(pfn, false);
                            return true;
                        }
                    }),
            bug("swap", "failed-unmap-leaks-swap-count", "swap+fork+pin", "SwapCountMatchesEntries")
                    .in(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected void undoSwapDuplicateForPin(int slot) {}
                    }),
            bug("swap", "swap-in-claims-shared-page", "swap+fork", "ExclusivePageHasOneOwner")
                    .in(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        public boolean exclusive(long entry, boolean bypass) {
                            return true;
                        }
                    }),
            bug("swap", "swap-in-maps-shared-page-writable", "swap+ksm", "WritableMeansExclusive")
                    .in(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        protected boolean mayWrite(int pfn) {
                            return true;
                        }
                    }),
            bug("migrate", "remap-forgets-exclusive", "swap+mprotect+migration", "WritableMeansExclusive")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean exclusive(long entry) {
                            return false;
                        }
                    }),
            bug("migrate", "remap-claims-shared-page", "swap+fork+migration", "ExclusivePageHasOneOwner")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean exclusive(long entry) {
                            return true;
                        }
                    }),
            bug("migrate", "migrate-ignores-pins", "swap+migration+pin", "PinnedPageStays")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean tryShare(int pfn) {
                            k.frames.setAnonExclusive(pfn, false);
                            return true;
                        }
                    }),
            bug("fork", "write-fault-counts-pins-as-owners", "zap+pin", AGREEMENT)
                    .from("synthetic, based on the refcount-only reuse check before Linux 5.19")
                    .in(Cow.class, k -> new Cow(k) {
                        @Override
                        protected boolean exclusive(int pfn) {
                            return super.exclusive(pfn) && k.frames.pincount(pfn) == 0;
                        }
                    }));
}
