package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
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
 * Groups the changed lines that never ran by what kept them from running: a condition, or a new knob that nothing set.
 */
final class GapFinder {
    /** Gaps behind a knob come first, and among them those with a condition. Whole functions precede parts. */
    private static final Comparator<Gap> MOST_USEFUL_FIRST = Comparator.comparing(
                    (Gap gap) -> gap.knobs().isEmpty())
            .thenComparing(gap -> gap.condition() == null && !gap.knobs().isEmpty())
            .thenComparing(gap -> !gap.wholeFunction());

    /** What the lines of one gap have in common. */
    private record GapKey(
            String path, String function, @Nullable Condition condition) {}

    private final PatchedTree tree;
    private final LineTable table;
    private final LastConditions conditions;
    private final List<Knob> unsetKnobs;

    GapFinder(PatchedTree tree, LineTable table, BitSet executed, List<Knob> unsetKnobs) {
        this.tree = tree;
        this.table = table;
        this.conditions = new LastConditions(tree, table, executed);
        this.unsetKnobs = unsetKnobs;
    }

    /**
     * A folded line or an operand has no sign of its own. Behind a knob that nothing set, it is taken not to have run.
     */
    boolean isBehindKnob(ChangedLine line) {
        if (line.ran()) {
            return shortCircuit(line).isPresent();
        }
        return line.status() == Status.FOLDED
                && !guards(line, lastCondition(line)).isEmpty();
    }

    List<Gap> gaps(List<HunkCoverage> hunks) {
        Map<GapKey, List<ChangedLine>> groups = new LinkedHashMap<>();
        for (HunkCoverage hunk : hunks) {
            for (ChangedLine line : hunk.lines()) {
                if (line.status() == Status.NEVER_RAN) {
                    GapKey key = new GapKey(line.path(), line.function(), lastCondition(line));
                    groups.computeIfAbsent(key, absent -> new ArrayList<>()).add(line);
                }
            }
        }
        List<Gap> gaps = new ArrayList<>();
        groups.forEach((key, lines) -> {
            ChangedLine first = lines.get(0);
            gaps.add(new Gap(lines, functionNeverRan(first), key.condition, guards(first, key.condition)));
        });
        gaps.sort(MOST_USEFUL_FIRST);
        return gaps;
    }

    private boolean functionNeverRan(ChangedLine line) {
        SourceFunction function = functionOf(line).orElse(null);
        return function != null
                && !conditions.entered(function)
                && !table.instructions(function).isEmpty();
    }

    /** The unset knobs that the last condition tests or, without a condition, whose handler has the line. */
    private List<Knob> guards(ChangedLine line, @Nullable Condition last) {
        List<Knob> guards = new ArrayList<>();
        for (Knob knob : unsetKnobs) {
            boolean inHandler =
                    knob.path().equals(line.path()) && knob.writers().contains(line.function());
            if (last == null ? inHandler : last.tests(knob)) {
                guards.add(knob);
            }
        }
        return guards;
    }

    private @Nullable Condition lastCondition(ChangedLine line) {
        Optional<Condition> condition = shortCircuit(line);
        if (condition.isEmpty()) {
            condition = functionOf(line).flatMap(function -> conditions.before(function, line.number()));
        }
        return condition.orElse(null);
    }

    private Optional<Condition> shortCircuit(ChangedLine line) {
        Set<String> knobState = new HashSet<>();
        unsetKnobs.forEach(knob -> knobState.addAll(knob.state()));
        if (knobState.isEmpty()) {
            return Optional.empty();
        }
        return functionOf(line).flatMap(function -> conditions.shortCircuit(function, line.number(), knobState));
    }

    private Optional<SourceFunction> functionOf(ChangedLine line) {
        return tree.functionAt(line.path(), line.number());
    }
}
