package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import dev.pagetwin.checker.linux.series.coverage.source.ExecutedSource;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Explains why a line of the kernel never ran, by finding the last condition that did run on the way to it. The
 * coverage report shows that condition, so that the user knows what a test would have to change.
 *
 * <p>The search reads the source as {@link Unit}s (statements, labels, and heads of branches or loops). It has two
 * cases:
 *
 * <ol>
 *   <li>If the line's function was entered, it walks back from the line to the nearest condition that ran and that can
 *       bypass the line. At a label it also follows each {@code goto} that leads there.
 *   <li>Otherwise it repeats the search at each call of the function.
 * </ol>
 *
 * <p>A {@code CONTROL} unit is the head of a branch or loop, such as {@code if (x)} or {@code else}. A unit's depth is
 * the number of blocks around it, with or without braces. So a body is one deeper than its head. A {@code case} label
 * belongs to the body of its {@code switch}, and has the same depth as the statements after it.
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
        List<Unit> units = function.units();
        // The first unit that ends on or after the line, apart from closing braces.
        int index = IntStream.range(0, units.size())
                .filter(i -> units.get(i).last() >= line && !units.get(i).is(Kind.CLOSE))
                .findFirst()
                .orElse(units.size() - 1);
        return executed.wasEntered(function)
                ? searchBackwards(function, index, new HashSet<>())
                : lastConditionBeforeCalls(function);
    }

    /**
     * Walks back from the <em>target</em>, the unit at an index, to the nearest condition that ran and that can bypass
     * the target. Such a condition either encloses the target, or comes before it and jumps away, as {@code if (err)
     * return;} does.
     *
     * <p>In this example the walk goes up from {@code target()} and passes the {@code else}. It is then in an earlier
     * branch, which is not on the way to the target, so it ignores {@code if (b)}. The answer is {@code if (a)}, if
     * that ran.
     *
     * <pre>{@code
     * if (a) {          // depth 1
     *     if (b)        // depth 2
     *         return;   // depth 3
     * } else {          // depth 1
     *     target();     // depth 2
     * }
     * }</pre>
     *
     * @param followedLabels the goto labels whose jumps the search has followed already, so that it does not loop
     */
    private Optional<Condition> searchBackwards(SourceFunction function, int targetIndex, Set<String> followedLabels) {
        List<Unit> units = function.units();
        // The depth of the innermost block that holds both the target and the current unit. A head with a smaller depth
        // encloses the target.
        int sharedBlockDepth = units.get(targetIndex).depth();
        // True while the walk is between the target's "else" and its "if", or between the target's case label and its
        // "switch". That code is not on the way to the target, so its labels and jumps are ignored.
        boolean inEarlierBranch = false;
        // Unit 0 is the function's signature, which is neither a label nor a condition.
        for (int i = targetIndex; i > 0; i--) {
            Unit unit = units.get(i);
            String firstWord = unit.words().get(0);
            // A deeper case label belongs to a switch that has ended before the target.
            boolean isEnclosingCase =
                    unit.is(Kind.LABEL) && unit.depth() <= sharedBlockDepth && firstWord.matches("case|default");
            if (isEnclosingCase) {
                // The code above this label belongs to other cases of the switch.
                inEarlierBranch = true;
            } else if (unit.is(Kind.LABEL) && !inEarlierBranch) {
                // A goto may lead here, so the condition that guards that goto is a candidate.
                Optional<Condition> guardOfGoto = lastConditionBeforeGotos(function, firstWord, followedLabels);
                if (guardOfGoto.isPresent()) {
                    return guardOfGoto;
                }
            } else if (unit.is(Kind.CONTROL) && i < targetIndex) {
                // This is the head of a branch or loop, other than the target itself.
                boolean enclosesTarget = unit.depth() < sharedBlockDepth;
                if (firstWord.equals("else")) {
                    // The walk goes on to the "if" that this "else" belongs to.
                    if (enclosesTarget) {
                        inEarlierBranch = true;
                        // Treat the two branches as one block, so that their "if" counts as enclosing the target.
                        sharedBlockDepth = unit.depth() + 1;
                    }
                    continue;
                }
                boolean canBypass = enclosesTarget || (!inEarlierBranch && jumpsAway(units, i, sharedBlockDepth));
                boolean bodyAlwaysRuns = firstWord.equals("do");
                if (canBypass && !bodyAlwaysRuns && executed.anyLineRan(function.path(), unit.first(), unit.last())) {
                    return Optional.of(Condition.of(tree, function, unit));
                }
                if (enclosesTarget) {
                    // The walk leaves this head's body, with all its branches, for the block around the head.
                    inEarlierBranch = false;
                    sharedBlockDepth = unit.depth();
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Searches back from each {@code goto} to a label, and returns the first condition that is found. Each label is
     * followed only once, and is then in {@code followedLabels}.
     */
    private Optional<Condition> lastConditionBeforeGotos(
            SourceFunction function, String label, Set<String> followedLabels) {
        if (followedLabels.contains(label)) {
            return Optional.empty();
        }
        followedLabels.add(label);
        List<Unit> units = function.units();
        for (int i = 0; i < units.size(); i++) {
            if (units.get(i).words().equals(List.of("goto", label, ";"))) {
                Optional<Condition> condition = searchBackwards(function, i, followedLabels);
                if (condition.isPresent()) {
                    return condition;
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Whether the branch whose head is at {@code headIndex} has a jump that skips the code after the branch, as in
     * {@code if (err) return;}.
     *
     * @param sharedBlockDepth the depth of the innermost block that holds both the branch and the code that did not run
     */
    private static boolean jumpsAway(List<Unit> units, int headIndex, int sharedBlockDepth) {
        int headDepth = units.get(headIndex).depth();
        // If the branch is deeper than the shared block, it may be in an inner loop. A "break" or "continue" would then
        // stay within the shared block, so only "return" and "goto" count.
        boolean everyJumpCounts = headDepth == sharedBlockDepth;
        // Look at the branch's body, and there only at the jumps that no further branch encloses.
        return units.subList(headIndex + 1, units.size()).stream()
                .takeWhile(unit -> unit.depth() > headDepth)
                .filter(unit -> unit.depth() == headDepth + 1 && unit.jumps())
                .anyMatch(jump -> everyJumpCounts || jump.words().get(0).matches("return|goto"));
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
        // A local function, such as a static function in a C file, can be called only from its own file.
        List<SourceFile> files = callee.local()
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
