package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.List;

/**
 * Finds a neighbouring statement to stand in for a line without instructions. It stops at a label and at the bounds of
 * the block, since code beyond them can run although the line does not.
 *
 * @param isForDeletedCode whether the neighbour stands in for code deleted just before {@code line}
 */
record NeighbourSearch(Probes probes, CompiledCode code, SourceFile file, int line, boolean isForDeletedCode) {
    Probe startingAt(int index) {
        Probe following = searchForwards(index);
        return following.hasInstructions() ? following : searchBackwards(index);
    }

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

    private static boolean endsNeighbourSearch(Unit unit, int depth) {
        // A preprocessor directive has depth 0 even inside a block, and must not end the search.
        boolean isInOuterBlock = unit.depth() > 0 && unit.depth() < depth;
        return unit.is(Kind.LABEL, Kind.SIGNATURE) || isInOuterBlock;
    }
}
