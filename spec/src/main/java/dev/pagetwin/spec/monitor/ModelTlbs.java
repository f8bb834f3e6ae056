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
 * Applies the {@link MmuRule}s to a step of the model. The rules are written for the events of a real kernel
 * ({@link MmuEvent}), so this class translates the model's simpler {@link HardwareEvent}s: the step runs in one thread
 * on one CPU, each PTE is written atomically, each flush is a complete {@code DSB}, {@code TLBI}, {@code DSB}, and the
 * step ends with a return to user space.
 */
final class ModelTlbs {
    private static final int THE_CPU = 0;
    private static final long THE_THREAD = 0;
    private static final int FIRST_ASID = 0;
    private static final Barrier DSB = new Barrier(/* full= */ true, /* local= */ false, THE_CPU);

    private ModelTlbs() {}

    /**
     * Returns the step's violations of a rule. An {@link Agent} is a CPU or device with a TLB of its own. If some flush
     * does not reach all agents, the step is checked once for each agent, with only the flushes that reach that agent.
     */
    static List<Breach> breaches(MmuRule rule, List<HardwareEvent> step, Bounds bounds) {
        if (flushesAtOnce(step)) {
            return List.of();
        }
        List<Breach> breaches = new ArrayList<>();
        boolean agentsDiffer = step.stream()
                .anyMatch(event ->
                        event instanceof Flushed flush && flush.agents().size() < Agent.values().length);
        for (Agent agent : agentsDiffer ? List.of(Agent.values()) : List.of(Agent.CPU)) {
            List<MmuEvent> events = seenBy(agent, step, bounds.contPtes());
            if (!events.isEmpty()) {
                events.add(new Returned(FIRST_ASID, THE_THREAD));
                // Another CPU may keep a stale entry that allows less than the new PTE. That costs only a spurious
                // fault.
                Set<Exemption> granted = agent == Agent.OTHER_CPU ? Set.of(Exemption.SPURIOUS_FAULT) : Set.of();
                breaches.addAll(MmuChecks.of(events, bounds.profile().cpu().bbmLevel(), granted)
                        .breaches());
            }
        }
        breaches.removeIf(breach -> breach.rule() != rule);
        return breaches;
    }

    /**
     * Whether each valid entry that the step changes is only cleared, and is flushed by the very next event. This
     * common case cannot break a rule, so it needs no simulation.
     */
    private static boolean flushesAtOnce(List<HardwareEvent> step) {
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

    /** Translates the step's PTE writes to {@link MmuEvent}s, and also each flush that reaches the agent. */
    private static List<MmuEvent> seenBy(Agent agent, List<HardwareEvent> step, int contPtes) {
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

    /** Translates a PTE write of the model to the store that a real kernel would make. */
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

    /** Translates a PTE of the model to an arm64 descriptor. Null, an invalid PTE, stays null. */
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
