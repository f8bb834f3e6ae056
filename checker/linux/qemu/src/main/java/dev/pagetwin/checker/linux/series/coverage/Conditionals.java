package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.IfSection;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.series.kbuild.config.Formula;
import dev.pagetwin.checker.linux.series.kbuild.config.Truth;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The arms of a file's {@code #if}s, and whether the line table or the config shows that they were compiled. */
record Conditionals(List<Arm> arms) {

    /**
     * One arm, from the line of its directive to that of the next.
     *
     * @param absence why the arm is left out, if it is
     */
    record Arm(int first, int last, Truth built, Reason absence) {
        boolean contains(int line) {
            return first < line && line < last;
        }
    }

    static Conditionals of(SourceFile file, LineTable table, Set<String> options) {
        List<Arm> arms = new ArrayList<>();
        BitSet code = table.lines(file.path());
        for (IfSection section : IfSection.in(file)) {
            arms.addAll(arms(section, code, options));
        }
        return new Conditionals(arms);
    }

    /**
     * The arms between an {@code #if} and its {@code #endif}. An arm with a line in {@code code} was certainly built.
     */
    private static List<Arm> arms(IfSection section, BitSet code, Set<String> options) {
        List<Arm> arms = new ArrayList<>();
        Truth taken = Truth.NO;
        List<Formula> earlierArmsFail = new ArrayList<>();
        for (IfSection.Arm arm : section.arms()) {
            Truth condition = Formula.parse(arm.condition(), true).evaluate(options);
            Truth built =
                    code.get(arm.first(), arm.last()).isEmpty() ? taken.not().and(condition) : Truth.YES;
            List<Formula> guard = new ArrayList<>(earlierArmsFail);
            guard.add(Formula.parse(arm.condition(), true));
            Reason absence = whyLeftOut(new Formula.All(guard), options, taken == Truth.YES);
            arms.add(new Arm(arm.first(), arm.last(), built, absence));
            earlierArmsFail.add(Formula.parse(arm.condition(), false));
            // A header is compiled both as C and as assembly.
            boolean testsLanguage = arm.condition().stream().anyMatch(word -> word.startsWith("__ASSEMBL"));
            taken = testsLanguage ? Truth.UNKNOWN : taken.or(built);
        }
        return arms;
    }

    /**
     * Why an arm with this guard is left out. An arm that more options would build is never an inactive {@code #else}.
     *
     * @param fallback whether an earlier arm is built in its place
     */
    private static Reason whyLeftOut(Formula guard, Set<String> options, boolean fallback) {
        Optional<Set<String>> lacking = guard.lacks(options::contains);
        if (lacking.isPresent() && !lacking.get().isEmpty()) {
            return Reason.of(Reason.Kind.OPTION, lacking.get());
        }
        return Reason.of(fallback || lacking.isEmpty() ? Reason.Kind.ELSE : Reason.Kind.IFDEF, List.of());
    }

    /** Whether the place just before this line was left out. */
    boolean excludes(int line) {
        return excluding(line).isPresent();
    }

    /** Why the place just before this line was left out: the outermost arm decides. */
    Probe absence(int line) {
        return excluding(line).map(arm -> Probe.absent(arm.absence)).orElse(Probe.NO_CODE);
    }

    private Optional<Arm> excluding(int line) {
        return arms.stream()
                .filter(arm -> arm.built == Truth.NO && arm.first < line && line <= arm.last)
                .min(Comparator.comparingInt(Arm::first));
    }

    /** Whether a line is sure to be compiled if the witness is. */
    boolean builtWith(int line, int witness) {
        return arms.stream().allMatch(arm -> arm.built == Truth.YES || !arm.contains(line) || arm.contains(witness));
    }
}
