package dev.pagetwin.checker.junit;

import dev.pagetwin.checker.twin.Observer;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.monitor.BlockChange;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import net.jqwik.api.statistics.Statistics;
import net.jqwik.api.statistics.StatisticsCollector;
import net.jqwik.api.statistics.StatisticsCoverage;

/** Tells jqwik's statistics what the chains have tested, and its coverage check what they should have. */
final class ChainStatistics {
    private static final String REJECTED = "(rejected)";

    // Created once: jqwik runs each distinct checker at the end of the property.
    private final Consumer<StatisticsCoverage> checkPresets;
    private final Consumer<StatisticsCoverage> checkOperations;

    /** Requires a chain in each of these presets, and an effect of each of their operations. */
    ChainStatistics(List<Operations> required) {
        checkPresets = coverage ->
                require(coverage, required.stream().map(ops -> ops.preset().name()), "presets in which no chain ran");
        checkOperations = coverage -> {
            coverage.check(REJECTED).count((rejected, all) -> {
                if (rejected.equals(all)) {
                    throw new AssertionError("the specification rejected every step; allow more operations");
                }
            });
            require(
                    coverage,
                    required.stream().flatMap(ops -> ops.kinds().stream()).map(OpKind::name),
                    "operations that never took effect");
        };
    }

    private static void require(StatisticsCoverage coverage, Stream<String> names, String problem) {
        List<String> missing = new ArrayList<>();
        names.distinct()
                .forEach(name -> coverage.check(name).count(count -> {
                    if (count == 0) {
                        missing.add(name);
                    }
                }));
        if (!missing.isEmpty()) {
            throw new AssertionError(problem + ": " + String.join(", ", missing));
        }
    }

    /** Counts a chain, and returns the observer that counts its steps. Must be called within a property. */
    Observer start(Preset preset) {
        Statistics.label(LockstepChains.PRESETS).collect(preset.name()).coverage(checkPresets);
        StatisticsCollector operations = Statistics.label(LockstepChains.OPERATIONS);
        operations.coverage(checkOperations);
        return new Observer() {
            @Override
            public void stepped(Machine before, Op op, Result result) {
                operations.collect(
                        result instanceof Result.Rejected
                                ? REJECTED
                                : Ops.kindOf(op).name());
            }

            @Override
            public void judged(String property, long reached) {}

            @Override
            public void changed(BlockChange change, long times) {}
        };
    }
}
