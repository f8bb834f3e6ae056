package dev.pagetwin.checker.linux.coverage;

import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The instructions of which one must run for a piece of source to count as run.
 *
 * @param missing if there are none, why the code is not in the kernel; empty if it is not executable
 */
record Probe(Set<Integer> instructions, String missing) {
    static final Probe NO_CODE = new Probe(Set.of(), "");
    static final Probe FILE = new Probe(Set.of(), "file");
    static final Probe IFDEF = new Probe(Set.of(), "#ifdef");
    static final Probe ELSE = new Probe(Set.of(), "inactive #else");
    static final Probe ARCHITECTURE = new Probe(Set.of(), "other architecture");
    static final Probe OPTIMISED = new Probe(Set.of(), "optimised away or merged");
    static final Probe AMBIGUOUS = new Probe(Set.of(), "cannot evaluate its #if");

    /** The same reason, with the config options that would have built the code. */
    Probe without(List<String> options) {
        return options.isEmpty() ? this : new Probe(instructions, missing + " without " + String.join(", ", options));
    }

    static Probe any(Stream<Probe> probes) {
        Set<Integer> instructions = new HashSet<>();
        String missing = "";
        for (Probe probe : probes.toList()) {
            instructions.addAll(probe.instructions);
            missing = missing.isEmpty() ? probe.missing : missing;
        }
        return new Probe(instructions, instructions.isEmpty() ? missing : "");
    }

    boolean built() {
        return !instructions.isEmpty();
    }

    boolean ran(BitSet ran) {
        return instructions.stream().anyMatch(ran::get);
    }
}
