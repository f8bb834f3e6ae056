package dev.pagetwin.checker.memory.runner;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.memory.Ability;
import dev.pagetwin.checker.memory.Chain;
import dev.pagetwin.checker.memory.Chains;
import dev.pagetwin.checker.memory.FailureKind;
import dev.pagetwin.checker.memory.FailureKind.Step;
import dev.pagetwin.checker.memory.Futures;
import dev.pagetwin.checker.memory.KindSearch;
import dev.pagetwin.checker.memory.MemoryTally;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.sessions.JqwikSession;

/** One run of {@code pagetwin memory}. */
public final class RunnerCheck {
    /** Twenty of each turn. */
    private static final int CHAINS = 320;

    /** A baseline must also have the rare kinds that another seed may meet. */
    private static final int CHAINS_FOR_A_BASELINE = 5 * CHAINS;

    /** Instances of the runner for the search, beside the one for shrinking. */
    private static final int SPARES = 2;

    private static final int C_FILES_AT_ONCE = 2;

    private final List<String> command;
    private final DriverCompiler driverCompiler;
    private final Driver driver;
    private final RunContext context;

    /** With spares, the search goes on while a C file runs, since one that hangs takes seconds. */
    private final ExecutorService background = Executors.newFixedThreadPool(
            C_FILES_AT_ONCE, Thread.ofPlatform().daemon().factory());

    /** Whether the C file of a new kind fails under the runner. */
    private final Map<FailureKind, CompletableFuture<Boolean>> running = new LinkedHashMap<>();

    private final Map<FailureKind, Boolean> confirmed = new LinkedHashMap<>();

    private final AtomicInteger programs = new AtomicInteger();

    private List<Driver> spares = List.of();
    private boolean hasTriedSpares;
    private int chains;
    private String obstacle = "";

    private RunnerCheck(List<String> command, DriverCompiler driverCompiler, Driver driver, RunContext context) {
        this.command = command;
        this.driverCompiler = driverCompiler;
        this.driver = driver;
        this.context = context;
    }

    /**
     * @param command the runner, which gets the path of a program as one more argument; empty for this machine
     * @throws BadInput if the compiler or the runner does not work
     * @throws Unsupported if a baseline is to be recorded, and the search ends early
     */
    public static RunResult run(List<String> compiler, List<String> command, Set<Ability> without, RunContext context) {
        AtomicReference<RunResult> result = new AtomicReference<>(RunResult.ofError("interrupted"));
        String scratch = Subprocess.getenv("TMPDIR") instanceof String chosen && !chosen.isEmpty()
                ? chosen
                : System.getProperty("java.io.tmpdir");
        try {
            Directories.withTemporary(Path.of(scratch).toAbsolutePath(), directory -> {
                Runtime.getRuntime().addShutdownHook(new Thread(() -> deleteAtExit(directory)));
                DriverCompiler driverCompiler = new DriverCompiler(compiler, directory);
                context.progress().at("starting the runner", 0, 0);
                try (Driver driver = start(driverCompiler, command, without, context)) {
                    result.set(new RunnerCheck(command, driverCompiler, driver, context).search());
                }
            });
        } catch (SetupException | CancellationException e) {
            if (!context.stop().shouldStop()) {
                throw new BadInput(String.valueOf(e.getMessage()));
            }
        }
        return result.get();
    }

    /** For a second Ctrl-C, which ends the program at once. */
    private static void deleteAtExit(Path directory) {
        try {
            Directories.delete(directory);
        } catch (IOException _) {
            // Nobody is left to tell.
        }
    }

    private static Driver start(
            DriverCompiler driverCompiler, List<String> command, Set<Ability> without, RunContext context) {
        try {
            return new Driver(command, driverCompiler.compileDriver(), without, context.stop());
        } catch (Driver.NoStart e) {
            throw new SetupException(
                    e.getMessage() + "; the driver is a static program for " + driverCompiler.target()
                            + ", which --cc changes",
                    e);
        }
    }

    private RunResult search() {
        KindSearch search =
                new KindSearch(driver, driver.traits, context.baseline().isBeingRecorded(), this::confirm);
        JqwikSession.start();
        try {
            RandomGenerator<Chain> generator = Chains.all().generator(CHAINS);
            Random random = new Random(context.seed());
            long start = System.nanoTime();
            for (double done = 0; done < 1 && !context.stop().shouldStop(); done = shareDone(search, start)) {
                String kinds = search.findings().isEmpty()
                        ? ""
                        : ", " + kindsOfFailure(search.findings().size());
                context.progress().at(Phrases.count(chains, "chain") + kinds, (long) (100 * done), 100);
                search.test(generator.next(random).value());
                chains++;
                collect(search, /* waits= */ false);
            }
            search.finish();
            collect(search, /* waits= */ true);
            confirmAlone(search.findings());
        } catch (CancellationException _) {
            // What has been found so far is reported.
        } catch (SetupException e) {
            obstacle = String.valueOf(e.getMessage());
        } finally {
            JqwikSession.finish();
            background.close();
            spares.forEach(Driver::close);
        }
        chains = search.chains();
        if (context.stop().shouldStop()) {
            obstacle = "interrupted after " + Phrases.count(chains, "chain");
        } else if (obstacle.isEmpty() && !search.tally().hasLoadedAStore()) {
            obstacle = "no chain could store a byte and load it again";
        }
        if (!obstacle.isEmpty() && context.baseline().isBeingRecorded()) {
            throw new Unsupported("INCONCLUSIVE: " + obstacle + "; no baseline is written");
        }
        return resultOf(search.findings(), search.tally());
    }

    private double shareDone(KindSearch search, long start) {
        Budget budget = context.budget();
        if (budget.steps() instanceof Long steps) {
            // A chain counts even if its first call fails.
            return (double) Math.max(chains, search.calls()) / steps;
        }
        return budget.time() instanceof Duration time
                ? (double) (System.nanoTime() - start) / time.toNanos()
                : (double) chains / (context.baseline().isBeingRecorded() ? CHAINS_FOR_A_BASELINE : CHAINS);
    }

    private boolean isKnown(FailureKind finding) {
        return !context.baseline().isBeingRecorded() && finding.isListedBy(context.baseline()::accepts);
    }

    private void confirm(KindSearch search, FailureKind finding) {
        if (isKnown(finding)) {
            return;
        }
        running.put(finding, CompletableFuture.supplyAsync(() -> fails(finding), background));
        // A C file must not take the place that the driver needs after a crash.
        collect(search, /* waits= */ spares.isEmpty());
        // A board on a serial line cannot run twice at once, so only a runner that just has is asked for more.
        if (!hasTriedSpares && !finding.isSilence() && confirmed.getOrDefault(finding, false)) {
            hasTriedSpares = true;
            List<Driver> more = driver.startMore(SPARES + C_FILES_AT_ONCE);
            if (!more.isEmpty()) {
                spares = more.subList(0, SPARES);
                more.subList(SPARES, more.size()).forEach(Driver::close);
                search.runOn(spares);
            }
        }
    }

    private boolean fails(FailureKind finding) {
        String source = FailureProgram.of(finding.signature(), finding.steps(), driver.machine.base());
        String name = "failure-" + programs.getAndIncrement();
        try (RunnerProcess runner = RunnerProcess.start(
                command, driverCompiler.compile(name, source), FailureProgram.VERDICT, context.stop())) {
            Matcher verdict = runner.next(driver.patience.full());
            if (verdict == null) {
                return finding.isSilence();
            }
            runner.awaitEnd();
            return !finding.isHang() && verdict.group().startsWith("FAIL");
        }
    }

    private void collect(KindSearch search, boolean waits) {
        for (Map.Entry<FailureKind, CompletableFuture<Boolean>> entry : List.copyOf(running.entrySet())) {
            FailureKind finding = entry.getKey();
            if (waits || entry.getValue().isDone()) {
                boolean hasFailed = Futures.await(entry.getValue());
                running.remove(finding);
                confirmed.put(finding, hasFailed);
                if (finding.isHang() && !hasFailed && driver.patience.grow()) {
                    search.withdraw(finding);
                } else {
                    context.progress().line("found " + finding.signature());
                }
            }
        }
    }

    /** The runner may have had no place for a C file beside the driver. */
    private void confirmAlone(List<FailureKind> findings) {
        driver.close();
        for (FailureKind finding : findings) {
            confirmed.computeIfPresent(finding, (_, hasFailed) -> hasFailed || fails(finding));
        }
    }

    private RunResult resultOf(List<FailureKind> findings, MemoryTally tally) {
        List<TestResult> tests = new ArrayList<>();
        findings.forEach(finding -> tests.add(report(finding)));
        long known = findings.stream()
                .filter(finding -> context.baseline().isBeingRecorded() || isKnown(finding))
                .count();
        List<String> tested = tally.describe(List.of());
        if (known == findings.size() || !obstacle.isEmpty()) {
            tests.add(RunnerVerdicts.ofChains(tested.getFirst(), obstacle));
        }

        List<String> summary = new ArrayList<>();
        tested.forEach(line -> summary.addAll(Wrap.words("", line)));
        if (tally.chains() < chains) {
            summary.add("ended early by a failure: " + Phrases.count(chains - tally.chains(), "further chain"));
        }
        String conclusion;
        if (known < findings.size()) {
            conclusion = kindsOfFailure(findings.size() - known) + (known == 0 ? "" : ", besides " + known + " known");
            conclusion += obstacle.isEmpty() ? "" : "; " + obstacle;
        } else if (!obstacle.isEmpty()) {
            conclusion = obstacle;
        } else {
            conclusion = known == 0
                    ? "no failure in " + Phrases.count(chains, "chain")
                    : "no new failure in " + Phrases.count(chains, "chain") + ", and "
                            + Phrases.count(known, "known kind");
        }
        return new RunResult(tests, summary, conclusion, /* json= */ null, /* html= */ null);
    }

    private static String kindsOfFailure(long count) {
        return Phrases.count(count, "kind") + " of failure";
    }

    private TestResult report(FailureKind finding) {
        List<Step> steps = finding.steps();
        String detail = CCalls.listing(steps);
        if (!finding.repeats()) {
            detail += "\nThese calls did not fail again, and so are not shrunk.";
        }
        if (!isKnown(finding) && !confirmed.getOrDefault(finding, false)) {
            detail += confirmed.containsKey(finding)
                    ? "\nThe C file does not repeat the failure."
                    : "\nThe search ended before the C file had run.";
        }
        boolean isKnown = context.baseline().isBeingRecorded() || isKnown(finding);
        TestResult test = RunnerVerdicts.ofKind(finding.signature(), CCalls.sentence(finding, steps), isKnown)
                .withDetail(detail);
        if (isKnown(finding)) {
            return test;
        }
        String text = FailureProgram.of(finding.signature(), steps, driver.machine.base());
        Path file = Output.freeName(context.out().resolve(fileNameOf(finding.signature())), text);
        return context.tryWrite(() -> Output.writeOwn(file, text)) ? test.withCounterexample(file) : test;
    }

    private static String fileNameOf(String signature) {
        String words =
                signature.replaceFirst(" \\(.*", "").toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-");
        return words + "-" + Digest.of(signature).substring(0, 4) + ".c";
    }
}
