package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.path.fork.Ksm;
import java.util.List;

/**
 * Bugs in KSM page merging.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The strings are the chapter of the specification, the
 * bug's id, the preset (machine and operations) in which a search finds it, and the property that it violates;
 * {@code AGREEMENT} means any difference from the specification. The faulty code follows, mostly as a subclass of one
 * part of the kernel {@code k}. See {@link BugBuilder}.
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
                            return true;
                        }
                    }),
            // KSM replaces a tagged page with the zero page.
            mteBug("fork", "ksm-zero-ignores-tags", "swap+ksm", "ZeroPageReadsZero")
                    .withOrigin("synthetic: a KSM variant of the bug fixed by commit 1ce6473d17e7")
                    .replacing(Ksm.class, k -> new Ksm(k) {
                        @Override
                        protected boolean likeZeroPage(int pfn) {
                            return k.frames.data(pfn) == 0;
                        }
                    }),
            // KSM merges writable pages.
            mteBug("fork", "ksm-merges-writable-page", "swap+ksm", "WritablePageHasOneOwner")
                    .replacing(Ksm.class, k -> new Ksm(k) {
                        @Override
                        protected boolean isKsm(int pfn) {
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
                        protected void getMerged(int pfn) {}
                    }));
}
