package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.monitor.HardwareEvent.Flushed;
import dev.pagetwin.spec.monitor.HardwareEvent.PteWritten;
import dev.pagetwin.spec.monitor.HardwareEvent.Translation;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The translations that one walker may have cached: every value of a PTE since its last flush. At the start of a step
 * these match the page tables ({@code NoStaleTranslation}), so only written PTEs are tracked.
 *
 * <p>A flag update by another walker leaves a device with a stricter translation, which only costs a fault.
 */
final class Tlb {
    private final Agent agent;
    private final int block;
    private final Map<Place, Set<Translation>> cached = new LinkedHashMap<>();
    private final Map<Place, Translation> current = new LinkedHashMap<>();

    /** @param block PTEs per contpte block */
    Tlb(Agent agent, int block) {
        this.agent = agent;
        this.block = block;
    }

    /** A virtual page of an address space. */
    record Place(MmId mm, Va va) {}

    /** One for each agent. */
    static List<Tlb> each(Bounds bounds) {
        return List.of(new Tlb(Agent.CPU, bounds.contPtes()), new Tlb(Agent.DEVICE, bounds.contPtes()));
    }

    /** Records a PTE write; returns whether the new translation can coexist with all cached ones. */
    boolean write(PteWritten event) {
        Place place = new Place(event.mm(), event.va());
        Set<Translation> held = cached.computeIfAbsent(place, p -> new HashSet<>());
        if (event.was() != null && !current.containsKey(place) && held.isEmpty()) {
            held.add(event.was());
        }
        @Nullable Translation now = event.now();
        if (now == null) {
            current.remove(place);
            return true;
        }
        current.put(place, now);
        boolean compatible = held.stream().allMatch(now::compatibleWith);
        held.add(now);
        return compatible;
    }

    /** Drops the translations in the range; a contiguous translation is dropped for its whole block. */
    void flush(Flushed event) {
        if (!event.agents().contains(agent)) {
            return;
        }
        cached.forEach((place, held) -> {
            held.removeIf(translation -> place.mm().equals(event.mm()) && covers(event, place, translation));
            Translation now = current.get(place);
            if (now != null) {
                held.add(now);
            }
        });
    }

    private boolean covers(Flushed event, Place place, Translation translation) {
        int size = translation.contiguous() ? block : 1;
        int from = place.va().index() / size * size;
        return from <= event.last().index() && from + size > event.first().index();
    }

    /** Reports for each written PTE whether all cached translations match it. */
    void judge(BiConsumer<Place, Boolean> each) {
        cached.forEach((place, held) -> {
            Translation now = current.get(place);
            each.accept(place, now == null ? held.isEmpty() : held.equals(Set.of(now)));
        });
    }
}
