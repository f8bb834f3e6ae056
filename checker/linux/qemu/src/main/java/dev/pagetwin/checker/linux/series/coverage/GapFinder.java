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
 * Groups the lines of a patch series that never ran into {@link Gap}s, for the coverage report. The lines of a gap are
 * in one function, and have the same <em>last condition</em>: the last {@code if} or the like that ran on the way to
 * them.
 *
 * <p>A {@link Knob} is a run-time setting that the series adds, such as a sysctl. Code often stays unreached because
 * the run did not set a new knob. The knob then <em>guards</em> that code, and the gap names the knob.
 */
final class GapFinder {
    /** The order in the report: by {@link KnobRelation}, and then whole functions before parts of functions. */
    private static final Comparator<Gap> MOST_USEFUL_FIRST =
            Comparator.comparing(GapFinder::knobRelation).thenComparingInt(gap -> gap.wholeFunction() ? 0 : 1);

    /** What the lines of one gap have in common. */
    private record GapKey(
            String path, String function, @Nullable Condition condition) {}

    /** How a gap relates to the unset knobs, in the order of the report. */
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

    /** Tells how an unset knob guards a gap, if one does. */
    private static KnobRelation knobRelation(Gap gap) {
        if (!gap.isBehindKnob()) {
            return KnobRelation.UNGUARDED;
        }
        return gap.condition() != null ? KnobRelation.CONDITION_TESTS_KNOB : KnobRelation.IN_WRITE_HANDLER;
    }

    /**
     * Whether a line seems to have run, but must count as not run because an unset knob guards it. Two kinds of line
     * share their instructions with other code, and so can wrongly seem to have run:
     *
     * <ul>
     *   <li>a later operand of a condition that ran, such as {@code f()} in {@code knob && f()};
     *   <li>a {@link Status#FOLDED} line, which the compiler has merged into nearby code.
     * </ul>
     */
    boolean onlySeemsToHaveRun(ChangedLine line) {
        if (line.ran()) {
            return shortCircuitByKnob(line).isPresent();
        }
        return line.status() == Status.FOLDED
                && !guardingKnobs(line, lastCondition(line)).isEmpty();
    }

    /** Groups the lines of these hunks that never ran, and returns the most useful gaps first. */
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

    /** Whether the line's function has instructions, and none of them ran. */
    private boolean functionNeverRan(ChangedLine line) {
        SourceFunction function = functionOf(line).orElse(null);
        return function != null
                && !executedSource.wasEntered(function)
                && !table.instructions(function).isEmpty();
    }

    /**
     * Returns the unset knobs that guard a line. These are the knobs that its last condition tests. If no such
     * condition was found, they are the knobs whose write handler contains the line.
     */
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

    /** Returns the last condition that ran on the way to a line, or null if none is found. */
    private @Nullable Condition lastCondition(ChangedLine line) {
        Optional<Condition> condition = shortCircuitByKnob(line);
        if (condition.isEmpty()) {
            condition = functionOf(line).flatMap(function -> conditions.lastConditionBefore(function, line.number()));
        }
        return condition.orElse(null);
    }

    /**
     * Finds a condition such as {@code knob && f()}, where the knob is unset and {@code f()} is on this line.
     * Short-circuit evaluation may then have skipped the line. Empty if the line is in no such condition.
     */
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
