package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.BugBuilder.mteBugInResults;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.path.access.Ldg;
import dev.pagetwin.impl.path.fork.ZeroPage;
import dev.pagetwin.impl.path.vma.Mprotect;
import java.util.List;

/** Not listed: setting {@code PG_mte_tagged} on the zero page, because the model never reads that page's flag. */
final class ZeroPageBugs {
    private ZeroPageBugs() {}

    static final List<SeededBug> ALL = List.of(
            // The zero page's tags are never initialised.
            mteBugInResults("fork", "zero-page-keeps-old-tags", "swap+zero-page", "LoadReturnsLastStore")
                    .withOrigin("synthetic, based on commit adfb6609c680")
                    .replacing(Ldg.class, k -> new Ldg(k) {
                        @Override
                        protected int zeroPageTag(int granule) {
                            // The tag load (LDG) should read 0. The 1 stands for a leftover value.
                            return 1;
                        }
                    }),
            // A COW copy of the zero page has stale tags.
            mteBugInResults("fork", "zero-page-cow-keeps-tags", "zap+zero-page", "ProgramReadsItsTags")
                    .replacing(ZeroPage.class, k -> new ZeroPage(k) {
                        @Override
                        protected void allocZeroed(int pfn, boolean mte) {
                            // Allocate without zeroing the tags, but set PG_mte_tagged anyway.
                            super.allocZeroed(pfn, /* mte= */ false);
                            if (mte) {
                                k.frames.setTagged(pfn);
                            }
                        }
                    }),
            mteBug("vma", "mprotect-skips-zero-page", "mprotect+zero-page", AGREEMENT)
                    .replacing(Mprotect.class, k -> new Mprotect(k) {
                        @Override
                        protected long newZeroPagePte(long pte, byte vma) {
                            // The correct method gives the PTE the VMA's new protection and memory type.
                            return pte;
                        }
                    }),
            // A folio split replaces a zero-filled tagged page with the zero page.
            mteBug("large", "remap-maps-zero-page", "tiny-split-zero", "ZeroPageReadsZero")
                    .withOrigin("fixed by commit 1ce6473d17e7")
                    .replacing(ZeroPage.class, k -> new ZeroPage(k) {
                        @Override
                        protected boolean isUnused(int pfn) {
                            // The correct method requires an untagged page as well as zero data.
                            return k.frames.data(pfn) == 0;
                        }
                    }));
}
