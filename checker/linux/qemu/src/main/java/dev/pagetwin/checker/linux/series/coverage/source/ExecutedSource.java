package dev.pagetwin.checker.linux.series.coverage.source;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import java.util.BitSet;
import java.util.Set;

/**
 * Tells which lines and functions of the patched kernel have run. {@code GapFinder} and its helpers use it to explain
 * why other lines have not.
 *
 * @param executed the instructions that ran, numbered as in the {@link LineTable}
 */
public record ExecutedSource(LineTable table, BitSet executed) {
    /** Whether any instruction of a function ran. */
    public boolean wasEntered(SourceFunction function) {
        return anyLineRan(function.path(), function.first(), function.last());
    }

    /** Whether any instruction of the lines {@code first} to {@code last} ran. */
    public boolean anyLineRan(String path, int first, int last) {
        return table.instructions(path, first, last).stream().anyMatch(executed::get);
    }

    /**
     * Whether a unit may have run. A unit without instructions, such as a condition that is only an inlined call, is
     * assumed to have run if its function was entered.
     */
    public boolean mayHaveRun(SourceFunction function, Unit unit) {
        Set<Integer> instructions = table.instructions(function.path(), unit.first(), unit.last());
        return instructions.isEmpty()
                ? wasEntered(function)
                : instructions.stream().anyMatch(executed::get);
    }
}
