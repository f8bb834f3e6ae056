package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.path.fork.Ksm;
import java.util.List;

final class KsmBugs {
    private KsmBugs() {}

    static final List<SeededBug> ALL = List.of(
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
            mteBug("fork", "ksm-merges-writable-page", "swap+ksm", "WritablePageHasOneOwner")
                    .replacing(Ksm.class, k -> new Ksm(k) {
                        @Override
                        protected boolean isKsm(int pfn) {
                            // The correct method tests PageKsm, which means that the page is write-protected.
                            return true;
                        }
                    }),
            mteBug("fork", "ksm-protect-ignores-references", "swap+ksm", AGREEMENT)
                    .replacing(Ksm.class, k -> new Ksm(k) {
                        @Override
                        protected boolean hasExtraReference(int pfn, boolean busy) {
                            return false;
                        }
                    }),
            mteBug("fork", "ksm-forgets-reference", "swap+ksm", "RefcountMatchesReferences")
                    .replacing(Ksm.class, k -> new Ksm(k) {
                        @Override
                        protected void takeReference(int pfn) {}
                    }));
}
