package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.IfSection;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Tells which arms of a file's {@code #if}s the preprocessor left out. An arm with instructions was built. Otherwise
 * its condition is evaluated against the config, which may give {@link Truth#UNKNOWN}.
 */
record Conditionals(List<Arm> arms) {

    /**
     * From the line of its own directive to that of the next. {@code whyLeftOut} applies only if {@code isBuilt} is
     * {@code NO}.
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

    private static List<Arm> arms(IfSection section, BitSet linesWithCode, Set<String> options) {
        List<Arm> arms = new ArrayList<>();
        Truth earlierArmBuilt = Truth.NO;
        List<Formula> negatedEarlierConditions = new ArrayList<>();
        for (IfSection.Arm arm : section.arms()) {
            Formula condition = Formula.parse(arm.condition(), /* asWritten= */ true);
            Truth conditionHolds = condition.evaluate(options);
            boolean hasCode = !linesWithCode.get(arm.first(), arm.last()).isEmpty();
            Truth built = hasCode ? Truth.YES : earlierArmBuilt.not().and(conditionHolds);

            // For the second arm of "#if A ... #elif B", the requirements are !A and B.
            List<Formula> requirements = new ArrayList<>(negatedEarlierConditions);
            requirements.add(condition);
            Reason whyLeftOut = whyLeftOut(new Formula.All(requirements), options, earlierArmBuilt == Truth.YES);
            arms.add(new Arm(arm.first(), arm.last(), built, whyLeftOut));

            Formula negatedCondition = Formula.parse(arm.condition(), /* asWritten= */ false);
            negatedEarlierConditions.add(negatedCondition);
            // A header may be compiled both as C and as assembly. So if this arm tests __ASSEMBLY__, a later arm may be
            // built as well as this one.
            boolean testsLanguage = arm.condition().stream().anyMatch(word -> word.startsWith("__ASSEMBL"));
            earlierArmBuilt = testsLanguage ? Truth.UNKNOWN : earlierArmBuilt.or(built);
        }
        return arms;
    }

    private static Reason whyLeftOut(Formula requirement, Set<String> options, boolean isEarlierArmBuilt) {
        Optional<Set<String>> missingOptions = requirement.missingOptions(options::contains);
        if (missingOptions.isPresent() && !missingOptions.get().isEmpty()) {
            return Reason.of(Reason.Kind.OPTION, missingOptions.get());
        }
        // An example is the #else of an #ifdef whose option is enabled.
        boolean moreOptionsCannotHelp = missingOptions.isEmpty();
        boolean isInactiveElse = isEarlierArmBuilt || moreOptionsCannotHelp;
        return Reason.of(isInactiveElse ? Reason.Kind.ELSE : Reason.Kind.IFDEF, List.of());
    }

    /**
     * The directive that ends an arm counts as part of it, because callers also ask about code deleted just before the
     * line.
     */
    boolean isLeftOut(int line) {
        return outermostExcludingArm(line).isPresent();
    }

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

    boolean isCompiledWhenever(int line, int compiledLine) {
        return arms.stream()
                .filter(arm -> arm.contains(line))
                .allMatch(arm -> arm.isBuilt == Truth.YES || arm.contains(compiledLine));
    }
}
