package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The instructions that show whether a piece of kernel source has run, such as a changed line. For coverage, the source
 * counts as run if any one of these instructions has run.
 *
 * @param instructions the instructions, numbered as in the {@link LineTable}
 * @param whyNoInstructions why there are no instructions; {@link Reason#NONE} if there are some, or if the source is
 *     not executable
 */
record Probe(Set<Integer> instructions, Reason whyNoInstructions) {
    /** The source is not executable, so coverage ignores it. */
    static final Probe NOTHING_TO_RUN = of(Set.of());
    /** The source's file is not compiled. */
    static final Probe FILE_NOT_BUILT = withoutInstructions(Reason.of(Reason.Kind.FILE, List.of()));
    /** The compiler saw the source, but left no instruction for it. */
    static final Probe OPTIMISED_AWAY = withoutInstructions(Reason.of(Reason.Kind.OPTIMISED, List.of()));
    /** The source defines a name that has other definitions under {@code #if}s. It is unknown which was compiled. */
    static final Probe AMBIGUOUS_DEFINITION = withoutInstructions(Reason.of(Reason.Kind.AMBIGUOUS, List.of()));

    static Probe of(Set<Integer> instructions) {
        return new Probe(instructions, Reason.NONE);
    }

    static Probe withoutInstructions(Reason whyNoInstructions) {
        return new Probe(Set.of(), whyNoInstructions);
    }

    /**
     * Returns a probe with the instructions of all these probes. If they have no instructions, returns the first probe
     * that gives a reason for that, or else {@link #NOTHING_TO_RUN}.
     */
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
