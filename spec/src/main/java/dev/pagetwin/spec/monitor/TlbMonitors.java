package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.HardwareEvent.BlockAfterStep;
import dev.pagetwin.spec.monitor.HardwareEvent.Flushed;
import dev.pagetwin.spec.monitor.HardwareEvent.PteWritten;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** TLBs never hold a wrong translation, and every contpte block is well formed. */
final class TlbMonitors {
    /** Otherwise a TLB holds two translations of one address, and may use either or raise a conflict abort. */
    static final Monitor BREAK_BEFORE_MAKE = Monitor.named("BreakBeforeMake")
            .says("A PTE is cleared and flushed before its page or mapping size changes.")
            .harm("an access to {0} may reach the old or the new page, or abort")
            .checkedBy((before, events, checks) -> {
                List<Tlb> tlbs = Tlb.each(before.bounds());
                for (HardwareEvent event : events) {
                    if (event instanceof PteWritten written) {
                        boolean compatible = true;
                        for (Tlb tlb : tlbs) {
                            compatible &= tlb.write(written);
                        }
                        if (written.now() != null) {
                            checks.expect(compatible, written.va());
                        }
                    } else if (event instanceof Flushed flushed) {
                        tlbs.forEach(tlb -> tlb.flush(flushed));
                    }
                }
            });

    /** A flush that is deferred to the caller counts as part of the step. */
    static final Monitor NO_STALE_TRANSLATION = Monitor.named("NoStaleTranslation")
            .says("After a step, every translation that a TLB may hold matches the PTE.")
            .harm("an access to {0} uses a stale TLB entry")
            .checkedBy((before, events, checks) -> {
                List<Tlb> tlbs = Tlb.each(before.bounds());
                for (HardwareEvent event : events) {
                    if (event instanceof PteWritten written) {
                        tlbs.forEach(tlb -> tlb.write(written));
                    } else if (event instanceof Flushed flushed) {
                        tlbs.forEach(tlb -> tlb.flush(flushed));
                    }
                }
                Map<Tlb.Place, Boolean> fresh = new LinkedHashMap<>();
                tlbs.forEach(tlb -> tlb.judge((place, one) -> fresh.merge(place, one, Boolean::logicalAnd)));
                fresh.forEach((place, all) -> checks.expect(all, place.va()));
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
