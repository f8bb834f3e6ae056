package dev.pagetwin.checker.dev;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Judge;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.kernel.vm.VmPool;
import dev.pagetwin.spec.syscall.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** {@code pagetwin-dev collect}. */
@CommandLine.Command(
        name = "collect",
        header = "Collect several failures of each bug that a kernel has behind a switch.",
        description =
                "Searches for each bug with one thread and with two, and keeps the first failures, whether they repeat or not. Prints the bug, the threads, the counterexample and its failure. See checker/bench/kernel/repeat.py.",
        footer = {"", "Example:", "  pagetwin-dev collect --kernel Image --switches 1,2,3 --seconds 60"})
final class CollectCommand extends KernelBenchmark {
    /** In calls. Shorter programs are cheap to replay, and shrinking would make them all alike. */
    private static final int LONG = 50;

    private static final int SHRINKING_COST = 4000;

    @Option(names = "--switches", paramLabel = "N", split = ",", required = true, description = "The bugs.")
    private List<Integer> switches = new ArrayList<>();

    @Override
    Search.Result measure(VmConfig vm, Capabilities features, Search.Result start) {
        try (Runner clean = new Runner(vm)) {
            for (int number : switches) {
                VmConfig seeded = vm.withParameters("seeded_bug=" + number + " " + vm.parameters());
                try (VmPool vms = new VmPool(seeded)) {
                    for (int threads = 1; threads <= 2; threads++) {
                        Campaign campaign =
                                new Campaign(seeded, features, seed + threads, baseline(features), null, true);
                        for (Finding raw : search(campaign, start, new Search.Threads(threads, threads, vms, null))) {
                            report(number, threads, features, shortened(vms, features, raw), clean);
                        }
                    }
                }
            }
        }
        return start;
    }

    private List<Finding> search(Campaign campaign, Search.Result start, Search.Engine engine) {
        int wanted = 1 + engine.width();
        List<Finding> found = new CopyOnWriteArrayList<>();
        CpuBudget budget = new CpuBudget(seconds, () -> stop().requested() || found.size() >= wanted) {
            @Override
            public boolean shrinks() {
                return false;
            }

            @Override
            public void hit(Finding raw) {
                found.add(raw);
            }
        };
        List<Program> programs = new ArrayList<>(start.corpus().imported());
        Collections.shuffle(programs, new Random(campaign.seed()));
        Search.run(campaign, Search.Result.initial(programs), Long.MAX_VALUE, engine, budget)
                .errors()
                .forEach(this::note);
        return found.subList(0, Math.min(found.size(), wanted));
    }

    /** A failure that does not repeat comes back as it is, and so counts against the benchmark. */
    private Finding shortened(VmPool vms, Capabilities features, Finding raw) {
        try (Runner runner = new Runner(vms)) {
            return new Judge(runner, features, null, new BitSet(), List.of(), () -> runner.cost() > SHRINKING_COST)
                    .judge(raw, raw.program().calls().size() > LONG)
                    .finding();
        }
    }

    private void report(int number, int threads, Capabilities features, Finding finding, Runner clean) {
        if (finding.repeatedOn(clean) != null) {
            note("left out, as it fails with no switch too: "
                    + finding.failure().title());
            return;
        }
        String name = "switch-" + number + "-"
                + Integer.toHexString(finding.programs().toString().hashCode());
        Path file = keep(features, name, finding);
        row(number, threads, file, finding.failure().text());
    }
}
