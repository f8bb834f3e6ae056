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
 * Explains why a line of the kernel never ran, by finding the last condition that did run on the way to it. The
 * coverage report shows that condition, so that the user knows what a test would have to change.
 *
 * <p>If the line's function was entered, the condition is in that function, and {@link BypassSearch} finds it.
 * Otherwise the question becomes why no call of the function ran, and the search is repeated at each call.
 *
 * <p>A function is read as a list of {@link Unit}s, such as statements and braces. A {@code CONTROL} unit is the head
 * of a branch or loop, such as {@code if (x)}.
 */
final class LastConditions {
    /** The most files that are searched for the callers of one function. */
    private static final int MAX_FILES = 10;
    /** The most levels of callers that are searched. */
    private static final int MAX_CALL_DEPTH = 6;

    private final PatchedTree tree;
    private final ExecutedSource executed;
    /** The cached results of {@link #lastConditionBeforeCalls}, by {@code PATH:FUNCTION}. */
    private final Map<String, Optional<Condition>> conditionByCallee = new HashMap<>();
    /** The number of calls of {@link #lastConditionBeforeCalls} that are in progress. */
    private int callDepth;

    LastConditions(PatchedTree tree, ExecutedSource executed) {
        this.tree = tree;
        this.executed = executed;
    }

    /** Returns the last condition that ran on the way to a line that did not run. Empty if no condition is found. */
    Optional<Condition> lastConditionBefore(SourceFunction function, int line) {
        if (!executed.wasEntered(function)) {
            return lastConditionBeforeCalls(function);
        }
        return BypassSearch.nearestCondition(function, indexOfUnitAt(function, line), executed)
                .map(head -> Condition.of(tree, function, head));
    }

    /** Returns the index of the first unit that ends on or after a line, apart from closing braces. */
    private static int indexOfUnitAt(SourceFunction function, int line) {
        List<Unit> units = function.units();
        return IntStream.range(0, units.size())
                .filter(i -> units.get(i).last() >= line && !units.get(i).is(Kind.CLOSE))
                .findFirst()
                .orElse(units.size() - 1);
    }

    /** The last condition that ran on the way to a call of a function that was never entered. */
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

    /** Does the search of {@link #lastConditionBeforeCalls}, without its cache. */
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

    /**
     * Returns the functions that name a callee. Callers that have run come first, since their conditions are the
     * nearest to the callee.
     */
    private List<SourceFunction> callersOf(SourceFunction callee) {
        // A static function in a C file can be called only from its own file.
        List<SourceFile> files = callee.isStatic()
                ? List.of(tree.patchedFile(callee.path()))
                : tree.filesMentioning(callee.name(), MAX_FILES);
        return files.stream()
                .flatMap(file -> file.functions().stream())
                .filter(caller -> caller.mentions(callee.name()))
                // False sorts before true, so the callers that were entered come first.
                .sorted(Comparator.comparing((SourceFunction caller) -> !executed.wasEntered(caller)))
                .toList();
    }
}
