package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.contpte;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.impl.arch.contpte.ContpteTables;
import dev.pagetwin.impl.mm.PteCodec;
import java.util.List;

/**
 * Bugs in folding and unfolding contpte blocks; see also {@link ContpteAgeBugs} and {@link ContpteRaceBugs}. Not
 * seeded, because the model cannot detect them: kernel page tables, hugetlb, and redundant fold attempts.
 */
final class ContpteBugs {
    private ContpteBugs() {}

    static final List<SeededBug> ALL = List.of(
            contpte("fold-ignores-pfn-alignment", "tiny-contpte-blocks", "ContpteBlockIsAligned")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean isLastFrame(long pte) {
                            return true;
                        }
                    }),
            contpte("fold-ignores-folios", "tiny-large", "ContpteBlockIsOneFolio")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean isOneFolio(int mm, int va, long pte) {
                            return true;
                        }
                    }),
            contpte("fold-ignores-siblings", "contpte+mprotect", AGREEMENT)
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean isUniform(int mm, int va, long pte) {
                            return true;
                        }
                    }),
            contpte("fold-ignores-attribute", "contpte+mprotect", AGREEMENT)
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean matches(long word, long expected) {
                            return super.matches(PteCodec.withAttrOf(word, expected), expected);
                        }
                    }),
            contpte("fold-accepts-prot-none", "contpte+mprotect", AGREEMENT)
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean isFoldable(long pte) {
                            return PteCodec.isPresent(pte);
                        }
                    }),
            contpte("convert-forgets-dirty", "contpte+mprotect", AGREEMENT)
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long clearBlock(int mm, int first, long pte) {
                            return PteCodec.withFlagsOf(pte, PteCodec.clean(super.clearBlock(mm, first, pte)));
                        }
                    }),
            contpte("convert-forgets-flush", "contpte+zap", "BreakBeforeMake")
                    .from("synthetic: the TLB flush elision of commit 83bbd6be7d17 without its precondition")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void flushBlock(int mm, int first) {}
                    }),
            contpte("convert-forgets-device", "contpte+zap", "BreakBeforeMake")
                    .from("synthetic: the TLB flush elision of commit 83bbd6be7d17 without its precondition")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void flushBlock(int mm, int first) {
                            flushed(mm, first, block(), /* devices= */ false);
                        }
                    }),
            contpte("convert-zeroes-tags", "tiny-large", "NoLostTags")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void syncTags(int mm, int va, long pte) {
                            if (PteCodec.isTagged(pte)) {
                                k.frames.zeroTags(PteCodec.pfn(pte));
                            }
                        }
                    }),
            contpte("set-forgets-unfold", "contpte+zap", "ContpteBlockIsWhole")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void tryUnfold(int mm, int va) {}
                    }),
            contpte("set-keeps-cont", "contpte+mremap", "ContpteBlockIsWhole")
                    .from("synthetic, from the review of v2 of " + Subjects.CONTPTE)
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long stripped(long pte) {
                            return pte;
                        }
                    }),
            contpte("clear-full-keeps-cont", "tiny-contpte-four", "ContpteBlockIsWhole")
                    .from("v1 and v2 of " + Subjects.CONTPTE)
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void unfoldToClear(int mm, int va, int count) {}
                    }),
            contpte("partial-unfolds-first-only", "tiny-contpte-blocks", "ContpteBlockIsWhole")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void unfoldLast(int mm, int va, int count) {}
                    }),
            contpte("partial-by-length", "tiny-contpte-blocks", "ContpteBlockIsWhole")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void unfoldEnds(int mm, int va, int count) {
                            if (count < block()) {
                                super.unfoldEnds(mm, va, count);
                            }
                        }
                    }),
            contpte("wrprotect-loses-dirty", "contpte+fork", AGREEMENT)
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long wrprotected(long word) {
                            return super.wrprotected(PteCodec.softwareOnly(word));
                        }
                    }),
            contpte("wrprotect-keeps-cont", "contpte+fork", "ContpteBlockIsUniform")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void unfoldToProtect(int mm, int va, int count) {}
                    }),
            contpte("set-keeps-rdonly", "contpte+mremap", "DirtyForHardware")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long stripped(long pte) {
                            return super.stripped(PteCodec.isPresent(pte) ? PteCodec.softwareOnly(pte) : pte);
                        }
                    }),
            contpte("flags-forget-flush", "tiny-contpte-four", "NoStaleTranslation")
                    .from("v1 of " + Subjects.CONTPTE)
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void flushFlags(int mm, int va) {}
                    }),
            contpte("contpte-v2-exit-keeps-cont", "contpte+fork", "ContpteBlockIsWhole")
                    .from("v1 and v2 of " + Subjects.CONTPTE)
                    .in(ContpteDesign.V2));
}
