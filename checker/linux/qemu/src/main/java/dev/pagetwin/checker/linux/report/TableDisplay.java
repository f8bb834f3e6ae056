package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.linux.search.litmus.Sweep;
import dev.pagetwin.checker.litmus.OutcomeTable;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Shows a litmus test's table in its result, unless a run that compares several kernels diverts it. */
public final class TableDisplay {
    private @Nullable Consumer<OutcomeTable<Sweep>> tableConsumer;

    public void divertTo(Consumer<OutcomeTable<Sweep>> comparison) {
        tableConsumer = comparison;
    }

    public boolean isInTestResult() {
        return tableConsumer == null;
    }

    /** After {@link #divertTo}, hands the table over and returns no lines. */
    public List<String> showOrDivert(OutcomeTable<Sweep> table) {
        if (tableConsumer != null) {
            tableConsumer.accept(table);
            return List.of();
        }
        return Stream.concat(table.test().questionLines().stream(), table.lines().stream())
                .toList();
    }
}
