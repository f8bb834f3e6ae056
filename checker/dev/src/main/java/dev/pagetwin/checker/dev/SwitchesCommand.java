package dev.pagetwin.checker.dev;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Probe;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.search.Session;
import dev.pagetwin.checker.kernel.search.Statistics;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Shrinker;
import dev.pagetwin.checker.kernel.triage.Timing;
import dev.pagetwin.checker.kernel.vm.GuestException;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.spec.syscall.Program;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** {@code pagetwin-dev switches}. */
@CommandLine.Command(
        name = "switches",
        header = "Search for the bugs that a kernel has behind switches.",
        description =
                "The boot parameter seeded_bug=LIST turns them on; see checker/bench/kernel. A bug is found if a program fails with its switch alone and passes with none. Prints its number, the CPU seconds of search with it on, and the failure.",
        footer = {"", "Example:", "  pagetwin-dev switches --kernel Image --switches 1,2,3"})
final class SwitchesCommand extends KernelBenchmark {
    @Option(names = "--switches", paramLabel = "N", split = ",", description = "The bugs to search for.")
    private List<Integer> switches = new ArrayList<>();

    @Option(
            names = "--alone",
            paramLabel = "CALLS",
            description = "First search for each bug by itself with so many calls.")
    private int alone;

    /** The CPU seconds of each bug that is not found yet. */
    private final Map<Integer, Double> open = new TreeMap<>();

    @Override
    Search.Result measure(VmConfig vm, Capabilities features, Search.Result start) throws IOException {
        if (switches.isEmpty()) {
            throw new BadInput("found no --switches, expected numbers");
        }
        switches.forEach(number -> open.put(number, 0.0));
        Campaign clean = new Campaign(vm, features, seed, baseline(features), null, true);
        Search.Result result = start;
        for (int number : alone > 0 ? switches : List.<Integer>of()) {
            try {
                search(clean, List.of(number), start, alone, seconds);
                if (open.containsKey(number) && !stop().requested()) {
                    probe(clean, number);
                }
            } catch (GuestException e) {
                // It would end every batch too.
                note("switch " + number + " is left out: " + e.getMessage());
                open.remove(number);
            }
        }
        while (!stop().requested()
                && result.errors().isEmpty()
                && open.values().stream().anyMatch(spent -> spent < seconds)) {
            result = search(
                    clean,
                    List.copyOf(open.keySet()),
                    result,
                    CALLS_PER_SESSION,
                    seconds - Collections.min(open.values()));
        }
        open.forEach((number, spent) -> row(number, Math.round(spent), "missed"));
        return result;
    }

    /** As with {@code --linux}, a feature that stops working is a failure. */
    private void probe(Campaign clean, int number) {
        try (Runner runner = new Runner(with(clean, List.of(number)))) {
            Probe.features(runner).missing().keySet().stream()
                    .filter(clean.kernel()::has)
                    .findFirst()
                    .ifPresent(feature -> found(number, "lost " + feature.text()));
        }
    }

    private void found(int number, String title) {
        Double spent = open.remove(number);
        if (spent != null) {
            row(number, Math.round(spent), title);
        }
    }

    /** One session, up to the first failure that the kernel without switches does not have. */
    private Search.Result search(Campaign clean, List<Integer> batch, Search.Result before, long calls, double limit) {
        List<Finding> found = new ArrayList<>();
        CpuBudget budget = new CpuBudget(limit, () -> stop().requested() || !found.isEmpty()) {
            @Override
            public boolean shrinks() {
                return false;
            }

            @Override
            public void found(Bug bug) {
                if (!bug.known()) {
                    found.add(bug.finding());
                }
            }
        };
        Campaign campaign = new Campaign(with(clean, batch), clean.kernel(), seed, clean.baseline(), clean.vm(), true);
        Search.Result result = before;
        try {
            result = before.plus(List.of(Session.run(campaign, before.task(0, 1, calls), budget)));
            result.bugs().removeIf(bug -> !bug.known());
        } catch (Runner.Crash crash) {
            found.add(new Finding(Program.parse("setup; mmap"), crash.failure()));
            result.statistics().add(Statistics.SESSIONS, 1);
        }
        double spent = budget.spent();
        batch.forEach(number -> open.merge(number, spent, Double::sum));
        found.forEach(finding -> blame(clean, batch, finding));
        note(String.format(
                Locale.ROOT,
                "%d bugs on: %.0f s of search, %.0f s to tell which failed; %,d calls so far",
                batch.size(),
                spent,
                budget.spent() - spent,
                result.statistics().get("calls")));
        return result;
    }

    private void blame(Campaign clean, List<Integer> batch, Finding raw) {
        Finding finding = raw;

        if (batch.size() > 1) {
            // A short program replays faster and more reliably.
            try (Runner runner = new Runner(with(clean, batch))) {
                long end = System.nanoTime() + Duration.ofSeconds(5).toNanos();
                finding = Shrinker.shrink(
                        runner, clean.kernel(), () -> System.nanoTime() > end, raw, any -> true, any -> false);
            }
        }
        Finding confirmed = replay(clean, batch, finding);
        if (confirmed == null) {
            note("does not repeat: " + keep(clean.kernel(), "unexplained-" + System.nanoTime(), finding));
            return;
        }
        int first = 0;
        for (int passing = batch.size(); passing - first > 1; ) {
            int middle = (first + passing) / 2;
            if (replay(clean, batch.subList(middle, batch.size()), confirmed) == null) {
                passing = middle;
            } else {
                first = middle;
            }
        }
        int number = batch.get(first);
        boolean single = batch.size() == 1 || replay(clean, List.of(number), confirmed) != null;
        if (!single || replay(clean, List.of(), confirmed) != null) {
            note("not caused by one switch: " + keep(clean.kernel(), "unexplained-" + System.nanoTime(), confirmed));
            return;
        }
        keep(clean.kernel(), "switch-" + number, confirmed);
        found(number, confirmed.failure().title());
    }

    /** From the initial state. Null if the program passes, or only shows a bug of another kind. */
    private static @Nullable Finding replay(Campaign clean, List<Integer> on, Finding finding) {
        try (Runner runner = new Runner(with(clean, on))) {
            Outcome outcome = Timing.replay(runner, finding);
            Failure failure = outcome.failure();
            return failure == null
                            || !on.isEmpty()
                                    && failure.source() != finding.failure().source()
                    ? null
                    : new Finding(finding.earlier(), outcome.program(), failure);
        } catch (Runner.Crash crash) {
            return new Finding(finding.program(), crash.failure());
        }
    }

    private static VmConfig with(Campaign clean, List<Integer> on) {
        return on.isEmpty()
                ? clean.vm()
                : clean.vm()
                        .withParameters(on.stream()
                                .map(Object::toString)
                                .collect(Collectors.joining(
                                        ",", "seeded_bug=", " " + clean.vm().parameters())));
    }
}
