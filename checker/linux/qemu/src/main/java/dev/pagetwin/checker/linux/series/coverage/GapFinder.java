package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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
        return functionOf(line).flatMap(function -> conditionThatMaySkip(function, line.number(), knobVariables));
    }

    private Optional<SourceFunction> functionOf(ChangedLine line) {
        return tree.functionAt(line.path(), line.number());
    }

    /**
     * Finds the lines that short-circuit evaluation may have skipped. In {@code if (enabled && f())}, the line table
     * cannot show whether {@code f()} ran, because both operands belong to one statement. Returns a condition that ran,
     * tests one of the names, and has a later operand on the line.
     */
    private Optional<Condition> conditionThatMaySkip(SourceFunction function, int line, Set<String> names) {
        List<Unit> units = function.units();
        // The first unit is the signature, and the last is the closing brace.
        for (int i = 1; i + 1 < units.size(); i++) {
            Unit unit = units.get(i);
            if (!unit.overlaps(line, line) || !executedSource.mayHaveRun(function, unit)) {
                continue;
            }
            OptionalInt firstSkippable = firstSkippableLine(function, unit, names);
            boolean isLineSkippable = firstSkippable.isPresent() && firstSkippable.getAsInt() <= line;
            if (isLineSkippable && !allOperandsRan(function, i)) {
                return Optional.of(Condition.of(tree, function, unit));
            }
        }
        return Optional.empty();
    }

    private OptionalInt firstSkippableLine(SourceFunction function, Unit unit, Set<String> names) {
        if (Collections.disjoint(names, unit.names())) {
            return OptionalInt.empty();
        }
        return tree.patchedFile(function.path()).tokens().stream()
                .filter(token -> unit.overlaps(token.line(), token.line()))
                .dropWhile(token -> !isAmong(token, names))
                .dropWhile(token -> !Set.of("&&", "||", "?").contains(token.text()))
                .skip(1)
                .mapToInt(Token::line)
                .findFirst();
    }

    /** In a set of names, a field of a struct has a leading dot. */
    private static boolean isAmong(Token token, Set<String> names) {
        return names.contains(token.text()) || names.contains("." + token.text());
    }

    /** Known only if the condition has no {@code ||} or {@code ?}, and its body ran. */
    private boolean allOperandsRan(SourceFunction function, int index) {
        Unit head = function.units().get(index);
        boolean hasOrOrTernary = head.words().contains("||") || head.words().contains("?");
        if (!head.is(Kind.CONTROL) || hasOrOrTernary) {
            return false;
        }
        Stream<Unit> body = function.units().stream().skip(index + 1).takeWhile(unit -> unit.depth() > head.depth());
        // A statement on the same line as the condition proves nothing, since the two share that line's instructions.
        return body.anyMatch(unit ->
                unit.first() > head.last() && executedSource.anyLineRan(function.path(), unit.first(), unit.last()));
    }

    /**
     * Finds the last condition that ran on the way to a line that did not, so that the user knows what a test would
     * have to change. For a function that was never entered, the search is repeated at each call.
     */
    private static final class LastConditions {
        private static final int MAX_FILES = 10;
        private static final int MAX_CALL_DEPTH = 6;

        private final PatchedTree tree;
        private final ExecutedSource executed;
        /** Keyed by {@code PATH:FUNCTION}. */
        private final Map<String, Optional<Condition>> conditionByCallee = new HashMap<>();

        private int callDepth;

        LastConditions(PatchedTree tree, ExecutedSource executed) {
            this.tree = tree;
            this.executed = executed;
        }

        Optional<Condition> lastConditionBefore(SourceFunction function, int line) {
            if (!executed.wasEntered(function)) {
                return lastConditionBeforeCalls(function);
            }
            return BypassSearch.nearestCondition(function, indexOfUnitAt(function, line), executed)
                    .map(head -> Condition.of(tree, function, head));
        }

        private static int indexOfUnitAt(SourceFunction function, int line) {
            List<Unit> units = function.units();
            return IntStream.range(0, units.size())
                    .filter(i -> units.get(i).last() >= line && !units.get(i).is(Kind.CLOSE))
                    .findFirst()
                    .orElse(units.size() - 1);
        }

        private Optional<Condition> lastConditionBeforeCalls(SourceFunction callee) {
            String key = callee.path() + ":" + callee.name();
            if (conditionByCallee.containsKey(key) || callDepth == MAX_CALL_DEPTH) {
                return conditionByCallee.getOrDefault(key, Optional.empty());
            }
            // This placeholder ends the search in recursive functions.
            conditionByCallee.put(key, Optional.empty());
            callDepth++;
            Optional<Condition> found = searchCallers(callee);
            callDepth--;
            conditionByCallee.put(key, found);
            return found;
        }

        private Optional<Condition> searchCallers(SourceFunction callee) {
            for (SourceFunction caller : callersOf(callee)) {
                for (Unit call : caller.body()) {
                    if (!call.words().contains(callee.name())) {
                        continue;
                    }
                    // If the call is in a condition that ran, an earlier operand of that condition must have skipped
                    // the call.
                    if (call.is(Kind.CONTROL) && executed.anyLineRan(caller.path(), call.first(), call.last())) {
                        return Optional.of(Condition.of(tree, caller, call));
                    }
                    Optional<Condition> earlier = lastConditionBefore(caller, call.first());
                    if (earlier.isPresent()) {
                        return earlier;
                    }
                }
            }
            return Optional.empty();
        }

        /** Callers that have run come first, since their conditions are the nearest to the callee. */
        private List<SourceFunction> callersOf(SourceFunction callee) {
            List<SourceFile> files = callee.isStatic()
                    ? List.of(tree.patchedFile(callee.path()))
                    : tree.filesMentioning(callee.name(), MAX_FILES);
            return files.stream()
                    .flatMap(file -> file.functions().stream())
                    .filter(caller -> caller.mentions(callee.name()))
                    .sorted(Comparator.comparing((SourceFunction caller) -> !executed.wasEntered(caller)))
                    .toList();
        }
    }
}
