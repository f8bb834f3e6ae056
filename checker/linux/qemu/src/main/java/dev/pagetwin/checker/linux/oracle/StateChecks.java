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
 * The result of checking the invariants on one run's {@link GuestState}s.
 *
 * @param checkCounts by invariant. Each frame, slot or mapping that it applies to counts once in each state
 */
public record StateChecks(
        Map<String, Long> checkCounts, @Nullable Failure failure) {
    static final StateChecks NONE = new StateChecks(Map.of(), /* failure= */ null);

    /** The invariants and monitors that are checked on a {@link GuestState}, each with the part that it needs. */
    public static final Map<String, Part> PART_BY_INVARIANT = partsByInvariant();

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

    /** Null if the check is not made on a {@link GuestState}. */
    private static @Nullable Part partFor(KernelCheck check) {
        return switch (check.basis()) {
            case PAGES -> Part.PAGES;
            case SWAP_SLOTS -> Part.SWAP_SLOTS;
            case SAVED_TAGS -> Part.SAVED_TAGS;
            case BUILT_KERNEL, ANY_KERNEL, NONE -> null;
        };
    }

    static StateChecks of(SortedMap<Integer, GuestState> stateByCall) {
        Map<String, Long> counts = new HashMap<>();
        for (Map.Entry<Integer, GuestState> state : stateByCall.entrySet()) {
            Failure failure = new InvariantChecker(state.getValue(), state.getKey(), counts).check();
            if (failure != null) {
                return new StateChecks(counts, failure);
            }
        }
        return new StateChecks(counts, /* failure= */ null);
    }

    /** An entry of {@code more} replaces one of the same name. */
    StateChecks plus(Map<String, Long> more) {
        Map<String, Long> counts = new HashMap<>(checkCounts);
        counts.putAll(more);
        return new StateChecks(counts, failure);
    }
}
