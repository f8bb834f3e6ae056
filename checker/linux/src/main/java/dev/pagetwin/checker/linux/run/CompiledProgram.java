package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.kbuild.ProgramBuilder;
import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.ProgramMonitor;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.triage.ProgramJudge;
import dev.pagetwin.checker.linux.triage.ProgramJudge.Blame;
import dev.pagetwin.checker.linux.triage.ProgramJudge.Problem;
import dev.pagetwin.checker.linux.triage.TestOutput;
import dev.pagetwin.checker.linux.vm.GuestException;
import dev.pagetwin.checker.linux.vm.VmConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A user's program that is ready to run.
 *
 * @param archive what it adds to the initramfs
 * @param old whether it is a selftest that the base has too. Many of those have cases that this guest cannot pass.
 */
public record CompiledProgram(String name, byte[] archive, boolean old) {
    /** The instructions that one run may take. */
    private static final long BUDGET = 20_000_000_000L;

    /** In each node. Selftests use far more memory than a search. */
    private static final int MORE_MEGABYTES = 192;

    private static final String HUGETLB_POOL = "hugepagesz=2M hugepages=16 ";
    private static final int LINES_SHOWN = 30;
    private static final int LOG_LINES_SHOWN = 10;

    /** Runs it in guests of its own. Returns the instructions that it ran on the base. */
    BitSet run(KernelRun run) {
        BitSet ranOnBase = new BitSet();
        VmConfig vm = run.target().vm();
        VmConfig baseVm = run.target().base();
        Directories.beside(Directories.parent(vm.initramfs()), work -> {
            Path initramfs = ProgramBuilder.initramfs(vm, archive, work);
            try (Runner tested = new Runner(guest(vm, initramfs));
                    Runner base = new Runner(guest(baseVm == null ? vm : baseVm, initramfs))) {
                report(
                        run,
                        ProgramJudge.of(
                                on(tested, "", run.context()),
                                baseVm == null ? null : on(base, " on the base", run.context())));
                run.runner().coverage().or(tested.coverage());
                ranOnBase.or(base.coverage());
            } catch (GuestException e) {
                run.summary().add(KernelRun.guestError(name, e, run.context()));
            }
        });
        return ranOnBase;
    }

    private VmConfig guest(VmConfig vm, Path initramfs) {
        return vm.enlarged(initramfs, MORE_MEGABYTES + (archive.length >> 23 << 3))
                .withParameters((vm.parameters().contains("hugepages=") ? "" : HUGETLB_POOL) + vm.parameters());
    }

    private ProgramJudge.Kernel on(Runner runner, String where, RunContext context) {
        return (start, leaks) -> ProgramMonitor.run(runner, start, leaks, BUDGET, done -> {
            context.progress()
                    .at(
                            name + where + ", start time " + (start + 1) + ", " + done / 1_000_000
                                    + " million instructions",
                            0,
                            0);
            return !context.stop().requested();
        });
    }

    private void report(KernelRun run, ProgramJudge judged) {
        boolean withheld = judged.problems().stream().anyMatch(problem -> withholds(judged, problem));
        Path directory =
                withheld ? run.target().privateDirectory() : run.context().out();
        Path file = directory.resolve(String.format(
                Locale.ROOT, "%.100s.log", name.replaceAll("\\W+", "-").replaceFirst("^-", "")));
        List<String> output = judged.run()
                .output()
                .lines()
                .map(line -> line.replaceAll("[^\t -~]", "?"))
                .toList();
        List<String> log =
                judged.run().log().lines().map(line -> "  kernel: " + line).toList();
        List<String> lines = new ArrayList<>();
        if (withheld) {
            lines.add(Redaction.ADVICE.replace("calls", "details"));
        } else {
            output.stream().skip(Math.max(0, output.size() - LINES_SHOWN)).forEach(line -> lines.add("  | " + line));
            log.stream().limit(LOG_LINES_SHOWN).forEach(lines::add);
        }
        if (judged.run().failures().stream().anyMatch(one -> one.kind() == Failure.Kind.LEAK)) {
            lines.add("  A mount, cgroup or file in /dev that each run leaves behind is a leak too.");
        }
        List<String> complete = new ArrayList<>(output);
        complete.addAll(log);
        judged.run().failures().forEach(one -> complete.add(one.text() + "\n" + one.detail()));
        if ((withheld || output.size() > LINES_SHOWN || log.size() > LOG_LINES_SHOWN)
                && run.failures().write(file, String.join("\n", complete) + "\n", withheld)) {
            lines.add("  complete output: " + file);
        }
        Optional.ofNullable(judged.onBase()).ifPresent(base -> lines.add("  base: " + summary(base)));
        lines.addAll(Wrap.words("  ", "checked: " + judged.run().checked()));
        List<TestResult> tests = results(judged);
        tests.replaceAll(test -> test.isNewFailure() && run.lists(test.signature()) ? test.asKnown() : test);
        if (judged.run().waitStatus() < 0
                && tests.stream()
                        .allMatch(
                                test -> test.known() || run.context().baseline().accepts(test.signature()))) {
            tests.add(TestResult.of(name, Verdict.INCONCLUSIVE, "a known failure has ended the program"));
        }
        TestResult last = tests.remove(tests.size() - 1);
        tests.forEach(run.summary()::add);
        run.summary()
                .show(last.withDetail(
                        (last.detail().isEmpty() ? "" : last.detail() + "\n") + String.join("\n", lines)));
        for (Problem problem : judged.problems()) {
            if (problem.blame() == Blame.KNOWN) {
                run.summary().line(Topic.KNOWN, name + ": " + text(judged, problem));
                run.summary().caveat(name + " fails on the base too");
            }
        }
    }

    /** One for each problem that decides the verdict, or else one for the whole program. */
    List<TestResult> results(ProgramJudge judged) {
        List<TestResult> tests = new ArrayList<>();
        for (Problem problem : judged.problems()) {
            Failure failure = problem.failure();
            String doubt = switch (problem.blame()) {
                case NEW ->
                    old && failure == null && judged.onBase() == null
                            ? "; without a base, this guest may be the cause"
                            : "";
                case KNOWN -> "; the base fails too";
                case UNSTEADY -> "; it depends on the start time";
                case UNCOMPARED -> "; the program does not finish on the base";
            };
            // The test of a new interface fails on the base in any case, so that excuses nothing.
            if (problem.blame() != Blame.KNOWN
                    || failure == null && !old
                    || judged.run().waitStatus() < 0) {
                tests.add(TestResult.of(
                                name,
                                doubt.isEmpty() ? Verdict.FAIL : Verdict.INCONCLUSIVE,
                                text(judged, problem) + doubt)
                        .withSignature(
                                failure == null ? name + ": " + problem.name().replace(" with ", ", ") : problem.name())
                        .withDetail(failure == null || withholds(judged, problem) ? "" : failure.detail()));
            }
        }
        if (!judged.run().unfinished().isEmpty()) {
            tests.add(TestResult.of(
                    name,
                    Verdict.INCONCLUSIVE,
                    "the program has used up its " + judged.run().unfinished()));
        } else if (tests.isEmpty()) {
            tests.add(TestResult.of(
                    name,
                    TestOutput.of(judged.run()).passedAny() ? Verdict.PASS : Verdict.SKIP,
                    summary(judged.run())));
        }
        return tests;
    }

    private static String summary(Execution run) {
        Stream<String> own = Stream.of(
                run.waitStatus() < 0 ? "did not finish" : TestOutput.of(run).summary());
        return Stream.concat(own, run.failures().stream().map(Failure::title)).collect(Collectors.joining("; "));
    }

    private static String text(ProgramJudge judged, Problem problem) {
        return withholds(judged, problem) ? problem.name() : problem.text();
    }

    /** See {@link Redaction}. Every failure that the monitors find may be a security bug. */
    private static boolean withholds(ProgramJudge judged, Problem problem) {
        return problem.failure() != null && (judged.onBase() == null || problem.blame() != Blame.NEW);
    }
}
