package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.binary.LineTable;
import java.util.BitSet;
import java.util.Set;

/** Which lines and functions have run. {@code executed} is numbered as in the {@link LineTable}. */
record ExecutedSource(LineTable table, BitSet executed) {
    boolean wasEntered(SourceFunction function) {
        return anyLineRan(function.path(), function.first(), function.last());
    }

    boolean anyLineRan(String path, int first, int last) {
        return table.instructions(path, first, last).stream().anyMatch(executed::get);
    }

    /** A unit without instructions is assumed to have run if its function was entered. */
    boolean mayHaveRun(SourceFunction function, Unit unit) {
        Set<Integer> instructions = table.instructions(function.path(), unit.first(), unit.last());
        return instructions.isEmpty()
                ? wasEntered(function)
                : instructions.stream().anyMatch(executed::get);
    }
}
