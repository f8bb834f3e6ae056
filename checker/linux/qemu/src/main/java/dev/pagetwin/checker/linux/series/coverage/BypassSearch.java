package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/**
 * Finds the nearest condition above a statement, the <em>target</em>, that ran and can bypass it.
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
 */
final class BypassSearch {
    private static final int SIGNATURE_INDEX = 0;

    private final SourceFunction function;
    private final List<Unit> units;
    private final ExecutedSource executed;

    /** Gotos may form a cycle. */
    private final Set<String> followedLabels = new HashSet<>();

    private BypassSearch(SourceFunction function, ExecutedSource executed) {
        this.function = function;
        this.units = function.units();
        this.executed = executed;
    }

    static Optional<Unit> nearestCondition(SourceFunction function, int targetIndex, ExecutedSource executed) {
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

    /** The heads that enclose the target or jump past it, and the goto labels on the way, nearest first. */
    private List<Unit> candidatesAbove(int targetIndex) {
        List<Unit> candidates = new ArrayList<>();
        Unit target = units.get(targetIndex);
        // A head cannot bypass itself. But if the target is a label, its gotos matter.
        int index = target.is(Kind.CONTROL) ? targetIndex - 1 : targetIndex;
        int blockDepth = target.depth();
        while (index > SIGNATURE_INDEX) {
            Unit unit = units.get(index);
            if (opensBlock(unit, blockDepth)) {
                // Leave this block, and go on above its head. The other branches of that head are skipped.
                OptionalInt headIndex = findHeadThatChooses(index, blockDepth);
                if (headIndex.isEmpty()) {
                    break;
                }
                Unit head = units.get(headIndex.getAsInt());
                candidates.add(head);
                blockDepth = head.depth();
                index = headIndex.getAsInt() - 1;
            } else {
                if (isGotoLabel(unit) || canJumpPastTarget(index, blockDepth)) {
                    candidates.add(unit);
                }
                index--;
            }
        }
        return candidates;
    }

    private static boolean opensBlock(Unit unit, int blockDepth) {
        if (isCaseLabel(unit)) {
            // A case label has the depth of the statements after it. A deeper one is in a switch that has ended.
            return unit.depth() <= blockDepth;
        }
        return unit.is(Kind.CONTROL) && unit.depth() < blockDepth;
    }

    /** For a block that opens with {@code else}, that is the {@code if}. For a case label, it is the {@code switch}. */
    private OptionalInt findHeadThatChooses(int openingIndex, int blockDepth) {
        int maxHeadDepth = blockDepth - 1;
        for (int i = openingIndex; i > SIGNATURE_INDEX; i--) {
            Unit unit = units.get(i);
            if (unit.is(Kind.CONTROL) && unit.depth() <= maxHeadDepth) {
                if (!isElse(unit)) {
                    return OptionalInt.of(i);
                }
                // The "if" is no deeper than its "else". Deeper heads are inside an earlier branch.
                maxHeadDepth = unit.depth();
            }
        }
        return OptionalInt.empty();
    }

    private boolean canJumpPastTarget(int index, int blockDepth) {
        Unit head = units.get(index);
        if (!head.is(Kind.CONTROL) || isElse(head)) {
            return false;
        }
        List<Unit> jumps = jumpsDirectlyInBody(index);
        if (head.depth() == blockDepth) {
            return !jumps.isEmpty();
        }
        // A deeper head may be in an inner loop. A "break" or "continue" there does not skip the target.
        return jumps.stream().anyMatch(jump -> firstWord(jump).matches("return|goto"));
    }

    private List<Unit> jumpsDirectlyInBody(int headIndex) {
        int bodyDepth = units.get(headIndex).depth() + 1;
        return units.subList(headIndex + 1, units.size()).stream()
                .takeWhile(unit -> unit.depth() >= bodyDepth)
                .filter(unit -> unit.depth() == bodyDepth && unit.jumps())
                .toList();
    }

    private static boolean isGotoLabel(Unit unit) {
        return unit.is(Kind.LABEL) && !isCaseLabel(unit);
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
