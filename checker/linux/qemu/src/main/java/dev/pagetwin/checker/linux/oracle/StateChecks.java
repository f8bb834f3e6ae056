package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.Layout.Part;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.Monitors;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of checking the specification's invariants on a real kernel during one run. After a call, our QEMU plugin
 * reads some of the kernel's frames, swap slots and mappings into a {@link GuestState}, which an {@link
 * InvariantChecker} checks.
 *
 * <p>An invariant is checked only if the plugin can read the part of the state that it needs, such as the swap slots.
 *
 * @param checkCounts for the name of each invariant, how many times it was checked. Each frame, slot or mapping to
 *     which the invariant applies counts once in each state
 * @param failure the first broken invariant, or null
 */
public record StateChecks(
        Map<String, Long> checkCounts, @Nullable Failure failure) {
    /** The result if no state was read. */
    static final StateChecks NONE = new StateChecks(Map.of(), /* failure= */ null);

    /**
     * The names of the invariants and monitors that are checked on a {@link GuestState}, each with the part that it
     * needs. A monitor is a rule about the hardware events of a step, such as writes to a contpte block.
     */
    public static final Map<String, Part> PART_BY_INVARIANT = partsByInvariant();

    /** Builds {@link #PART_BY_INVARIANT}. Each invariant and monitor declares its needs in {@code onKernels()}. */
    private static Map<String, Part> partsByInvariant() {
        Map<String, KernelCheck> declared = new HashMap<>();
        Invariants.ALL.forEach(invariant -> declared.put(invariant.name(), invariant.onKernels()));
        Monitors.ALL.forEach(monitor -> declared.put(monitor.name(), monitor.onKernels()));
        Map<String, Part> parts = new HashMap<>();
        declared.forEach((name, check) -> {
            Part part = partFor(check);
            if (part != null) {
                parts.put(name, part);
            }
        });
        return Map.copyOf(parts);
    }

    /**
     * The part of the guest's state that a check needs; null if the check is not made on a {@link GuestState}, but by
     * other means or not at all.
     */
    private static @Nullable Part partFor(KernelCheck check) {
        return switch (check.basis()) {
            case PAGES -> Part.PAGES;
            case SWAP_SLOTS -> Part.SWAP_SLOTS;
            case SAVED_TAGS -> Part.SAVED_TAGS;
            case BUILT_KERNEL, ANY_KERNEL, NONE -> null;
        };
    }

    /** Checks the state after each call, up to the first failure. The key of a state is the number of that call. */
    static StateChecks of(SortedMap<Integer, GuestState> stateByCall) {
        // Each InvariantChecker adds to these counts.
        Map<String, Long> counts = new HashMap<>();
        for (Map.Entry<Integer, GuestState> state : stateByCall.entrySet()) {
            Failure failure = new InvariantChecker(state.getValue(), state.getKey(), counts).check();
            if (failure != null) {
                return new StateChecks(counts, failure);
            }
        }
        return new StateChecks(counts, /* failure= */ null);
    }

    /**
     * Returns a copy that also has the counts of other checks. An entry of {@code more} replaces one of the same name.
     */
    StateChecks plus(Map<String, Long> more) {
        Map<String, Long> counts = new HashMap<>(checkCounts);
        counts.putAll(more);
        return new StateChecks(counts, failure);
    }
}
