package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.monitor.HardwareEvent.Flushed;
import dev.pagetwin.spec.monitor.HardwareEvent.PteWritten;
import dev.pagetwin.spec.monitor.HardwareEvent.Translation;
import dev.pagetwin.spec.monitor.MmuEvent.Barrier;
import dev.pagetwin.spec.monitor.MmuEvent.Entry;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import dev.pagetwin.spec.monitor.MmuEvent.Returned;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks a step of the model against Arm's rules for changing a page table ({@link MmuRule}). The rules are written for
 * the events of a real kernel ({@link MmuEvent}). The model records simpler events ({@link HardwareEvent}), so this
 * class translates them, as follows:
 *
 * <ul>
 *   <li>The step runs in one thread on one CPU, and ends with a return to user space.
 *   <li>Each PTE is written atomically.
 *   <li>Each flush is the complete sequence {@code DSB}, {@code TLBI}, {@code DSB}.
 * </ul>
 */
final class ModelTlbs {
    private static final int THE_CPU = 0;
    private static final long THE_THREAD = 0;
    private static final int FIRST_ASID = 0;
    private static final Barrier DSB = new Barrier(/* full= */ true, /* local= */ false, THE_CPU);

    private ModelTlbs() {}

    /**
     * Returns the step's violations of a rule. If some flush does not reach all {@link Agent}s, the step is checked
     * once for each, with only the flushes that reach it.
     */
    static List<Breach> breaches(MmuRule rule, List<HardwareEvent> step, Bounds bounds) {
        if (onlyClearsAndFlushesAtOnce(step)) {
            return List.of();
        }
        List<Breach> breaches = new ArrayList<>();
        boolean hasPartialFlush = step.stream()
                .anyMatch(event ->
                        event instanceof Flushed flush && flush.agents().size() < Agent.values().length);
        List<Agent> agentsToCheck = hasPartialFlush ? List.of(Agent.values()) : List.of(Agent.CPU);
        for (Agent agent : agentsToCheck) {
            List<MmuEvent> events = eventsSeenBy(agent, step, bounds.contPtes());
            if (!events.isEmpty()) {
                // The return is the deadline for all flushes of this thread, in whatever address space.
                events.add(new Returned(FIRST_ASID, THE_THREAD));
                // Another CPU is allowed to keep a stale entry that permits less than the new PTE, since that costs
                // only a spurious fault.
                Set<Exemption> granted = agent == Agent.OTHER_CPU ? Set.of(Exemption.SPURIOUS_FAULT) : Set.of();
                breaches.addAll(MmuChecks.of(events, bounds.profile().cpu().bbmLevel(), granted)
                        .breaches());
            }
        }
        breaches.removeIf(breach -> breach.rule() != rule);
        return breaches;
    }

    /**
     * Whether the step does nothing to valid entries but clear them, and flushes each for all agents in the very next
     * event. This common case cannot break a rule, so it needs no further check.
     */
    private static boolean onlyClearsAndFlushesAtOnce(List<HardwareEvent> step) {
        for (int i = 0; i < step.size(); i++) {
            if (step.get(i) instanceof PteWritten written && written.was() != null) {
                boolean flushed = i + 1 < step.size()
                        && step.get(i + 1) instanceof Flushed flush
                        && flush.agents().size() == Agent.values().length
                        && flush.overlaps(written.mm(), written.va().index(), written.pages());
                if (written.now() != null || !flushed) {
                    return false;
                }
            }
        }
        return true;
    }

    private static List<MmuEvent> eventsSeenBy(Agent agent, List<HardwareEvent> step, int contPtes) {
        List<MmuEvent> events = new ArrayList<>();
        for (HardwareEvent event : step) {
            if (event instanceof PteWritten written) {
                events.add(stored(written, contPtes));
            } else if (event instanceof Flushed flush && flush.agents().contains(agent)) {
                long end = flush.last().index() + 1;
                events.add(DSB);
                events.add(new Invalidated(
                        flush.mm().index(),
                        flush.first().index(),
                        end,
                        /* hint= */ Invalidated.ANY,
                        /* lastLevel= */ true,
                        /* local= */ false,
                        THE_CPU));
                events.add(DSB);
            }
        }
        return events;
    }

    static Stored stored(PteWritten written, int contPtes) {
        Entry entry = new Entry(written.mm().index(), written.va().index(), written.pages(), contPtes);
        return new Stored(
                entry,
                descriptor(written.was()),
                descriptor(written.now()),
                /* atomic= */ true,
                /* cpus= */ 1 << THE_CPU,
                THE_THREAD);
    }

    static @Nullable Descriptor descriptor(@Nullable Translation pte) {
        return pte == null
                ? null
                : new Descriptor(
                        pte.page().index(),
                        /* table= */ false,
                        pte.contiguous(),
                        pte.tagged(),
                        /* user= */ true,
                        /* executable= */ false,
                        pte.writable(),
                        /* dirty= */ pte.writes(),
                        /* softwareDirty= */ pte.dirty(),
                        /* young= */ true,
                        /* special= */ false,
                        /* attributes= */ 0);
    }
}
