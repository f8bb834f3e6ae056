package dev.pagetwin.checker.dev;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.search.Session;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.linux.coverage.CoverageReport;
import dev.pagetwin.checker.linux.coverage.LineTable;
import dev.pagetwin.checker.target.Output;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** {@code pagetwin-dev coverage}. */
@CommandLine.Command(
        name = "coverage",
        header = "Measure the line coverage of the search on a kernel.",
        description =
                "After each boot, prints the CPU seconds, and for each file of mm the lines that ran and that have code. The image must be one that --linux built, in the cache.",
        footer = {"", "Example:", "  pagetwin-dev coverage --kernel Image --seconds 60"})
final class CoverageCommand extends KernelBenchmark {
    @Option(names = "--unguided", description = "Run only new random programs.")
    private boolean unguided;

    @Option(names = "--lcov", paramLabel = "FILE", description = "Write the lines that ran.")
    private @Nullable Path lcov;

    @Override
    Search.Result measure(VmConfig vm, Capabilities features, Search.Result start) throws IOException {
        LineTable table = lineTable(vm);
        List<String> files = table.paths().stream()
                .filter(path -> path.matches("(mm/\\w+|arch/arm64/(mm/\\w+|kernel/mte))\\.c"))
                .toList();
        Campaign campaign = new Campaign(vm, features, seed, baseline(features), null, !unguided);
        CpuBudget budget = new CpuBudget(seconds, stop()) {
            @Override
            public boolean shrinks() {
                return false;
            }
        };
        Search.Result result = start;
        while (!budget.enough() && result.errors().isEmpty()) {
            result = result.plus(List.of(Session.run(campaign, result.task(0, 1, CALLS_PER_SESSION), budget)));
            long spent = Math.round(budget.spent());
            for (String file : files) {
                row(
                        spent,
                        file,
                        table.ran(file, result.coverage()).cardinality(),
                        table.lines(file).cardinality());
            }
        }
        result.bugs()
                .forEach(bug -> note(bug.count() + " times " + bug.signature().title()
                        + (bug.known()
                                ? ", known"
                                : ": " + keep(features, "unexplained-" + System.nanoTime(), bug.finding()))));
        Path report = lcov;
        if (report != null) {
            Output.write(report, lcov(table, result.coverage()));
        }
        return result;
    }

    private static String lcov(LineTable table, BitSet coverage) {
        return table.paths().stream()
                .filter(path -> path.matches("(mm|arch/arm64)/.*"))
                .map(file -> CoverageReport.lcov(file, table.lines(file).stream(), table.ran(file, coverage)::get))
                .collect(Collectors.joining());
    }
}
