package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import dev.pagetwin.checker.linux.series.coverage.knob.Knob;
import dev.pagetwin.checker.linux.series.coverage.source.ExecutedSource;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Groups the lines that never ran into {@link Gap}s, by function and by the last condition that ran on the way to them.
 */
final class GapFinder {
    private static final Comparator<Gap> MOST_USEFUL_FIRST =
            Comparator.comparing(GapFinder::knobRelation).thenComparingInt(gap -> gap.wholeFunction() ? 0 : 1);

    private record GapKey(
            String path, String function, @Nullable Condition condition) {}

    private enum KnobRelation {
        CONDITION_TESTS_KNOB,
        /** The lines are in the function that runs when the knob is set. */
        IN_WRITE_HANDLER,
        UNGUARDED
    }

    private final PatchedTree tree;
    private final LineTable table;
    private final ExecutedSource executedSource;
    private final LastConditions conditions;
    private final List<Knob> unsetKnobs;

    GapFinder(PatchedTree tree, LineTable table, BitSet executed, List<Knob> unsetKnobs) {
        this.tree = tree;
        this.table = table;
        this.executedSource = new ExecutedSource(table, executed);
        this.conditions = new LastConditions(tree, executedSource);
        this.unsetKnobs = unsetKnobs;
    }

    private static KnobRelation knobRelation(Gap gap) {
        if (!gap.isBehindKnob()) {
            return KnobRelation.UNGUARDED;
        }
        return gap.condition() != null ? KnobRelation.CONDITION_TESTS_KNOB : KnobRelation.IN_WRITE_HANDLER;
    }

    /**
     * A later operand, as in {@code knob && f()}, and a folded line share their instructions with other code. So they
     * can seem to have run although an unset knob guards them.
     */
    boolean onlySeemsToHaveRun(ChangedLine line) {
        if (line.ran()) {
            return shortCircuitByKnob(line).isPresent();
        }
        return line.status() == Status.FOLDED
                && !guardingKnobs(line, lastCondition(line)).isEmpty();
    }

    List<Gap> gaps(List<HunkCoverage> hunks) {
        Map<GapKey, List<ChangedLine>> groups = new LinkedHashMap<>();
        for (HunkCoverage hunk : hunks) {
            for (ChangedLine line : hunk.lines()) {
                if (line.status() == Status.NEVER_RAN) {
                    GapKey key = new GapKey(line.path(), line.function(), lastCondition(line));
                    groups.computeIfAbsent(key, _ -> new ArrayList<>()).add(line);
                }
            }
        }
        List<Gap> gaps = new ArrayList<>();
        groups.forEach((key, lines) -> {
            ChangedLine first = lines.get(0);
            gaps.add(new Gap(lines, functionNeverRan(first), key.condition, guardingKnobs(first, key.condition)));
        });
        gaps.sort(MOST_USEFUL_FIRST);
        return gaps;
    }

    private boolean functionNeverRan(ChangedLine line) {
        SourceFunction function = functionOf(line).orElse(null);
        return function != null
                && !executedSource.wasEntered(function)
                && !table.instructions(function).isEmpty();
    }

    private List<Knob> guardingKnobs(ChangedLine line, @Nullable Condition lastCondition) {
        List<Knob> guards = new ArrayList<>();
        for (Knob knob : unsetKnobs) {
            boolean guardsLine = lastCondition != null ? lastCondition.tests(knob) : isInWriteHandler(line, knob);
            if (guardsLine) {
                guards.add(knob);
            }
        }
        return guards;
    }

    private static boolean isInWriteHandler(ChangedLine line, Knob knob) {
        return knob.path().equals(line.path()) && knob.writeHandlers().contains(line.function());
    }

    private @Nullable Condition lastCondition(ChangedLine line) {
        Optional<Condition> condition = shortCircuitByKnob(line);
        if (condition.isEmpty()) {
            condition = functionOf(line).flatMap(function -> conditions.lastConditionBefore(function, line.number()));
        }
        return condition.orElse(null);
    }

    /** Finds a condition such as {@code knob && f()}, where the knob is unset and {@code f()} is on this line. */
    private Optional<Condition> shortCircuitByKnob(ChangedLine line) {
        Set<String> knobVariables = new HashSet<>();
        unsetKnobs.forEach(knob -> knobVariables.addAll(knob.namesOfValue()));
        if (knobVariables.isEmpty()) {
            return Optional.empty();
        }
        ShortCircuits shortCircuits = new ShortCircuits(tree, executedSource);
        return functionOf(line)
                .flatMap(function -> shortCircuits.conditionThatMaySkip(function, line.number(), knobVariables));
    }

    private Optional<SourceFunction> functionOf(ChangedLine line) {
        return tree.functionAt(line.path(), line.number());
    }
}
