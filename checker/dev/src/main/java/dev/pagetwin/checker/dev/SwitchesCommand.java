package dev.pagetwin.checker.dev;

import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.kernel.fuzz.Bug;
import dev.pagetwin.checker.kernel.fuzz.Campaign;
import dev.pagetwin.checker.kernel.fuzz.Capabilities;
import dev.pagetwin.checker.kernel.fuzz.Failure;
import dev.pagetwin.checker.kernel.fuzz.Finding;
import dev.pagetwin.checker.kernel.fuzz.Outcome;
import dev.pagetwin.checker.kernel.fuzz.Replayer;
import dev.pagetwin.checker.kernel.fuzz.Runner;
import dev.pagetwin.checker.kernel.fuzz.Search;
import dev.pagetwin.checker.kernel.fuzz.Session;
import dev.pagetwin.checker.kernel.fuzz.Shrinker;
import dev.pagetwin.checker.kernel.fuzz.Statistics;
import dev.pagetwin.checker.kernel.text.KernelCex;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.spec.syscall.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** {@code pagetwin dev switches}. */
@CommandLine.Command(
        name = "switches",
        header = "Search for the bugs that a kernel has behind switches.",
        description =
                "The boot parameter seeded_bug=LIST turns them on; see checker/bench/kernel. A bug is found if a program fails with its switch alone and passes with none. Prints its number, the CPU seconds of search with it on, and the failure.",
        footer = {"", "Example:", "  pagetwin dev switches --kernel Image --switches 1,2,3"})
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
    Search.Result measure(VmConfig vm, Capabilities features, Search.Result start) {
        if (switches.isEmpty()) {
            throw new BadInput("found no --switches, expected numbers");
        }
        switches.forEach(number -> open.put(number, 0.0));
        Campaign clean = new Campaign(vm, features, seed, baseline(features), null, true);
        Search.Result result = start;
        for (int number : alone > 0 ? switches : List.<Integer>of()) {
            search(clean, List.of(number), start, alone, seconds);
        }
        SplittableRandom random = new SplittableRandom(seed);
        while (!stop().requested()
                && result.errors().isEmpty()
                && open.values().stream().anyMatch(spent -> spent < seconds)) {
            // One bug can hide another, so each boot leaves some out.
            List<Integer> batch = new ArrayList<>(open.keySet());
            batch.removeIf(number -> open.getOrDefault(number, 0.0) >= seconds || random.nextInt(10) == 0);
            if (!batch.isEmpty()) {
                result = search(clean, batch, result, CALLS_PER_SESSION, seconds - Collections.min(open.values()));
            }
        }
        open.forEach((number, spent) -> row(number, Math.round(spent), "missed"));
        return result;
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
        List<Integer> left = batch;
        if (batch.size() > 1 && !raw.failure().crashed()) {
            // A short program replays faster and more reliably. Shrinking a crash would take more boots than it saves.
            try (Runner runner = new Runner(with(clean, batch))) {
                long end = System.nanoTime() + Duration.ofSeconds(5).toNanos();
                finding = Shrinker.shrink(runner, clean.kernel(), () -> System.nanoTime() > end, raw);
            }
        }
        boolean repeats = batch.size() == 1 || replay(clean, batch, finding) != null;
        while (repeats && left.size() > 1) {
            List<Integer> half = left.subList(0, left.size() / 2);
            left = replay(clean, half, finding) != null ? half : left.subList(half.size(), left.size());
        }
        Finding confirmed = repeats ? replay(clean, left, finding) : null;
        if (confirmed == null || replay(clean, List.of(), confirmed) != null) {
            note("not caused by one switch: " + keep(clean, "unexplained-" + System.nanoTime(), finding));
            return;
        }
        Double spent = open.remove(left.get(0));
        if (spent != null) {
            keep(clean, "switch-" + left.get(0), confirmed);
            row(left.get(0), Math.round(spent), confirmed.failure().title().replaceAll("_without(_\\d+)+", ""));
        }
    }

    private Path keep(Campaign clean, String name, Finding finding) {
        Path file = cache.cache().privateDirectory().resolve(name + Counterexamples.ENDING);
        Output.write(
                file,
                new KernelCex(
                                clean.kernel().release(),
                                clean.kernel().pageSize(),
                                "pagetwin replay " + kernel.words() + " " + file,
                                finding)
                        .print());
        return file;
    }

    /** From a fresh boot. Null if the program passes, or only shows a bug of another kind. */
    private static @Nullable Finding replay(Campaign clean, List<Integer> on, Finding finding) {
        try (Runner runner = new Runner(with(clean, on))) {
            Outcome outcome = Replayer.replay(runner, clean.kernel(), finding.program());
            Failure failure = outcome.failure();
            return failure == null || !on.isEmpty() && !finding.failure().excusedBy(failure)
                    ? null
                    : new Finding(outcome.program(), failure);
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
