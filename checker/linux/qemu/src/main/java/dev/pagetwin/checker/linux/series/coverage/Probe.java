package dev.pagetwin.checker.linux.series.coverage;

import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The instructions of which one must run for a piece of source to count as run.
 *
 * @param missing if there are none, why the code is not in the kernel; NONE if it is not executable
 */
record Probe(Set<Integer> instructions, Reason missing) {
    static final Probe NO_CODE = of(Set.of());
    static final Probe FILE = absent(Reason.of(Reason.Kind.FILE, List.of()));
    static final Probe OPTIMISED = absent(Reason.of(Reason.Kind.OPTIMISED, List.of()));
    static final Probe AMBIGUOUS = absent(Reason.of(Reason.Kind.AMBIGUOUS, List.of()));

    static Probe of(Set<Integer> instructions) {
        return new Probe(instructions, Reason.NONE);
    }

    static Probe absent(Reason missing) {
        return new Probe(Set.of(), missing);
    }

    /** The union of probes. If none has an instruction, the first that is executable says why. */
    static Probe any(Stream<Probe> probes) {
        Set<Integer> instructions = new HashSet<>();
        Probe first = NO_CODE;
        for (Probe probe : probes.toList()) {
            instructions.addAll(probe.instructions);
            if (first.equals(NO_CODE)) {
                first = probe;
            }
        }
        return instructions.isEmpty() ? first : of(instructions);
    }

    void addTo(BitSet code) {
        instructions.forEach(code::set);
    }

    boolean built() {
        return !instructions.isEmpty();
    }

    boolean ran(BitSet executed) {
        return instructions.stream().anyMatch(executed::get);
    }
}
