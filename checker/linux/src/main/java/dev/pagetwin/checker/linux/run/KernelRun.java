package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.oracle.Probe;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Judge;
import dev.pagetwin.checker.kernel.triage.Judgement;
import dev.pagetwin.checker.kernel.triage.Signature;
import dev.pagetwin.checker.kernel.vm.GuestException;
import dev.pagetwin.checker.kernel.vm.VmPool;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Baseline;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** What all commands on a booted {@link KernelTarget} share. Results accumulate, so that a failure of QEMU loses none. */
final class KernelRun {

    /** The name of the test that fails if the kernel crashes with no program running. */
    static final String BOOT = "boot";

    /**
     * The outcome of a command.
     *
     * @param kernel null if it did not boot
     * @param coverage the instructions that ran in boots, probes, replays and the search
     * @param regressions the new failures, by the name of their test
     * @param samples programs that stand for the searches: the failing ones, and some for each path through the patch
     */
    record Done(
            @Nullable Capabilities kernel, BitSet coverage, Map<String, Finding> regressions, List<Program> samples) {}

    private final KernelTarget target;
    private final RunContext context;
    private final Runner runner;
    private final @Nullable Runner base;
    private final Capabilities kernel;
    private final List<Signature> baseline;
    private final KernelSummary summary;
    private final KernelFailures failures;
    private final Judge judge;
    private final Map<String, Finding> regressions = new LinkedHashMap<>();
    private final List<Bug> reported = new ArrayList<>();
    private final List<Program> samples = new ArrayList<>();

    private KernelRun(
            KernelTarget target,
            RunContext context,
            Runner runner,
            @Nullable Runner base,
            Capabilities kernel,
            KernelSummary summary) {
        this.target = target;
        this.context = context;
        this.runner = runner;
        this.base = base;
        this.kernel = kernel;
        this.baseline = baseline(target, context, summary);
        this.summary = summary;
        this.failures = new KernelFailures(target, kernel, context, false);
        this.judge = new Judge(runner, kernel, base, target.vm().changedCode(), baseline, context.stop());
    }

    /** Boots and probes a kernel that has no base, and runs the command if the kernel can be tested. */
    static Done run(KernelTarget target, RunContext context, KernelSummary summary, Consumer<KernelRun> command) {
        try (VmPool vms = new VmPool(target.vm());
                Runner runner = new Runner(vms)) {
            return run(target, runner, null, context, summary, command);
        }
    }

    /** The same on the caller's runners of the target's kernel and of its base. */
    static Done run(
            KernelTarget target,
            Runner runner,
            @Nullable Runner base,
            RunContext given,
            KernelSummary summary,
            Consumer<KernelRun> command) {
        RunContext context = OverallProgress.in(given);
        KernelRun run = null;
        Capabilities kernel = null;
        try {
            context.progress().at("booting", 0, 0);
            target.vm().refusedSettings(runner.vm()).forEach((setting, error) -> {
                throw new BadInput("--set " + setting + ": the kernel returns " + error
                        + (error.equals("ENOENT")
                                ? ", expected a file that it has"
                                : ", expected a value that it takes"));
            });
            String slow = runner.vm().slowBecause();
            if (slow != null) {
                summary.line(Topic.NOTE, "each return to the initial state costs a boot: " + slow);
            }
            kernel = Probe.features(runner);
            if (summary.testable(kernel)) {
                summary.unmonitored(target.vm());

                run = new KernelRun(target, context, runner, base, kernel, summary);
                command.accept(run);
                summary.known(run.reported);
            }
        } catch (GuestException e) {
            summary.add(guestError(String.valueOf(e.getMessage()), context));
        } catch (Runner.Crash crash) {
            summary.add(TestResult.of(BOOT, Verdict.FAIL, crash.failure().text())
                    .withSignature("boot: " + crash.failure().title())
                    .withDetail(crash.failure().detail()));
            // A baseline may accept the crash, but that must not make the run pass.
            summary.add(TestResult.of("run", Verdict.INCONCLUSIVE, "the kernel crashed with no program running"));
        }
        return new Done(
                kernel,
                runner.coverage(),
                run == null ? Map.of() : run.regressions,
                run == null ? List.of() : run.samples);
    }

    /** Ctrl-C in a terminal also ends QEMU. */
    private static TestResult guestError(String message, RunContext context) {
        return TestResult.of("guest", Verdict.INCONCLUSIVE, context.stop().requested() ? "interrupted" : message);
    }

    private static List<Signature> baseline(KernelTarget target, RunContext context, KernelSummary summary) {
        Stream<Baseline> baselines = Stream.of(context.baseline());
        // By identity: an empty file of the user's turns the default off.
        if (!target.known().isEmpty() && context.baseline() == Baseline.NONE) {
            baselines = target.known().stream().map(Baseline::read);
            if (target.base() == null) {
                summary.line(
                        Topic.BASELINE,
                        "counterexamples/known/"
                                + (target.known().size() == 1
                                        ? target.known().get(0).getFileName()
                                        : "*") + "; --baseline replaces it");
            }
        }
        return baselines
                .flatMap(baseline -> baseline.signatures().stream())
                .distinct()
                .sorted()
                .map(Signature::parse)
                .toList();
    }

    /** Whether a kernel without a base is known to have every failure with this title. */
    boolean lists(String title) {
        return base == null
                && baseline.stream().anyMatch(known -> known.toString().equals(title));
    }

    KernelTarget target() {
        return target;
    }

    RunContext context() {
        return context;
    }

    KernelSummary summary() {
        return summary;
    }

    Capabilities features() {
        return kernel;
    }

    Runner runner() {
        return runner;
    }

    @Nullable
    Runner base() {
        return base;
    }

    Judge judge() {
        return judge;
    }

    KernelFailures failures() {
        return failures;
    }

    /** The work of the judge so far; see {@link Runner#cost}. */
    long cost() {
        return runner.cost() + (base == null ? 0 : base.cost());
    }

    /** Adds to {@link Done#samples}. */
    void sample(Program program) {
        samples.add(program);
    }

    /** Reports a bug that a strategy has found, and writes its counterexample. */
    void report(Bug bug, String strategy) {
        if (bug.known() || reported.stream().noneMatch(seen -> seen.covers(bug))) {
            TestResult test = failures.found(bug);
            // Even the strategy says something about the trigger of a security bug.
            add(
                    bug,
                    failures.of(bug).withheld(bug.finding())
                            ? test
                            : test.withDetail(test.detail().stripTrailing() + "\nFound by: " + strategy));
        }
    }

    /** The threads of a search take over the VMs that are booted already. */
    void releaseVms() {
        runner.close();
        if (base != null) {
            base.close();
        }
    }

    void add(Bug bug, TestResult test) {
        summary.add(test);
        reported.add(bug);
        if (failures.of(bug).unreleased() && !context.baseline().accepts(test.signature())) {
            regressions.put(test.name(), bug.finding());
            samples.add(0, bug.finding().program());
        }
    }

    /** Reports which of these failures of the base are gone. A patch that fails has fixed nothing. */
    void findFixed(List<Finding> ofBase) {
        if (regressions.isEmpty() && !context.stop().requested()) {
            summary.fixed(ofBase.stream().flatMap(this::fixed).toList());
        }
    }

    /** A fix is a failure that would be new if the patch were taken back, and that this run has not met elsewhere. */
    private Stream<Finding> fixed(Finding ofBase) {
        Runner unpatched = base;
        if (unpatched == null
                || !PatchVerdict.canShowFix(ofBase)
                || reported.stream().anyMatch(bug -> bug.finding().failure().sameAs(ofBase.failure()))
                || ofBase.repeatedOn(runner) != null) {
            return Stream.empty();
        }
        Judge reversed = new Judge(unpatched, kernel, runner, new BitSet(), baseline, context.stop());
        return reversed.judge(ofBase, true) instanceof Judgement.New gone ? Stream.of(gone.finding()) : Stream.empty();
    }
}
