package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.BugBuilder.mteBugInResults;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.path.access.Ldg;
import dev.pagetwin.impl.path.fork.ZeroPage;
import dev.pagetwin.impl.path.vma.Mprotect;
import java.util.List;

/**
 * Bugs in the shared zero page. Setting {@code PG_mte_tagged} on it is not seeded, because no modelled operation reads
 * its flag.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The strings are the chapter of the specification, the
 * bug's id, the preset (machine and operations) in which a search finds it, and the property that it violates;
 * {@code AGREEMENT} means any difference from the specification. The faulty code follows, mostly as a subclass of one
 * part of the kernel {@code k}. An {@code mteBugInResults} must show in the result of a step. See {@link BugBuilder}.
 */
final class ZeroPageBugs {
    private ZeroPageBugs() {}

    static final List<SeededBug> ALL = List.of(
            // The zero page's tags are never initialised.
            mteBugInResults("fork", "zero-page-keeps-old-tags", "swap+zero-page", "LoadReturnsLastStore")
                    .withOrigin("synthetic, based on commit adfb6609c680")
                    .replacing(Ldg.class, k -> new Ldg(k) {
                        @Override
                        protected int zeroPageTag(int granule) {
                            return 1;
                        }
                    }),
            // A COW copy of the zero page has stale tags.
            mteBugInResults("fork", "zero-page-cow-keeps-tags", "zap+zero-page", "ProgramReadsItsTags")
                    .replacing(ZeroPage.class, k -> new ZeroPage(k) {
                        @Override
                        protected void allocZeroed(int pfn, boolean mte) {
                            super.allocZeroed(pfn, /* mte= */ false);
                            if (mte) {
                                k.frames.setTagged(pfn);
                            }
                        }
                    }),
            // mprotect skips a PTE that maps the zero page.
            mteBug("vma", "mprotect-skips-zero-page", "mprotect+zero-page", AGREEMENT)
                    .replacing(Mprotect.class, k -> new Mprotect(k) {
                        @Override
                        protected long changedZero(long pte, byte vma) {
                            return pte;
                        }
                    }),
            // A folio split replaces a zero-filled tagged page with the zero page.
            mteBug("large", "remap-maps-zero-page", "tiny-split-zero", "ZeroPageReadsZero")
                    .withOrigin("fixed by commit 1ce6473d17e7")
                    .replacing(ZeroPage.class, k -> new ZeroPage(k) {
                        @Override
                        protected boolean isUnused(int pfn) {
                            return k.frames.data(pfn) == 0;
                        }
                    }));
}
