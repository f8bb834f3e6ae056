package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.List;
import java.util.OptionalInt;

/**
 * Chooses the {@link Probe} for a hunk that only deletes, from the code that remains. The {@code newFirst()} of such a
 * hunk is the line after the deletion.
 */
record DeletionProbes(SourceFile before, SourceFile after, Probes probes) {
    Probe probeOf(Series.Hunk hunk) {
        List<Unit> deleted = before.unitIndexesOnLines(hunk.oldFirst(), hunk.oldLast())
                .mapToObj(before.units()::get)
                .toList();
        // Assembly has no blocks, so isInsideCode() cannot tell that a deleted instruction was inside code.
        boolean deletesAssembly =
                after.path().endsWith(".S") && deleted.stream().anyMatch(unit -> unit.is(Unit.Kind.STATEMENT));
        if (deletesAssembly || isInsideCode(hunk.newFirst())) {
            return probes.probeOfCodeAround(after, hunk.newFirst());
        }
        // A deleted definition leaves something to test only if its name is still in use.
        return Probe.union(
                deleted.stream().map(unit -> probes.probeOfUses(after, unit)).filter(Probe::hasInstructions));
    }

    private boolean isInsideCode(int line) {
        OptionalInt nextIndex =
                after.unitIndexesOnLines(line, Integer.MAX_VALUE).findFirst();
        if (nextIndex.isEmpty()) {
            return false;
        }
        int index = nextIndex.getAsInt();
        Unit next = after.units().get(index);
        boolean inBlock = next.depth() > 0 && !next.is(Unit.Kind.DECLARATION);
        boolean inUnit = next.first() < line;
        List<Unit> unitsOfFunction = after.functionAroundUnit(index);
        boolean inFunction = unitsOfFunction.stream().anyMatch(unit -> unit.first() < line);
        return inUnit || inBlock || inFunction;
    }

    /**
     * The line before the deletion, unless that is the head of a branch or loop, which runs even when its body does
     * not.
     */
    int reportedLine(Series.Hunk hunk) {
        // For a hunk that adds no line, a diff gives the line before the deletion as the start.
        int previous = Math.max(1, hunk.newStart());
        boolean followsHead = after.unitIndexesOnLines(previous, previous)
                .anyMatch(i -> after.units().get(i).is(Unit.Kind.CONTROL));
        return followsHead ? hunk.newFirst() : previous;
    }
}
