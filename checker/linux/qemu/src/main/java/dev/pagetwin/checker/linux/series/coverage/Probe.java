package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The instructions, numbered as in the {@link LineTable}, of which any one shows that a piece of source has run.
 *
 * @param whyNoInstructions why there are no instructions; {@link Reason#NONE} if there are some, or if the source is
 *     not executable
 */
record Probe(Set<Integer> instructions, Reason whyNoInstructions) {
    /** The source is not executable, so coverage ignores it. */
    static final Probe NOTHING_TO_RUN = of(Set.of());

    static final Probe FILE_NOT_BUILT = withoutInstructions(Reason.of(Reason.Kind.FILE, List.of()));
    static final Probe OPTIMISED_AWAY = withoutInstructions(Reason.of(Reason.Kind.OPTIMISED, List.of()));
    /** The name has other definitions under {@code #if}s, and it is unknown which was compiled. */
    static final Probe AMBIGUOUS_DEFINITION = withoutInstructions(Reason.of(Reason.Kind.AMBIGUOUS, List.of()));

    static Probe of(Set<Integer> instructions) {
        return new Probe(instructions, Reason.NONE);
    }

    static Probe withoutInstructions(Reason whyNoInstructions) {
        return new Probe(Set.of(), whyNoInstructions);
    }

    /** Without any instructions, returns the first probe that gives a reason, or else {@link #NOTHING_TO_RUN}. */
    static Probe union(Stream<Probe> probes) {
        Set<Integer> instructions = new HashSet<>();
        Probe fallback = NOTHING_TO_RUN;
        for (Probe probe : probes.toList()) {
            instructions.addAll(probe.instructions);
            if (fallback.equals(NOTHING_TO_RUN)) {
                fallback = probe;
            }
        }
        return instructions.isEmpty() ? fallback : of(instructions);
    }

    void addInstructionsTo(BitSet code) {
        instructions.forEach(code::set);
    }

    boolean hasInstructions() {
        return !instructions.isEmpty();
    }

    boolean ran(BitSet executed) {
        return instructions.stream().anyMatch(executed::get);
    }
}
