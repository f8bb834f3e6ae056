package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import dev.pagetwin.checker.linux.series.coverage.source.BypassSearch;
import dev.pagetwin.checker.linux.series.coverage.source.ExecutedSource;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Finds the last condition that ran on the way to a line that did not, so that the user knows what a test would have to
 * change. For a function that was never entered, the search is repeated at each call.
 */
final class LastConditions {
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
                // If the call is in a condition that ran, an earlier operand of that condition must have skipped the
                // call.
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
