package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.List;
import java.util.OptionalInt;

/**
 * Chooses the {@link Probe} for a hunk that only deletes code from a C or assembly file. A probe is a set of
 * instructions: the hunk counts as covered if one of them runs. The patched kernel no longer has the deleted lines, so
 * the instructions come from the code that remains.
 *
 * <p>The files are read as {@link Unit}s: statements, definitions, heads of branches, braces and so on. For a hunk that
 * only deletes, {@code newFirst()} is the line after the deletion.
 *
 * @param before the unpatched file
 * @param after the patched file
 */
record DeletionProbes(SourceFile before, SourceFile after, Probes probes) {
    /** Returns the code next to the deletion. For deleted definitions, returns the code that still uses their names. */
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

    /** Whether a deletion just before this line of the patched file was inside a statement, a block or a function. */
    private boolean isInsideCode(int line) {
        // The first unit on or after the line. There is none at the end of the file.
        OptionalInt nextIndex =
                after.unitIndexesOnLines(line, Integer.MAX_VALUE).findFirst();
        if (nextIndex.isEmpty()) {
            return false;
        }
        int index = nextIndex.getAsInt();
        Unit next = after.units().get(index);
        // The depth is the number of blocks around the unit.
        boolean inBlock = next.depth() > 0 && !next.is(Unit.Kind.DECLARATION);
        boolean inUnit = next.first() < line;
        List<Unit> unitsOfFunction = after.functionAroundUnit(index);
        boolean inFunction = unitsOfFunction.stream().anyMatch(unit -> unit.first() < line);
        return inUnit || inBlock || inFunction;
    }

    /**
     * Returns the line at which a deletion is reported. Normally that is the line before the deletion. If that line is
     * the head of a branch or loop, the line after the deletion is used instead, because a head runs even when its body
     * does not.
     */
    int reportedLine(Series.Hunk hunk) {
        // For a hunk that adds no line, a diff gives the line before the deletion as the start.
        int previous = Math.max(1, hunk.newStart());
        boolean followsHead = after.unitIndexesOnLines(previous, previous)
                .anyMatch(i -> after.units().get(i).is(Unit.Kind.CONTROL));
        return followsHead ? hunk.newFirst() : previous;
    }
}
