package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.linux.search.litmus.Sweep;
import dev.pagetwin.checker.litmus.OutcomeTable;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides where the table of outcomes of a litmus test (a short hand-written test) is shown. Normally it is part of the
 * test's result. A run that compares several kernels diverts the tables, to show them side by side.
 */
public final class TableDisplay {
    /** Receives the tables once they are diverted; until then null. */
    private @Nullable Consumer<OutcomeTable<Sweep>> tableConsumer;

    /**
     * From now on, sends each litmus test's table of outcomes to {@code comparison}, which shows several kernels side
     * by side. The test's own result then has no table.
     */
    public void divertTo(Consumer<OutcomeTable<Sweep>> comparison) {
        tableConsumer = comparison;
    }

    /** Whether the result of a litmus test shows its table of outcomes. True until {@link #divertTo} is called. */
    public boolean isInTestResult() {
        return tableConsumer == null;
    }

    /**
     * Returns the lines that show a litmus test and its table of outcomes. After {@link #divertTo}, this hands the
     * table over instead, and returns no lines.
     */
    public List<String> showOrDivert(OutcomeTable<Sweep> table) {
        if (tableConsumer != null) {
            tableConsumer.accept(table);
            return List.of();
        }
        return Stream.concat(table.test().questionLines().stream(), table.lines().stream())
                .toList();
    }
}
