package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.Row.visible;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.path.access.Ldg;
import dev.pagetwin.impl.path.vma.Mprotect;
import dev.pagetwin.impl.path.fork.ZeroPage;
import java.util.List;

/**
 * Bugs in the shared zero page. Setting {@code PG_mte_tagged} on it is not seeded, because no modelled operation reads
 * its flag.
 */
final class ZeroPageBugs {
    private ZeroPageBugs() {}

    static final List<SeededBug> ALL = List.of(
            visible("fork", "zero-page-keeps-old-tags", "swap+zero-page", "LoadReturnsLastStore")
                    .from("synthetic, based on commit adfb6609c680")
                    .in(Ldg.class, k -> new Ldg(k) {
                        @Override
                        protected int zeroPageTag(int granule) {
                            return 1;
                        }
                    }),
            visible("fork", "zero-page-cow-keeps-tags", "zap+zero-page", "ProgramReadsItsTags")
                    .in(ZeroPage.class, k -> new ZeroPage(k) {
                        @Override
                        protected void allocZeroed(int pfn, boolean mte) {
                            super.allocZeroed(pfn, /* mte= */ false);
                            if (mte) {
                                k.frames.setTagged(pfn);
                            }
                        }
                    }),
            bug("vma", "mprotect-skips-zero-page", "mprotect+zero-page", AGREEMENT)
                    .in(Mprotect.class, k -> new Mprotect(k) {
                        @Override
                        protected long changedZero(long pte, byte vma) {
                            return pte;
                        }
                    }),
            bug("large", "remap-maps-zero-page", "tiny-split-zero", "ZeroPageReadsZero")
                    .from("fixed by commit 1ce6473d17e7")
                    .in(ZeroPage.class, k -> new ZeroPage(k) {
                        @Override
                        protected boolean isUnused(int pfn) {
                            return k.frames.data(pfn) == 0;
                        }
                    }));
}
