package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.contpteBug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.impl.arch.contpte.ContpteTables;
import dev.pagetwin.impl.mm.PteCodec;
import java.util.List;

/**
 * Bugs in folding and unfolding contpte blocks. Bugs in kernel page tables, in hugetlb and in redundant fold attempts
 * are left out, because the model cannot detect them.
 */
final class ContpteBugs {
    private ContpteBugs() {}

    static final List<SeededBug> ALL = List.of(
            // ---- A block is folded although it does not qualify
            // mremap folds a contpte block whose first PFN is misaligned.
            contpteBug("fold-ignores-pfn-alignment", "tiny-contpte-blocks", "ContpteBlockIsAligned")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean mapsLastFrameOfBlock(long pte) {
                            // A fold starts from the block's last PTE. With 16 PTEs in a block, this should check for
                            // frame 15, 31, ..., so that the first PTE maps frame 0, 16, ...
                            return true;
                        }
                    }),
            // Adjacent pages of two folios are folded into one contpte block.
            contpteBug("fold-ignores-folios", "tiny-large", "ContpteBlockIsOneFolio")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean isOneFolio(int mm, int va, long pte) {
                            return true;
                        }
                    }),
            // mprotect of one page in a contpte block also protects its neighbour.
            contpteBug("fold-ignores-siblings", "contpte+mprotect", AGREEMENT)
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean isUniform(int mm, int va, long pte) {
                            // This should check that all PTEs of the block have the same attributes.
                            return true;
                        }
                    }),
            // A contpte fold spreads PROT_MTE to a neighbouring page.
            contpteBug("fold-ignores-attribute", "contpte+mprotect", AGREEMENT)
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean matches(long word, long expected) {
                            // The memory types (tagged or not) should be compared too. This hides any difference.
                            long wordWithExpectedType = PteCodec.withAttrOf(word, expected);
                            return super.matches(wordWithExpectedType, expected);
                        }
                    }),
            contpteBug("fold-accepts-prot-none", "contpte+mprotect", AGREEMENT)
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean isFoldable(long pte) {
                            // The PTE should also be valid for hardware, which a PROT_NONE PTE is not.
                            return PteCodec.isPresent(pte);
                        }
                    }),

            // ---- The PTEs are rewritten wrongly. Linux's contpte_convert() does that, to fold or to unfold.
            // A contpte unfold loses a dirty bit.
            contpteBug("convert-forgets-dirty", "contpte+mprotect", AGREEMENT)
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long clearBlock(int mm, int first, long pte) {
                            // The result should be pte plus the young and dirty bits of the block. Add only young.
                            long youngAndDirtyOfBlock = super.clearBlock(mm, first, pte);
                            long youngOfBlock = PteCodec.clean(youngAndDirtyOfBlock);
                            return PteCodec.withFlagsOf(pte, youngOfBlock);
                        }
                    }),
            // A contpte unfold skips the TLB flush. That is allowed only on a CPU that tolerates TLB entries of two
            // sizes for one address.
            contpteBug("convert-forgets-flush", "contpte+zap", "BreakBeforeMake")
                    .withOrigin("synthetic: the TLB flush elision of commit 83bbd6be7d17 without its precondition")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void flushBlock(int mm, int first) {}
                    }),
            // A contpte unfold does not flush the TLB of a device that shares the page tables.
            contpteBug("convert-forgets-device", "contpte+zap", "BreakBeforeMake")
                    .withOrigin("synthetic: the TLB flush elision of commit 83bbd6be7d17 without its precondition")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void flushBlock(int mm, int first) {
                            // In the model, to report a flush is to perform it. This one reaches only the CPUs.
                            reportFlush(mm, first, /* count= */ ptesPerContBlock(), /* devices= */ false);
                        }
                    }),
            contpteBug("convert-zeroes-tags", "tiny-large", "NoLostTags")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void syncTags(int mm, int va, long pte) {
                            if (PteCodec.isTagged(pte)) {
                                k.frames.zeroTags(PteCodec.pfn(pte));
                            }
                        }
                    }),

            // ---- PTEs are changed, moved or cleared wrongly, often without the unfold that must come first
            // Unmapping one page of a contpte block does not unfold it.
            contpteBug("set-forgets-unfold", "contpte+zap", "ContpteBlockIsWhole")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void tryUnfold(int mm, int va) {}
                    }),
            // mremap moves a single PTE with PTE_CONT still set.
            contpteBug("set-keeps-cont", "contpte+mremap", "ContpteBlockIsWhole")
                    .withOrigin("synthetic, from the review of v2 of " + PatchSubjects.CONTPTE)
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long withoutCopiedCont(long pte) {
                            return pte;
                        }
                    }),
            // A batched unmap of half a contpte block leaves PTE_CONT on the rest.
            contpteBug("clear-full-keeps-cont", "tiny-contpte-four", "ContpteBlockIsWhole")
                    .withOrigin("v1 and v2 of " + PatchSubjects.CONTPTE)
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void unfoldToClear(int mm, int va, int count) {}
                    }),
            // A range that ends inside a contpte block does not unfold it.
            contpteBug("partial-unfolds-first-only", "tiny-contpte-blocks", "ContpteBlockIsWhole")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void unfoldLastBlock(int mm, int va, int count) {}
                    }),
            contpteBug("partial-by-length", "tiny-contpte-blocks", "ContpteBlockIsWhole")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void unfoldEnds(int mm, int va, int count) {
                            if (count < ptesPerContBlock()) {
                                super.unfoldEnds(mm, va, count);
                            }
                        }
                    }),
            // fork loses the hardware dirty state when it write-protects a contpte block.
            contpteBug("wrprotect-loses-dirty", "contpte+fork", AGREEMENT)
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long wrprotected(long word) {
                            // Hardware marks a PTE dirty by clearing PTE_RDONLY. The correct method saves that mark in
                            // the software dirty bit. Setting PTE_RDONLY beforehand loses it.
                            return super.wrprotected(withRdonlySet(word));
                        }
                    }),
            // fork write-protects only one PTE of a contpte block.
            contpteBug("wrprotect-keeps-cont", "contpte+fork", "ContpteBlockIsUniform")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void unfoldToProtect(int mm, int va, int count) {}
                    }),
            contpteBug("set-keeps-rdonly", "contpte+mremap", "DirtyForHardware")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long withoutCopiedCont(long pte) {
                            // This method prepares a PTE that is about to be written, so the bug is planted here.
                            return super.withoutCopiedCont(PteCodec.isPresent(pte) ? withRdonlySet(pte) : pte);
                        }
                    }),
            // Dirtying a contpte block leaves a stale read-only TLB entry.
            contpteBug("flags-forget-flush", "tiny-contpte-four", "NoStaleTranslation")
                    .withOrigin("v1 of " + PatchSubjects.CONTPTE)
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void flushAfterSettingFlags(int mm, int va) {}
                    }),
            // exit leaves a contpte block half cleared.
            contpteBug("contpte-v2-exit-keeps-cont", "contpte+fork", "ContpteBlockIsWhole")
                    .withOrigin("v1 and v2 of " + PatchSubjects.CONTPTE)
                    .inDesign(ContpteDesign.V2));

    /** Makes the PTE clean for hardware. It keeps only its software dirty bit. */
    private static long withRdonlySet(long pte) {
        return PteCodec.softwareOnly(pte);
    }
}
