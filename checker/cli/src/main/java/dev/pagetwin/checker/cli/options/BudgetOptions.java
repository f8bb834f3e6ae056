package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.model.random.Limit;
import java.time.Duration;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

public final class BudgetOptions {
    @Option(
            names = "--for",
            paramLabel = "TIME",
            converter = Converters.Time.class,
            description = "Time budget, such as 30s or 2m.")
    private @Nullable Duration time;

    @Option(
            names = "--steps",
            paramLabel = "N",
            converter = Converters.Steps.class,
            description = "Step budget. The same steps and seed give the same result.")
    private @Nullable Long steps;

    public Duration time(Duration otherwise) {
        return time == null ? otherwise : time;
    }

    public Limit limit(Duration otherwise) {
        return steps == null ? Limit.ofTime(time(otherwise)) : Limit.ofSteps(steps);
    }

    public Budget budget() {
        return new Budget(time, steps);
    }
}
