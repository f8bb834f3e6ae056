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

/**
 * Bugs in {@code PageAnonExclusive} and pinned pages.
 *
 * <p>Each entry is a deliberate bug that the checker must find. Its arguments are:
 *
 * <ol>
 *   <li>the part of the specification that the bug belongs to, such as "swap" or "fork";
 *   <li>the bug's id;
 *   <li>the name of the machine configuration on which a search finds the bug;
 *   <li>the property that the bug violates. {@code AGREEMENT} means any difference from the specification.
 * </ol>
 *
 * <p>{@code replacing} swaps a class of the implementation for a faulty subclass, in which {@code k} is the state of
 * the kernel. For an {@code mteBugInResults}, the checker compares only what each step returns, and not the state.
 *
 * @see BugBuilder
 */
final class PinBugs {
    private PinBugs() {}

    static final List<SeededBug> ALL = List.of(
            // fork shares a pinned page instead of copying it.
            mteBug("fork", "fork-shares-pinned-page", "swap+fork+pin", "PinnedPageIsExclusive")
                    .replacing(Fork.class, k -> new Fork(k) {
                        @Override
                        protected boolean childNeedsOwnPage(int pfn) {
                            // The correct method returns true for a page that is exclusive and pinned.
                            return false;
                        }
                    }),
            // fork shares a page without clearing PageAnonExclusive.
            mteBug("fork", "fork-keeps-exclusive", "swap+fork", "ExclusivePageHasOneOwner")
                    .replacing(Fork.class, k -> new Fork(k) {
                        @Override
                        public void clearExclusive(int pfn) {}
                    }),
            // fork leaves the parent's swap entry exclusive.
            mteBug("fork", "fork-keeps-exclusive-swap-entry", "swap+fork", "ExclusivePageHasOneOwner")
                    .replacing(Fork.class, k -> new Fork(k) {
                        @Override
                        protected void setParentPte(int mm, int va, long nonExclusiveEntry) {}
                    }),
            // fork copies a pinned page without its tags.
            mteBugInResults("fork", "fork-copy-forgets-tags", "swap+fork+pin", "ProgramReadsItsTags")
                    .replacing(ForkCopy.class, k -> new ForkCopy(k) {
                        @Override
                        protected void copyTags(int to, int from, boolean tagged) {}
                    }),
            // Reclaim unmaps a pinned page.
            mteBug("swap", "unmap-ignores-pins", "swap+fork+pin", "PinnedPageStays")
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected boolean tryShare(int pfn) {
                            // page_try_share_anon_rmap() should fail for a pinned page.
                            k.frames.setAnonExclusive(pfn, false);
                            return true;
                        }
                    }),
            // A failed unmap of a pinned page leaks the swap count.
            mteBug("swap", "failed-unmap-leaks-swap-count", "swap+fork+pin", "SwapCountMatchesEntries")
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected void undoSwapDuplicateForPin(int slot) {}
                    }),
            // Swap-in sets PageAnonExclusive on a shared page.
            mteBug("swap", "swap-in-claims-shared-page", "swap+fork", "ExclusivePageHasOneOwner")
                    .replacing(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        public boolean isExclusive(long entry, boolean bypass) {
                            return true;
                        }
                    }),
            // Swap-in creates a writable PTE for a page that is not exclusive.
            mteBug("swap", "swap-in-maps-shared-page-writable", "swap+ksm", "WritableMeansExclusive")
                    .replacing(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        protected boolean mayWrite(int pfn) {
                            return true;
                        }
                    }),
            // Migration remaps a page writable without PageAnonExclusive.
            mteBug("migrate", "remap-forgets-exclusive", "swap+mprotect+migration", "WritableMeansExclusive")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean wasExclusive(long entry) {
                            return false;
                        }
                    }),
            // Migration sets PageAnonExclusive on a shared page.
            mteBug("migrate", "remap-claims-shared-page", "swap+fork+migration", "ExclusivePageHasOneOwner")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean wasExclusive(long entry) {
                            return true;
                        }
                    }),
            // Migration unmaps a pinned page.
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
