package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.List;

/** Chooses the {@link Probe} for a place where a series has deleted code, from the code around it. */
record DeletionSiteProbes(Probes probes, CompiledCode code, SourceFile file) {
    Probe probeBefore(int line) {
        if (code.isLeftOut(file, line)) {
            return code.probeOfLeftOutLine(file, line);
        }
        int[] laterUnits = file.unitIndexesOnLines(line, Integer.MAX_VALUE).toArray();
        for (int i : laterUnits) {
            Unit unit = file.units().get(i);
            if (unit.first() < line) {
                // The deletion was in the middle of this unit.
                return probes.probeOfUnit(file, i);
            }
            if (unit.depth() > 0) {
                // The deletion was inside a block, so a neighbouring statement stands in.
                int start = startOfNeighbourSearch(i);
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
     * If a deletion leaves a branch empty, the compiler removes it with its condition. The search then starts at its
     * head, to find a neighbour outside the branch.
     */
    private int startOfNeighbourSearch(int next) {
        List<Unit> units = file.units();
        int depth = units.get(next).depth();
        // If the block has no code up to the deletion, this walk ends at its head.
        int head = next;
        while (head > 0 && units.get(head).depth() == depth && isBraceOrEmptyStatement(units.get(head))) {
            head--;
        }
        boolean isEmptyBeforeDeletion = head < next && units.get(head).is(Kind.CONTROL);
        if (!isEmptyBeforeDeletion) {
            return next;
        }
        boolean isEmptyAfterDeletion = units.subList(next, units.size()).stream()
                .takeWhile(unit -> unit.depth() >= depth)
                .allMatch(DeletionSiteProbes::isBraceOrEmptyStatement);
        return isEmptyAfterDeletion ? head : next;
    }

    private static boolean isBraceOrEmptyStatement(Unit unit) {
        return unit.doesNothing() || unit.is(Kind.OPEN, Kind.CLOSE);
    }
}
