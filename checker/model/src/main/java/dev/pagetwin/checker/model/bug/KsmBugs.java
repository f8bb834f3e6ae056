package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.path.fork.Ksm;
import java.util.List;

/** Bugs in KSM page merging. */
final class KsmBugs {
    private KsmBugs() {}

    static final List<SeededBug> ALL = List.of(
            bug("fork", "ksm-compares-data-only", "swap+ksm", "ProgramReadsItsTags")
                    .from("prevented by commit 4d1a8a2dc0f4")
                    .in(Ksm.class, k -> new Ksm(k) {
                        @Override
                        protected boolean comparable(int pfn) {
                            return true;
                        }
                    }),
            bug("fork", "ksm-zero-ignores-tags", "swap+ksm", "ZeroPageReadsZero")
                    .from("synthetic: a KSM variant of the bug fixed by commit 1ce6473d17e7")
                    .in(Ksm.class, k -> new Ksm(k) {
                        @Override
                        protected boolean likeZeroPage(int pfn) {
                            return k.frames.data(pfn) == 0;
                        }
                    }),
            bug("fork", "ksm-merges-writable-page", "swap+ksm", "WritablePageHasOneOwner")
                    .in(Ksm.class, k -> new Ksm(k) {
                        @Override
                        protected boolean isKsm(int pfn) {
                            return true;
                        }
                    }),
            bug("fork", "ksm-protect-ignores-references", "swap+ksm", AGREEMENT).in(Ksm.class, k -> new Ksm(k) {
                @Override
                protected boolean hasExtraReference(int pfn, boolean busy) {
                    return false;
                }
            }),
            bug("fork", "ksm-forgets-reference", "swap+ksm", "RefcountMatchesReferences")
                    .in(Ksm.class, k -> new Ksm(k) {
                        @Override
                        protected void getMerged(int pfn) {}
                    }));
}
