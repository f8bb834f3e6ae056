package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.check.DesignCoverage;
import dev.pagetwin.checker.model.check.FailureWriter;
import dev.pagetwin.checker.model.check.Failures;
import dev.pagetwin.checker.model.check.ImplementationBugs;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.UnshrunkFailure;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.opentest4j.TestAbortedException;

/** Runs one of the library's checks as a JUnit test. The verdict is the command line's, and begins the message. */
@API(status = API.Status.INTERNAL, since = "4.0")
public final class JunitCheck implements FailureWriter {
    /** The default directory for counterexample files and HTML reports. */
    public static final Path DEFAULT_REPORTS = FailureReport.DEFAULT_DIRECTORY;

    private final String name;
    private final Path reports;
    private final List<String> errors = new ArrayList<>();
    private final Set<String> testsWithFiles = new HashSet<>();

    /** @param name the test's method, for the line of its verdict */
    public JunitCheck(String name, Path reports) {
        this.name = name;
        this.reports = reports;
    }

    /**
     * The files of a contract's directory that have one of these suffixes, sorted.
     *
     * @throws AssertionError if the directory is missing, or has no such file
     * @throws IOException if it cannot be read
     */
    public static List<Path> files(Path directory, List<String> suffixes) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new AssertionError(directory + ": no such directory");
        }
        List<Path> files = filesBelow(directory).stream()
                .filter(file -> hasSuffix(file.toString(), suffixes))
                .toList();
        if (files.isEmpty()) {
            throw new AssertionError(directory + ": has no " + String.join(" or ", suffixes) + " file");
        }
        return files;
    }

    /** Follows links. A broken link counts as a file, so that its test fails. */
    static List<Path> filesBelow(Path directory) throws IOException {
        try (Stream<Path> paths = Files.walk(directory, FileVisitOption.FOLLOW_LINKS)) {
            return paths.filter(path -> !Files.isDirectory(path)).sorted().toList();
        }
    }

    static boolean hasSuffix(String name, List<String> suffixes) {
        return suffixes.stream().anyMatch(name::endsWith);
    }

    /**
     * Does some work with a report of its progress, and prints its PASS or throws its other verdict.
     *
     * @throws BadInput if a file could not be read
     * @throws TestAbortedException if every test was skipped, or all that is left open is beyond the model
     * @throws AssertionError for a FAIL, and for any other INCONCLUSIVE
     */
    public RunResult run(Function<RunContext, RunResult> check) {
        Heartbeat heartbeat = Heartbeat.ofTest(name);
        RunContext context = context(heartbeat, heartbeat);
        try {
            RunResult result = ImplementationBugs.reportedBy(() -> check.apply(context), this, context);
            conclude(result);
            return result;
        } finally {
            TestLine.endWithoutPass();
        }
    }

    /** Writes the file of a failure that cannot be shrunk, and returns the test's error. */
    AssertionError errorOf(UnshrunkFailure failure) {
        return errorOf(ImplementationBugs.unshrunk(failure, context(Progress.NONE, Stop.NEVER)));
    }

    private RunContext context(Progress progress, Stop stop) {
        return new RunContext(
                Budget.DEFAULT, 0, null, reports, /* html= */ false, progress, stop, Baseline.NONE, errors::add);
    }

    @Override
    public TestResult write(Counterexample cex, Design design, List<String> notes) {
        List<String> lines = new ArrayList<>(FailureReport.write(cex, design, reports));
        lines.addAll(notes);
        testsWithFiles.add(cex.id());
        return Failures.of(cex).withDetail(String.join("\n", lines));
    }

    private void conclude(RunResult result) {
        if (!errors.isEmpty()) {
            throw new BadInput(errors);
        }
        if (result.hasFailed()
                || result.tests().stream().anyMatch(test -> test.isInconclusive() && !test.isBeyondModel())) {
            throw errorOf(result);
        }
        if (result.verdict() == Verdict.PASS) {
            List<String> skipped = result.tests().stream()
                    .filter(TestResult::isSkipped)
                    .map(JunitCheck::headline)
                    .toList();
            TestLine.finish(
                    name, "PASS: " + result.conclusion() + (skipped.isEmpty() ? "" : "; " + Phrases.first(2, skipped)));
            // The table of a litmus test is its answer.
            details(result, test -> !test.isSkipped()).forEach(System.out::println);
            return;
        }
        String report = result.lastLine()
                + details(result, test -> true).stream()
                        .map(line -> System.lineSeparator() + line)
                        .collect(Collectors.joining());
        // Maven does not print the reason for a skip.
        TestLine.finish(name, "skipped: " + report);
        throw new TestAbortedException(report);
    }

    /**
     * The message has the first failure, or the first that has a counterexample, with its steps. The steps of the
     * others are in the cause, which is printed only once.
     */
    private AssertionError errorOf(RunResult result) {
        List<String> message = new ArrayList<>();
        List<String> details = new ArrayList<>();
        TestResult first = result.tests().stream()
                .filter(TestResult::isNewFailure)
                .min(Comparator.comparing(test -> !testsWithFiles.contains(test.name())))
                .orElse(null);
        for (TestResult test : result.tests()) {
            if (Objects.equals(test, first)) {
                message.add(test.text());
                test.detail().lines().forEach(message::add);
                message.add("in " + test.name());
            } else if (test.verdict() != Verdict.PASS || !test.detail().isEmpty()) {
                details.add(headline(test));
                test.detail().lines().forEach(details::add);
            }
        }
        message.add(result.lastLine());
        result.tests().stream()
                .filter(test -> test.isInconclusive() || test.isNewFailure() && !Objects.equals(test, first))
                .forEach(test -> {
                    message.add(headline(test));
                    if (first == null && test.name().equals(DesignCoverage.TEST)) {
                        test.detail().lines().forEach(message::add);
                    }
                });
        details.addAll(result.summary());
        return DetailedFailure.error(message, details);
    }

    private static String headline(TestResult test) {
        return test.name() + ": " + test.text();
    }

    private static List<String> details(RunResult result, Predicate<TestResult> wanted) {
        List<String> lines = new ArrayList<>();
        for (TestResult test : result.tests()) {
            if (wanted.test(test)
                    && (test.verdict() != Verdict.PASS || !test.detail().isEmpty())) {
                lines.add(headline(test));
                test.detail().lines().forEach(lines::add);
            }
        }
        return lines;
    }
}
