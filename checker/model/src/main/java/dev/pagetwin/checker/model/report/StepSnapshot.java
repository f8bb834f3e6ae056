package dev.pagetwin.checker.model.report;

import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The states after one step of a {@link RecordedRun}, where 0 is boot.
 *
 * @param spec after the failing step, the specification starts each step from the design's state
 * @param impl the design's state as it is compared, which hides tolerated differences; null if reading it has thrown
 * @param actual null if reading it has thrown
 * @param withStores the design's state, with the record of what the programs have stored
 * @param rawPtes the bits of each non-empty PTE, by process and virtual page, such as "A v0"
 */
public record StepSnapshot(
        int step,
        Side spec,
        @Nullable Side impl,
        @Nullable Actual actual,
        Machine withStores,
        Map<String, Long> rawPtes,
        List<HardwareEvent> events) {

    public record Side(Machine machine, Accounting accounting) {}

    /**
     * The design's state with nothing hidden.
     *
     * @param savedTags the tags that a swap-in of each slot would restore, as text
     * @param slotData the data on the swap device, for the slots in use
     * @param holdings what only the design has, such as a descriptor, by name
     */
    public record Actual(
            Machine machine,
            Map<SlotId, String> savedTags,
            Map<SlotId, Integer> slotData,
            Map<String, String> holdings) {}

    Side implOrSpec() {
        return impl == null ? spec : impl;
    }

    /** Also in an invalid PTE, where it is a bug. */
    boolean hasPteCont(MmId mm, Va va) {
        long pte = rawPtes.getOrDefault(mm + " " + va, PteCodec.NONE);
        return PteCodec.withoutCont(pte) != pte;
    }
}
