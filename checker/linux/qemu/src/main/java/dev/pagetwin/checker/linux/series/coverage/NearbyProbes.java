package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Finds nearby code that can stand in for a changed line which has no instructions in the kernel. The result is a
 * {@link Probe}, a set of instructions: coverage then asks whether one of them ran. There are two cases:
 *
 * <ul>
 *   <li>{@link #probeOfFoldedLine}: the compiler has merged the line into other code. In {@code if (err) return;}, the
 *       test of {@code err} stands in for the {@code return}.
 *   <li>{@link #probeOfCodeAround}: the series has deleted the line. A remaining statement of the same block stands in.
 * </ul>
 *
 * <p>A file is read as a list of {@link Unit}s: statements, labels, braces, and the heads of branches and loops ({@code
 * CONTROL}). An {@code index} is a position in that list. A unit's depth is the number of blocks around it.
 */
final class NearbyProbes {
    private final Probes probes;
    private final CompiledCode code;

    NearbyProbes(Probes probes, CompiledCode code) {
        this.probes = probes;
        this.code = code;
    }

    /**
     * Returns the probe for a line that the compiler has <em>folded</em>: merged into nearby code, so that the line has
     * no instruction of its own. The probe shows only that the line may have run.
     *
     * <p>For a goto label, the code next to the label stands in. For a jump or a statement without a call, the
     * condition that guards it stands in. For any other line the result is {@link Probe#OPTIMISED_AWAY}.
     */
    Probe probeOfFoldedLine(SourceFile file, int line) {
        List<Unit> units = file.units();
        int index = unitsFrom(file, line).findFirst().orElse(units.size() - 1);
        Unit target = units.get(index);
        boolean isGotoLabel = target.is(Kind.LABEL) && !target.words().get(0).matches("case|default");
        if (isGotoLabel) {
            return probeOfCodeAround(file, line);
        }
        boolean isStatementWithoutCall =
                target.is(Kind.STATEMENT) && !target.words().contains("(");
        boolean mayBeFolded = target.jumps() || isStatementWithoutCall;
        return mayBeFolded ? guardingCondition(file, index, line) : Probe.OPTIMISED_AWAY;
    }

    /**
     * Walks back from the unit at an index to the condition that guards it, and returns that condition's instructions.
     * Gives up with {@link Probe#OPTIMISED_AWAY} if other code or a label lies between them.
     *
     * @param line the unit's line. A condition is of no use if an {@code #if} could leave out this line but not the
     *     condition.
     */
    private Probe guardingCondition(SourceFile file, int index, int line) {
        List<Unit> units = file.units();
        Unit target = units.get(index);
        // If the unit is in an "else" branch, the walk first meets that "else". From there on, the walk skips the
        // bodies of the earlier branches, until it reaches the "if".
        boolean hasPassedElse = false;
        for (int i = index - 1; i >= 0; i--) {
            Unit unit = units.get(i);
            Probe probe = code.standInCode(file, unit, line);
            boolean isInEarlierBranch = hasPassedElse && unit.depth() >= target.depth();
            if (isInEarlierBranch) {
                continue;
            }
            if (unit.is(Kind.CONTROL) && !unit.words().contains("else")) {
                return isRemovedCondition(file, i, probe, line) ? Probe.OPTIMISED_AWAY : probe;
            }
            // A CONTROL unit that gets here is an "else" or "else if".
            if (unit.is(Kind.CONTROL) && unit.depth() < target.depth()) {
                hasPassedElse = true;
            }
            if (probe.hasInstructions() || unit.is(Kind.LABEL, Kind.SIGNATURE)) {
                break;
            }
        }
        return Probe.OPTIMISED_AWAY;
    }

    /**
     * Whether the compiler has removed the condition at an index, as it does if the condition is constant. The line
     * table may still list instructions for a removed condition. But each of them also belongs to a later line of the
     * function, and so proves nothing about the condition.
     *
     * @param probe the instructions that the line table gives the condition
     * @param line the line that the condition guards
     */
    private boolean isRemovedCondition(SourceFile file, int index, Probe probe, int line) {
        int lineAfterCondition = file.units().get(index).last() + 1;
        int endOfFunction = file.functionAroundUnit(index).stream()
                .mapToInt(Unit::last)
                .max()
                .orElse(line);
        Probe laterLines = code.probeOfLines(file.path(), lineAfterCondition, endOfFunction);
        return laterLines.instructions().containsAll(probe.instructions());
    }

    /**
     * Returns the probe for code that the patch has deleted just before a line. The remaining code next to the deletion
     * stands in. A goto label on the line is measured in the same way.
     */
    Probe probeOfCodeAround(SourceFile file, int line) {
        if (code.isLeftOut(file, line)) {
            return code.whyLeftOut(file, line);
        }
        for (int i : unitsFrom(file, line).toArray()) {
            Unit unit = file.units().get(i);
            if (unit.first() < line) {
                // The deletion was in the middle of this unit.
                return probes.probeOfUnit(file, i);
            }
            if (unit.depth() > 0) {
                // The deletion was inside a block.
                int start = startOfNeighbourSearch(file.units(), i);
                return new NeighbourSearch(probes, code, file, line, /* isForDeletedCode= */ true).startingAt(start);
            }
            if (unit.is(Kind.SIGNATURE)) {
                // The deletion was between two functions.
                break;
            }
        }
        return Probe.NOTHING_TO_RUN;
    }

    /**
     * Returns the unit at which the search for the neighbour of a deletion starts. If the deletion leaves a branch
     * empty, the compiler removes the branch and its condition, so the search must start outside that branch.
     *
     * @param index the first unit after the deletion
     * @return the index of the branch's condition if that unit is in an empty branch; otherwise {@code index}
     */
    private static int startOfNeighbourSearch(List<Unit> units, int index) {
        int depth = units.get(index).depth();
        Predicate<Unit> isFiller = unit -> unit.doesNothing() || unit.is(Kind.OPEN, Kind.CLOSE);
        // Walk back over braces and empty statements. If the block has nothing else, this ends at its condition.
        int head = index;
        while (head > 0 && units.get(head).depth() == depth && isFiller.test(units.get(head))) {
            head--;
        }
        boolean isEmptyUpToIndex = head < index && units.get(head).is(Kind.CONTROL);
        if (!isEmptyUpToIndex) {
            return index;
        }
        boolean restOfBlockIsEmpty = units.subList(index, units.size()).stream()
                .takeWhile(unit -> unit.depth() >= depth)
                .allMatch(isFiller);
        return restOfBlockIsEmpty ? head : index;
    }

    /** Returns the indexes of the units on a line and on all later lines. */
    private static IntStream unitsFrom(SourceFile file, int line) {
        return file.unitIndexesOnLines(line, Integer.MAX_VALUE);
    }
}
