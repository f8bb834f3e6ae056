package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.IfSection;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import dev.pagetwin.checker.linux.series.kbuild.config.Formula;
import dev.pagetwin.checker.linux.series.kbuild.config.Truth;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Tells which parts of a file the preprocessor left out. An <em>arm</em> is the text between two directives of an
 * {@code #if} ... {@code #elif} ... {@code #else} ... {@code #endif}. An arm was built if the line table has code in
 * it. Otherwise its condition is evaluated against the config, which may give {@link Truth#UNKNOWN}.
 */
record Conditionals(List<Arm> arms) {

    /**
     * One arm, from the line of its own directive to the line of the next directive.
     *
     * @param whyLeftOut why the arm is left out, if it is
     */
    record Arm(int first, int last, Truth isBuilt, Reason whyLeftOut) {
        boolean contains(int line) {
            return first < line && line < last;
        }
    }

    static Conditionals of(SourceFile file, LineTable table, Set<String> options) {
        List<Arm> arms = new ArrayList<>();
        BitSet linesWithCode = table.linesWithCode(file.path());
        for (IfSection section : IfSection.in(file)) {
            arms.addAll(arms(section, linesWithCode, options));
        }
        return new Conditionals(arms);
    }

    /**
     * The arms between an {@code #if} and its {@code #endif}. An arm with code was certainly built.
     */
    private static List<Arm> arms(IfSection section, BitSet linesWithCode, Set<String> options) {
        List<Arm> arms = new ArrayList<>();
        // Whether an earlier arm of this section was built.
        Truth earlierArmBuilt = Truth.NO;
        List<Formula> negatedEarlierConditions = new ArrayList<>();
        for (IfSection.Arm arm : section.arms()) {
            Formula conditionHolds = Formula.parse(arm.condition(), /* expectedValue= */ true);
            Truth condition = conditionHolds.evaluate(options);
            boolean hasCode = !linesWithCode.get(arm.first(), arm.last()).isEmpty();
            Truth built = hasCode ? Truth.YES : earlierArmBuilt.not().and(condition);
            List<Formula> guard = new ArrayList<>(negatedEarlierConditions);
            guard.add(conditionHolds);
            Reason whyLeftOut = whyLeftOut(new Formula.All(guard), options, earlierArmBuilt == Truth.YES);
            arms.add(new Arm(arm.first(), arm.last(), built, whyLeftOut));
            negatedEarlierConditions.add(Formula.parse(arm.condition(), /* expectedValue= */ false));
            // A header is compiled both as C and as assembly, so after a test of __ASSEMBLY__ later arms may be built
            // too.
            boolean testsLanguage = arm.condition().stream().anyMatch(word -> word.startsWith("__ASSEMBL"));
            earlierArmBuilt = testsLanguage ? Truth.UNKNOWN : earlierArmBuilt.or(built);
        }
        return arms;
    }

    /**
     * Returns the reason to report if an arm is left out. If more config options would build it, the reason names them.
     *
     * @param guard the formula that the arm's condition holds, and the conditions of all earlier arms do not
     * @param isEarlierArmBuilt whether an earlier arm is built in its place
     */
    private static Reason whyLeftOut(Formula guard, Set<String> options, boolean isEarlierArmBuilt) {
        Optional<Set<String>> missingOptions = guard.missingOptions(options::contains);
        if (missingOptions.isPresent() && !missingOptions.get().isEmpty()) {
            return Reason.of(Reason.Kind.OPTION, missingOptions.get());
        }
        // An empty optional means that enabling more options cannot build the arm. An example is the #else of an #ifdef
        // whose option is enabled.
        boolean isInactiveElse = isEarlierArmBuilt || missingOptions.isEmpty();
        return Reason.of(isInactiveElse ? Reason.Kind.ELSE : Reason.Kind.IFDEF, List.of());
    }

    /** Whether the place just before this line was left out. */
    boolean isLeftOut(int line) {
        return outermostExcludingArm(line).isPresent();
    }

    /**
     * Explains why the place just before this line was left out. The result is a {@link Probe} with no instructions,
     * which only carries the reason. If nested arms are left out, the outermost arm gives the reason.
     */
    Probe probeOfLeftOutLine(int line) {
        return outermostExcludingArm(line)
                .map(arm -> Probe.withoutInstructions(arm.whyLeftOut))
                .orElse(Probe.NOTHING_TO_RUN);
    }

    private Optional<Arm> outermostExcludingArm(int line) {
        return arms.stream()
                .filter(arm -> arm.isBuilt == Truth.NO && arm.first < line && line <= arm.last)
                .min(Comparator.comparingInt(Arm::first));
    }

    /**
     * Whether {@code line} is certainly compiled, given that the line {@code witness} is compiled. That holds if each
     * arm around {@code line} is known to be built, or contains {@code witness} too.
     */
    boolean isCompiledWhenever(int line, int witness) {
        return arms.stream().allMatch(arm -> arm.isBuilt == Truth.YES || !arm.contains(line) || arm.contains(witness));
    }
}
