package dev.pagetwin.checker.linux.series.coverage.source;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the condition that made execution bypass a statement, in a kernel function that ran. The search starts at that
 * statement, the <em>target</em>, and goes up through the function to the nearest condition that ran and that can
 * bypass it.
 *
 * <pre>{@code
 * if (a) {          // depth 1: can bypass the target, by choosing the other branch
 *     if (b)        // depth 2: cannot, since it is not on the way to the target
 *         return;   // depth 3
 * } else {          // depth 1
 *     if (c)        // depth 2: can bypass the target, by jumping away
 *         return;   // depth 3
 *     target();     // depth 2
 * }
 * }</pre>
 *
 * <p>The function is read as a list of {@link Unit}s: statements, labels, braces, and <em>heads</em> such as {@code if
 * (a)} or {@code else}. A unit's depth is the number of blocks around it, with or without braces.
 */
public final class BypassSearch {
    private final SourceFunction function;
    private final List<Unit> units;
    private final ExecutedSource executed;

    /** The labels whose gotos have been searched already. Gotos may form a cycle. */
    private final Set<String> followedLabels = new HashSet<>();

    private BypassSearch(SourceFunction function, ExecutedSource executed) {
        this.function = function;
        this.units = function.units();
        this.executed = executed;
    }

    /** Returns the nearest condition that ran and that can bypass the unit at an index of {@code function.units()}. */
    public static Optional<Unit> nearestCondition(SourceFunction function, int targetIndex, ExecutedSource executed) {
        return new BypassSearch(function, executed).searchFrom(targetIndex);
    }

    private Optional<Unit> searchFrom(int targetIndex) {
        for (Unit candidate : candidatesAbove(targetIndex)) {
            if (candidate.is(Kind.LABEL)) {
                // A goto may lead here. Whatever bypassed that goto has bypassed the target too.
                Optional<Unit> condition = searchFromGotosTo(firstWord(candidate));
                if (condition.isPresent()) {
                    return condition;
                }
            } else if (isConditionThatRan(candidate)) {
                return Optional.of(candidate);
            }
        }
        return Optional.empty();
    }

    private Optional<Unit> searchFromGotosTo(String label) {
        if (followedLabels.contains(label)) {
            return Optional.empty();
        }
        followedLabels.add(label);
        for (int i = 0; i < units.size(); i++) {
            if (units.get(i).words().equals(List.of("goto", label, ";"))) {
                Optional<Unit> condition = searchFrom(i);
                if (condition.isPresent()) {
                    return condition;
                }
            }
        }
        return Optional.empty();
    }

    private boolean isConditionThatRan(Unit head) {
        boolean bodyAlwaysRuns = firstWord(head).equals("do");
        return !bodyAlwaysRuns && executed.anyLineRan(function.path(), head.first(), head.last());
    }

    /**
     * Lists the heads that enclose the target or jump past it, and the labels on the way to it. The nearest comes
     * first. In the example, the result is {@code if (c)} and {@code if (a)}.
     */
    private List<Unit> candidatesAbove(int targetIndex) {
        List<Unit> candidates = new ArrayList<>();
        // The walk starts in the target's block. At the top of a block, it moves out to the block around it.
        int blockDepth = units.get(targetIndex).depth();
        int index = targetIndex;
        // Unit 0 is the function's signature.
        while (index > 0) {
            Unit unit = units.get(index);
            boolean isEarlierHead = unit.is(Kind.CONTROL) && index < targetIndex;
            // A case label has the depth of the statements after it. A deeper one is in a switch that has ended.
            boolean isOwnCase = isCaseLabel(unit) && unit.depth() <= blockDepth;
            boolean isTopOfBlock = isOwnCase || (isEarlierHead && unit.depth() < blockDepth);
            if (isTopOfBlock) {
                index = skipEarlierBranches(index, blockDepth);
                if (index == 0) {
                    break;
                }
                Unit enclosingHead = units.get(index);
                candidates.add(enclosingHead);
                blockDepth = enclosingHead.depth();
            } else if (unit.is(Kind.LABEL) || (isEarlierHead && !isElse(unit) && jumpsAway(index, blockDepth))) {
                candidates.add(unit);
            }
            index--;
        }
        return candidates;
    }

    /**
     * Goes from the top of a block to the head that chooses it: from an {@code else} to its {@code if}, and from a case
     * label to its {@code switch}. From any other head, it goes nowhere.
     *
     * @return the index of that head, or 0 if there is no such head
     */
    private int skipEarlierBranches(int topIndex, int blockDepth) {
        int branchDepth = blockDepth;
        for (int i = topIndex; i > 0; i--) {
            Unit unit = units.get(i);
            if (unit.is(Kind.CONTROL) && unit.depth() < branchDepth) {
                if (!isElse(unit)) {
                    return i;
                }
                branchDepth = unit.depth() + 1;
            }
        }
        return 0;
    }

    /**
     * Whether the body of a head has a jump that skips the rest of a block, as in {@code if (err) return;}.
     *
     * @param blockDepth the depth of the innermost block that holds both the head and the target
     */
    private boolean jumpsAway(int headIndex, int blockDepth) {
        int headDepth = units.get(headIndex).depth();
        // A deeper head may be in an inner loop. A "break" or "continue" would then stay within the block, so only
        // "return" and "goto" count.
        boolean everyJumpCounts = headDepth == blockDepth;
        // Look at the body, and there only at the jumps that no further branch encloses.
        return units.subList(headIndex + 1, units.size()).stream()
                .takeWhile(unit -> unit.depth() > headDepth)
                .filter(unit -> unit.depth() == headDepth + 1 && unit.jumps())
                .anyMatch(jump -> everyJumpCounts || firstWord(jump).matches("return|goto"));
    }

    private static boolean isCaseLabel(Unit unit) {
        return unit.is(Kind.LABEL) && firstWord(unit).matches("case|default");
    }

    private static boolean isElse(Unit head) {
        return firstWord(head).equals("else");
    }

    private static String firstWord(Unit unit) {
        return unit.words().get(0);
    }
}
