package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.report.Redaction;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.triage.ProgramJudge;
import dev.pagetwin.checker.linux.triage.ProgramJudge.Blame;
import dev.pagetwin.checker.linux.triage.ProgramJudge.Problem;
import dev.pagetwin.checker.linux.triage.TestOutput;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Reports the judged runs of a user's program. */
record ProgramReport(CompiledProgram program, ProgramJudge judged) {
    private static final int OUTPUT_LINES_SHOWN = 30;
    private static final int LOG_LINES_SHOWN = 10;
    private static final Pattern ADDRESS_BITS = Pattern.compile("CONFIG_ARM64_VA_BITS=(\\d\\d)");
    private static final int USUAL_ADDRESS_BITS = 48;

    /** Adds the results to a run's summary. The last of them shows the program's output. */
    void addTo(KernelRun run) {
        List<TestResult> tests = results();
        tests.replaceAll(test -> test.isNewFailure() && run.lists(test.signature()) ? test.asKnown() : test);
        boolean allExcused = tests.stream()
                .allMatch(test -> test.known() || run.context().baseline().accepts(test.signature()));
        if (allExcused && !hasEnded(judged.run())) {
            tests.add(result(Verdict.INCONCLUSIVE, "a known failure has ended the program"));
        }
        TestResult last = tests.remove(tests.size() - 1);
        tests.forEach(run.summary()::add);
        String ownDetail = last.detail().isEmpty() ? "" : last.detail() + "\n";
        run.summary().show(last.withDetail(ownDetail + String.join("\n", detail(run))));

        run.summary().review(judged.run().forReview());
        for (Problem problem : judged.problems()) {
            if (problem.blame() == Blame.KNOWN) {
                run.summary().line(Topic.KNOWN, program.name() + ": " + text(problem));
                run.summary().caveat(program.name() + " fails on the base too");
            }
        }
    }

    /** A result for each problem that decides the verdict, or else one for the whole program. */
    List<TestResult> results() {
        Execution execution = judged.run();
        List<TestResult> tests = new ArrayList<>();
        for (Problem problem : judged.problems()) {
            if (!isExcused(problem)) {
                tests.add(resultOf(problem));
            }
        }
        if (!execution.unfinished().isEmpty()) {
            tests.add(result(Verdict.INCONCLUSIVE, "the program has used up its " + execution.unfinished()));
        } else if (tests.isEmpty()) {
            tests.add(result(TestOutput.of(execution).passedAny() ? Verdict.PASS : Verdict.SKIP, summary(execution)));
        }
        return tests;
    }

    private boolean isExcused(Problem problem) {
        // The test of a new interface fails on the base in any case, so that excuses nothing.
        boolean newTestFails = problem.failure() == null && !program.inBase();
        return problem.blame() == Blame.KNOWN && !newTestFails && hasEnded(judged.run());
    }

    private TestResult resultOf(Problem problem) {
        String doubt = doubt(problem);
        TestResult test = doubt == null
                ? result(Verdict.FAIL, text(problem))
                : result(Verdict.INCONCLUSIVE, text(problem) + "; " + doubt);
        Failure failure = problem.failure();
        if (failure == null) {
            // In a baseline, " with " starts the traits of a signature.
            return test.withSignature(program.name() + ": " + problem.name().replace(" with ", ", "));
        }
        return test.withSignature(problem.name()).withDetail(isWithheld(problem) ? "" : failure.explanation());
    }

    /** Why a problem is no FAIL, or null if it is one. */
    private @Nullable String doubt(Problem problem) {
        boolean oldTestFails = program.inBase() && problem.failure() == null;
        return switch (problem.blame()) {
            case NEW -> oldTestFails && judged.onBase() == null ? "without a base, this guest may be the cause" : null;
            case KNOWN -> "the base fails too";
            case UNSTEADY -> "it depends on the start time";
            case UNCOMPARED -> "the program does not finish on the base";
        };
    }

    private TestResult result(Verdict verdict, String message) {
        return TestResult.of(program.name(), verdict, message);
    }

    /** The end of the output, the start of the kernel log, and what was checked. What is not shown goes to a file. */
    private List<String> detail(KernelRun run) {
        boolean withheld = withholdsAny();
        List<String> output = output(judged.run());
        List<String> log = log();
        List<String> lines = new ArrayList<>();
        if (withheld) {
            lines.add(Redaction.ADVICE.replace("calls", "details"));
        } else {
            lines.addAll(quotedEnd(output));
            log.stream().limit(LOG_LINES_SHOWN).forEach(lines::add);
        }
        if (judged.run().failures().stream().anyMatch(failure -> failure.kind() == Failure.Kind.LEAK)) {
            lines.add("  A mount, cgroup or file in /dev that each run leaves behind is a leak too.");
        }
        if (withheld
                || Math.max(output.size(), otherOutputOfBase().size()) > OUTPUT_LINES_SHOWN
                || log.size() > LOG_LINES_SHOWN) {
            Path file = logFile(
                    withheld ? run.target().privateDirectory() : run.context().out());
            if (run.failures().write(file, completeOutput(), withheld)) {
                lines.add("  complete output: " + file);
            }
        }
        lines.addAll(describeBase());
        lines.addAll(Wrap.words("  ", "checked: " + judged.run().checked()));
        return lines;
    }

    /** How the program ended on the base, and its output there if that differs. */
    List<String> describeBase() {
        Execution onBase = judged.onBase();
        if (onBase == null) {
            return List.of();
        }
        String heading = "  base: " + summary(onBase);
        if (onBase.output().equals(judged.run().output())) {
            return List.of(heading);
        }
        if (onBase.output().isEmpty()) {
            return List.of(heading + "; no output");
        }
        List<String> lines = new ArrayList<>(List.of(heading + "; its output differs"));
        if (!withholdsAny()) {
            lines.addAll(quotedEnd(otherOutputOfBase()));
        }
        return lines;
    }

    /** The output on the base, if it differs. Empty too if that kernel has failed, which may be a security bug. */
    private List<String> otherOutputOfBase() {
        Execution onBase = judged.onBase();
        if (onBase == null
                || !onBase.failures().isEmpty()
                || onBase.output().equals(judged.run().output())) {
            return List.of();
        }
        return output(onBase);
    }

    private static List<String> quotedEnd(List<String> output) {
        return output.stream()
                .skip(Math.max(0, output.size() - OUTPUT_LINES_SHOWN))
                .map(line -> "  | " + line)
                .toList();
    }

    /** A note if a kernel with this config gives a program less address space than distributions do. */
    static Optional<String> addressSpaceLimit(String config) {
        Matcher option = ADDRESS_BITS.matcher(config);
        int bits = option.find() ? Integer.parseInt(String.valueOf(option.group(1))) : USUAL_ADDRESS_BITS;
        if (bits >= USUAL_ADDRESS_BITS) {
            return Optional.empty();
        }
        return Optional.of(
                "programs have " + (1L << bits >> 30)
                        + " GiB of address space, and mmap returns ENOMEM beyond that; for more, use --config FILE with CONFIG_ARM64_VA_BITS_48=y");
    }

    private Path logFile(Path directory) {
        String stem = program.name().replaceAll("\\W+", "-").replaceFirst("^-", "");
        return directory.resolve(String.format(Locale.ROOT, "%.100s.log", stem));
    }

    private String completeOutput() {
        List<String> lines = new ArrayList<>(output(judged.run()));
        lines.addAll(log());
        judged.run().failures().forEach(failure -> lines.add(failure.text() + "\n" + failure.detail()));
        otherOutputOfBase().forEach(line -> lines.add("  base: " + line));
        return String.join("\n", lines) + "\n";
    }

    /** The program's output, with a question mark for each unprintable byte. */
    private static List<String> output(Execution execution) {
        return execution
                .output()
                .lines()
                .map(line -> line.replaceAll("[^\t -~]", "?"))
                .toList();
    }

    private List<String> log() {
        return judged.run().log().lines().map(line -> "  kernel: " + line).toList();
    }

    private static String summary(Execution execution) {
        StringJoiner summary = new StringJoiner("; ");
        summary.add(hasEnded(execution) ? TestOutput.of(execution).summary() : "did not finish");
        execution.failures().forEach(failure -> summary.add(failure.title()));
        return summary.toString();
    }

    private static boolean hasEnded(Execution execution) {
        return execution.waitStatus() >= 0;
    }

    private String text(Problem problem) {
        return isWithheld(problem) ? problem.name() : problem.text();
    }

    private boolean withholdsAny() {
        return judged.problems().stream().anyMatch(this::isWithheld);
    }

    /** Every failure that the monitors find may be a security bug, unless the series causes it. See {@link Redaction}. */
    private boolean isWithheld(Problem problem) {
        return problem.failure() != null && (judged.onBase() == null || problem.blame() != Blame.NEW);
    }
}
