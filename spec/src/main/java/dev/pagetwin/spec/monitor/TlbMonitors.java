package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.HardwareEvent.BlockAfterStep;
import dev.pagetwin.spec.monitor.HardwareEvent.PteWritten;
import dev.pagetwin.spec.monitor.MmuEvent.Entry;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/** TLBs never hold a wrong translation, and every contpte block is well formed. */
final class TlbMonitors {
    static final Monitor BREAK_BEFORE_MAKE = Monitor.named(MmuRule.BREAK_BEFORE_MAKE.title())
            .says(MmuRule.BREAK_BEFORE_MAKE.sentence())
            .harm("an access to {0} may reach the old or the new page, or abort")
            .checkedBy((before, events, checks) -> {
                int block = before.bounds().contPtes();
                List<Breach> breaches = ModelTlbs.breaches(MmuRule.BREAK_BEFORE_MAKE, events, block);
                for (HardwareEvent event : events) {
                    if (event instanceof PteWritten written && written.now() != null) {
                        checks.expect(
                                breaches.stream()
                                        .noneMatch(
                                                one -> Objects.equals(ModelTlbs.stored(written, block), one.other())),
                                written.va());
                    }
                }
            });

    /** A flush that is deferred to the caller counts as part of the step. */
    static final Monitor NO_STALE_TRANSLATION = Monitor.named(MmuRule.NO_STALE_TRANSLATION.title())
            .says(MmuRule.NO_STALE_TRANSLATION.sentence())
            .harm("an access to {0} uses a stale TLB entry")
            .checkedBy((before, events, checks) -> {
                int block = before.bounds().contPtes();
                List<Breach> breaches = ModelTlbs.breaches(MmuRule.NO_STALE_TRANSLATION, events, block);
                Set<Entry> checked = new HashSet<>();
                for (HardwareEvent event : events) {
                    if (event instanceof PteWritten written) {
                        Entry entry = ModelTlbs.stored(written, block).entry();
                        if (checked.add(entry)) {
                            checks.expect(
                                    breaches.stream()
                                            .noneMatch(
                                                    one -> one.store().entry().equals(entry)),
                                    written.va());
                        }
                    }
                }
            });

    /**
     * The hardware may use any of them for any page of the block, so a missing or different PTE makes accesses
     * unpredictable.
     */
    static final Monitor CONTPTE_BLOCK_IS_WHOLE = Monitor.named("ContpteBlockIsWhole")
            .says("If one PTE of a block has PTE_CONT, all do.")
            .harm("an access to the contpte block at {0} may reach an unmapped page")
            .checkedBy(everyContpteBlock(
                    block -> block.entries().stream().allMatch(one -> one != null && one.contiguous())));

    /** The hardware reads one PFN and derives the others from the address. */
    static final Monitor CONTPTE_BLOCK_IS_ALIGNED = Monitor.named("ContpteBlockIsAligned")
            .says("A contpte block maps consecutive, naturally aligned frames.")
            .harm("an access to the contpte block at {0} may reach the wrong page")
            .checkedBy(everyContpteBlock(TlbMonitors::aligned));

    /** Dirty bits may differ: hardware sets any one of them for the whole folio. */
    static final Monitor CONTPTE_BLOCK_IS_UNIFORM = Monitor.named("ContpteBlockIsUniform")
            .says("The PTEs of a contpte block have the same permissions and memory type.")
            .harm("an access to the contpte block at {0} may get the wrong permissions")
            .checkedBy(everyContpteBlock(TlbMonitors::isUniform));

    /** Its access and dirty flags are only meaningful per folio. */
    static final Monitor CONTPTE_BLOCK_IS_ONE_FOLIO = Monitor.named("ContpteBlockIsOneFolio")
            .says("A contpte block maps pages of one folio.")
            .checkedBy(everyContpteBlock(block -> block.folios().size() == 1));

    private TlbMonitors() {}

    /** The rule that each contpte block which a step wrote has this property afterwards. */
    private static Monitor.Rule everyContpteBlock(Predicate<BlockAfterStep> property) {
        return (before, events, checks) -> {
            for (HardwareEvent event : events) {
                if (event instanceof BlockAfterStep block && block.contiguous()) {
                    checks.expect(property.test(block), block.first());
                }
            }
        };
    }

    private static boolean aligned(BlockAfterStep block) {
        int size = block.entries().size();
        int start = -1;
        for (int i = 0; i < size; i++) {
            HardwareEvent.Translation one = block.entries().get(i);
            if (one != null) {
                int from = one.page().index() - i;
                if (from % size != 0 || (start >= 0 && from != start)) {
                    return false;
                }
                start = from;
            }
        }
        return true;
    }

    private static boolean isUniform(BlockAfterStep block) {
        return block.valid().stream()
                        .map(one -> List.of(one.writable(), one.tagged()))
                        .distinct()
                        .count()
                == 1;
    }
}
