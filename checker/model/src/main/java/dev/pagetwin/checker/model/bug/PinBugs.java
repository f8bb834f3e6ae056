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

/**
 * Bugs in {@code PageAnonExclusive} and pinned pages.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The strings are the chapter of the specification, the
 * bug's id, the preset (machine and operations) in which a search finds it, and the property that it violates;
 * {@code AGREEMENT} means any difference from the specification. The faulty code follows, mostly as a subclass of one
 * part of the kernel {@code k}. A {@code visible} bug must show in the result of a step. See {@link Row}.
 */
final class PinBugs {
    private PinBugs() {}

    static final List<SeededBug> ALL = List.of(
            // fork shares a pinned page instead of copying it.
            bug("fork", "fork-shares-pinned-page", "swap+fork+pin", "PinnedPageIsExclusive")
                    .in(Fork.class, k -> new Fork(k) {
                        @Override
                        protected boolean needsCopy(int pfn) {
                            return false;
                        }
                    }),
            // fork shares a page without clearing PageAnonExclusive.
            bug("fork", "fork-keeps-exclusive", "swap+fork", "ExclusivePageHasOneOwner")
                    .in(Fork.class, k -> new Fork(k) {
                        @Override
                        public void clearExclusive(int pfn) {}
                    }),
            // fork leaves the parent's swap entry exclusive.
            bug("fork", "fork-keeps-exclusive-swap-entry", "swap+fork", "ExclusivePageHasOneOwner")
                    .in(Fork.class, k -> new Fork(k) {
                        @Override
                        protected void setParent(int mm, int va, long shared) {}
                    }),
            // fork copies a pinned page without its tags.
            visible("fork", "fork-copy-forgets-tags", "swap+fork+pin", "ProgramReadsItsTags")
                    .in(ForkCopy.class, k -> new ForkCopy(k) {
                        @Override
                        protected void copyTags(int to, int from, boolean tagged) {}
                    }),
            // Reclaim unmaps a pinned page.
            bug("swap", "unmap-ignores-pins", "swap+fork+pin", "PinnedPageStays")
                    .in(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected boolean tryShare(int pfn) {
                            k.frames.setAnonExclusive(pfn, false);
                            return true;
                        }
                    }),
            // A failed unmap of a pinned page leaks the swap count.
            bug("swap", "failed-unmap-leaks-swap-count", "swap+fork+pin", "SwapCountMatchesEntries")
                    .in(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected void undoSwapDuplicateForPin(int slot) {}
                    }),
            // Swap-in sets PageAnonExclusive on a shared page.
            bug("swap", "swap-in-claims-shared-page", "swap+fork", "ExclusivePageHasOneOwner")
                    .in(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        public boolean exclusive(long entry, boolean bypass) {
                            return true;
                        }
                    }),
            // Swap-in maps a page writable that is not exclusive.
            bug("swap", "swap-in-maps-shared-page-writable", "swap+ksm", "WritableMeansExclusive")
                    .in(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        protected boolean mayWrite(int pfn) {
                            return true;
                        }
                    }),
            // Migration remaps a page writable without PageAnonExclusive.
            bug("migrate", "remap-forgets-exclusive", "swap+mprotect+migration", "WritableMeansExclusive")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean exclusive(long entry) {
                            return false;
                        }
                    }),
            // Migration sets PageAnonExclusive on a shared page.
            bug("migrate", "remap-claims-shared-page", "swap+fork+migration", "ExclusivePageHasOneOwner")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean exclusive(long entry) {
                            return true;
                        }
                    }),
            // Migration unmaps a pinned page.
            bug("migrate", "migrate-ignores-pins", "swap+migration+pin", "PinnedPageStays")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean tryShare(int pfn) {
                            k.frames.setAnonExclusive(pfn, false);
                            return true;
                        }
                    }),
            // A write fault does not reuse a pinned exclusive page.
            bug("fork", "write-fault-counts-pins-as-owners", "zap+pin", AGREEMENT)
                    .from("synthetic, based on the refcount-only reuse check before Linux 5.19")
                    .in(Cow.class, k -> new Cow(k) {
                        @Override
                        protected boolean exclusive(int pfn) {
                            return super.exclusive(pfn) && k.frames.pincount(pfn) == 0;
                        }
                    }));
}
