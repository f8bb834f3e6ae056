package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.List;

/**
 * Finds a neighbouring statement for a line of the kernel that has no instructions of its own. For coverage, the line
 * counts as run if that neighbour has run. The result is a {@link Probe}: the neighbour's instructions, or {@link
 * Probe#OPTIMISED_AWAY} if there is no neighbour.
 *
 * <p>The search goes through the file's {@link Unit}s, such as statements, labels and braces: first forwards, and then
 * backwards. It stops at a label and at the bounds of the block, since code beyond them can run although the line does
 * not. A unit's depth is the number of blocks around it.
 *
 * @param line the line for which the neighbour will stand in
 * @param isForDeletedCode true if the neighbour is to stand in for code that a patch has deleted just before {@code
 *     line}, rather than for the line itself
 */
record NeighbourSearch(Probes probes, CompiledCode code, SourceFile file, int line, boolean isForDeletedCode) {
    /** Returns the instructions of the neighbour. The search starts at an index of {@code file.units()}. */
    Probe startingAt(int index) {
        Probe following = searchForwards(index);
        return following.hasInstructions() ? following : searchBackwards(index);
    }

    /** Searches the unit at an index, and the units after it. */
    private Probe searchForwards(int index) {
        List<Unit> units = file.units();
        int depth = units.get(index).depth();
        for (Unit unit : units.subList(index, units.size())) {
            boolean closesBlock = unit.is(Kind.CLOSE) && unit.depth() == depth;
            if (endsNeighbourSearch(unit, depth) || closesBlock) {
                break;
            }
            // The probe is empty if the unit is no code, or if an #if could keep the unit and leave out the line.
            Probe probe = code.standInCode(file, unit, line);
            if (probe.hasInstructions()) {
                return probe;
            }
        }
        return Probe.OPTIMISED_AWAY;
    }

    /** Searches the units before an index. If the search reaches the signature, the whole function stands in. */
    private Probe searchBackwards(int index) {
        List<Unit> units = file.units();
        int depth = units.get(index).depth();
        for (int i = index - 1; i >= 0; i--) {
            Unit unit = units.get(i);
            if (unit.is(Kind.SIGNATURE) && code.isCompiledWhenever(file, unit, line)) {
                return probes.probeOfFunction(file, file.functionAroundUnit(i));
            }
            // An earlier jump, such as a return, does not lead to the line, and so proves nothing about it. For deleted
            // code, such a jump is accepted as the neighbour.
            boolean isJumpAway = !isForDeletedCode && unit.jumps();
            if (endsNeighbourSearch(unit, depth) || isJumpAway) {
                break;
            }
            Probe probe = code.standInCode(file, unit, line);
            if (unit.depth() == depth && probe.hasInstructions()) {
                return probe;
            }
        }
        return Probe.OPTIMISED_AWAY;
    }

    /** Whether the search must stop at a unit: a label, a function's signature, or a unit of an enclosing block. */
    private static boolean endsNeighbourSearch(Unit unit, int depth) {
        // A preprocessor directive has depth 0 even inside a block, and must not end the search.
        boolean isInOuterBlock = unit.depth() > 0 && unit.depth() < depth;
        return unit.is(Kind.LABEL, Kind.SIGNATURE) || isInOuterBlock;
    }
}
