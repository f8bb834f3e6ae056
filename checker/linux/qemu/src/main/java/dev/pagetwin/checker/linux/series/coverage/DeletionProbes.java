package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.List;
import java.util.OptionalInt;

/**
 * Measures a hunk that only deletes code from a C or assembly file, for {@link SourceHunks}. The patched kernel no
 * longer has the deleted lines, so the code that remains around them stands in.
 *
 * @param before the file without the series
 * @param after the file with the series
 */
record DeletionProbes(SourceFile before, SourceFile after, Probes probes) {
    /** Returns the probe for a hunk that only deletes: the code next to it, or the uses of what it defined. */
    Probe probeOf(Series.Hunk hunk) {
        List<Unit> deleted = before.unitIndexesOnLines(hunk.oldFirst(), hunk.oldLast())
                .mapToObj(before.units()::get)
                .toList();
        // Assembly has no blocks, so isInsideCode() cannot tell that a deleted instruction was inside code.
        boolean deletesAssembly =
                after.path().endsWith(".S") && deleted.stream().anyMatch(unit -> unit.is(Unit.Kind.STATEMENT));
        if (deletesAssembly || isInsideCode(hunk.newFirst())) {
            return probes.nearby().probeOfCodeAround(after, hunk.newFirst());
        }
        // A deleted definition leaves something to test only if its name is still in use.
        return Probe.union(
                deleted.stream().map(unit -> probes.probeOfUses(after, unit)).filter(Probe::hasInstructions));
    }

    /** Whether the place just before a line is inside a statement, a block or a function. */
    private boolean isInsideCode(int line) {
        // The first unit on or after the line. There is none at the end of the file.
        OptionalInt nextIndex =
                after.unitIndexesOnLines(line, Integer.MAX_VALUE).findFirst();
        if (nextIndex.isEmpty()) {
            return false;
        }
        int index = nextIndex.getAsInt();
        Unit next = after.units().get(index);
        boolean inBlock = next.depth() > 0 && !next.is(Unit.Kind.DECLARATION);
        boolean inUnit = next.first() < line;
        boolean inFunction = after.functionAroundUnit(index).stream().anyMatch(unit -> unit.first() < line);
        return inUnit || inBlock || inFunction;
    }

    /**
     * Returns the line at which a deletion is reported. Normally that is the line before the deletion. If that line is
     * a condition, the line after the deletion is used instead, because a condition runs even when its block does not.
     */
    int reportedLine(Series.Hunk hunk) {
        // For a hunk that adds no line, a diff gives the line before the deletion as the start.
        int previous = Math.max(1, hunk.newStart());
        boolean opensBlock = after.unitIndexesOnLines(previous, previous)
                .anyMatch(i -> after.units().get(i).is(Unit.Kind.CONTROL));
        return opensBlock ? hunk.newFirst() : previous;
    }
}
