package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.path.fork.Ksm;
import java.util.List;

/**
 * Bugs in KSM page merging.
 *
 * <p>Each entry is a deliberate bug that the checker must find. Its arguments are:
 *
 * <ol>
 *   <li>the chapter of the specification that the bug belongs to;
 *   <li>the bug's id;
 *   <li>the name of the machine configuration on which a search finds the bug;
 *   <li>the property that the bug violates. {@code AGREEMENT} means any difference from the specification.
 * </ol>
 *
 * <p>{@code replacing} swaps a class of the implementation for a faulty subclass, in which {@code k} is the state of
 * the kernel.
 *
 * @see BugBuilder
 */
final class KsmBugs {
    private KsmBugs() {}

    static final List<SeededBug> ALL = List.of(
            // KSM merges pages with different tags.
            mteBug("fork", "ksm-compares-data-only", "swap+ksm", "ProgramReadsItsTags")
                    .withOrigin("prevented by commit 4d1a8a2dc0f4")
                    .replacing(Ksm.class, k -> new Ksm(k) {
                        @Override
                        protected boolean comparable(int pfn) {
                            // The correct method refuses to merge any tagged page.
                            return true;
                        }
                    }),
            // KSM replaces a tagged page with the zero page.
            mteBug("fork", "ksm-zero-ignores-tags", "swap+ksm", "ZeroPageReadsZero")
                    .withOrigin("synthetic: a KSM variant of the bug fixed by commit 1ce6473d17e7")
                    .replacing(Ksm.class, k -> new Ksm(k) {
                        @Override
                        protected boolean likeZeroPage(int pfn) {
                            // The correct method requires an untagged page as well as zero data.
                            return k.frames.data(pfn) == 0;
                        }
                    }),
            // KSM merges writable pages.
            mteBug("fork", "ksm-merges-writable-page", "swap+ksm", "WritablePageHasOneOwner")
                    .replacing(Ksm.class, k -> new Ksm(k) {
                        @Override
                        protected boolean isKsm(int pfn) {
                            // The correct method tests PageKsm, which means that the page is write-protected.
                            return true;
                        }
                    }),
            // KSM ignores an extra reference when it write-protects a page.
            mteBug("fork", "ksm-protect-ignores-references", "swap+ksm", AGREEMENT)
                    .replacing(Ksm.class, k -> new Ksm(k) {
                        @Override
                        protected boolean hasExtraReference(int pfn, boolean busy) {
                            return false;
                        }
                    }),
            // KSM maps a merged page without taking a reference.
            mteBug("fork", "ksm-forgets-reference", "swap+ksm", "RefcountMatchesReferences")
                    .replacing(Ksm.class, k -> new Ksm(k) {
                        @Override
                        protected void takeReference(int pfn) {}
                    }));
}
