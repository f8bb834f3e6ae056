package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.contpte;

import dev.pagetwin.impl.arch.contpte.ContpteBbml3;
import dev.pagetwin.impl.arch.contpte.ContpteTables;
import dev.pagetwin.impl.mm.PteCodec;
import java.util.List;

/** Bugs of contpte that need another CPU, or a CPU of a certain kind. */
final class ContpteRaceBugs {
    private ContpteRaceBugs() {}

    static final List<SeededBug> ALL = List.of(
            contpte("ptep-get-forgets-dirty", "contpte+zap", "NoLostDirtyBit")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long gathered(int mm, int va, long word) {
                            return PteCodec.canonical(
                                    PteCodec.withFlagsOf(word, PteCodec.clean(super.gathered(mm, va, word))));
                        }
                    }),
            contpte("convert-not-atomic", "contpte+zap", "NoLostDirtyBit")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long clearBlock(int mm, int first, long pte) {
                            long gathered = gathered(mm, first, pte);
                            super.clearBlock(mm, first, pte);
                            return gathered;
                        }
                    }),
            contpte("wrprotect-not-atomic", "contpte+fork", "NoLostDirtyBit")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        public void wrprotectAll(int mm, int va, int count) {
                            unfoldToProtect(mm, va, count);
                            for (int i = va; i < va + count; i++) {
                                write(mm, i, wrprotected(word(mm, i)));
                            }
                            flushed(mm, va, count);
                        }
                    }),
            contpte("lockless-ignores-pfn", "tiny-contpte-replace", "LocklessReadIsConsistent")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean isOfSameBlock(long neighbour, long expected) {
                            return super.isOfSameBlock(PteCodec.withPfnOf(neighbour, expected), expected);
                        }
                    }),
            contpte("convert-flushes-locally", "contpte+zap", "BreakBeforeMake")
                    .inTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void flushBlock(int mm, int first) {
                            flushedLocally(mm, first, block());
                        }
                    }),
            contpte("convert-trusts-bbml2", "contpte+zap@bbml2", "BreakBeforeMake")
                    .inTables(k -> new ContpteBbml3(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean allowsTwoSizes() {
                            return cpu().bbmLevel() >= 2;
                        }
                    }));
}
