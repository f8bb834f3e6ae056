package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.contpteBug;

import dev.pagetwin.impl.arch.contpte.ContpteBbml3;
import dev.pagetwin.impl.arch.contpte.ContpteTables;
import dev.pagetwin.impl.mm.PteCodec;
import java.util.List;

/**
 * Bugs of contpte that need another CPU, or a CPU of a certain kind.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The strings are the bug's id, the preset (machine and
 * operations) in which a search finds it, and the property that it violates; {@code AGREEMENT} means any difference
 * from the specification. The faulty code follows, mostly as a subclass of one part of the kernel {@code k}. See
 * {@link BugBuilder}.
 */
final class ContpteRaceBugs {
    private ContpteRaceBugs() {}

    static final List<SeededBug> ALL = List.of(
            // ptep_get() misses a dirty bit in another PTE of the block.
            contpteBug("ptep-get-forgets-dirty", "contpte+zap", "NoLostDirtyBit")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long gathered(int mm, int va, long word) {
                            return PteCodec.canonical(
                                    PteCodec.withFlagsOf(word, PteCodec.clean(super.gathered(mm, va, word))));
                        }
                    }),
            // An unfold loses the dirty bit of a racing store.
            contpteBug("convert-not-atomic", "contpte+zap", "NoLostDirtyBit")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long clearBlock(int mm, int first, long pte) {
                            long gathered = gathered(mm, first, pte);
                            super.clearBlock(mm, first, pte);
                            return gathered;
                        }
                    }),
            // fork loses the dirty bit of a racing store.
            contpteBug("wrprotect-not-atomic", "contpte+fork", "NoLostDirtyBit")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        public void wrprotectAll(int mm, int va, int count) {
                            unfoldToProtect(mm, va, count);
                            for (int i = va; i < va + count; i++) {
                                write(mm, i, wrprotected(word(mm, i)));
                            }
                            flushed(mm, va, count);
                        }
                    }),
            // GUP-fast takes the dirty bit of another folio.
            contpteBug("lockless-ignores-pfn", "tiny-contpte-replace", "LocklessReadIsConsistent")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean isOfSameBlock(long neighbour, long expected) {
                            return super.isOfSameBlock(PteCodec.withPfnOf(neighbour, expected), expected);
                        }
                    }),
            // An unfold flushes only the TLB of its own CPU.
            contpteBug("convert-flushes-locally", "contpte+zap", "BreakBeforeMake")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void flushBlock(int mm, int first) {
                            flushedLocally(mm, first, block());
                        }
                    }),
            // An unfold leaves out the flush on a CPU with BBML2.
            contpteBug("convert-trusts-bbml2", "contpte+zap@bbml2", "BreakBeforeMake")
                    .replacingPageTables(k -> new ContpteBbml3(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean allowsTwoSizes() {
                            return cpu().bbmLevel() >= 2;
                        }
                    }));
}
