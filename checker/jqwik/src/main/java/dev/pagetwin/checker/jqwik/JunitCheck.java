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
import dev.pagetwin.checker.model.check.EarlyFailures;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.check.FailureWriter;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.UnshrunkFailure;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.opentest4j.TestAbortedException;

/**
 * Runs one of pagetwin's checks inside a JUnit test, and translates the check's verdict for JUnit. An example of a
 * check is the replay of a directory of counterexamples. A check gives the same verdict here as on the command line.
 *
 * <p>A check consists of several parts, for example a part for each file. pagetwin calls these parts <em>tests</em>,
 * and each has a {@link TestResult}. In this file, a plain "test" is such a part, and the enclosing test is always
 * called "the JUnit test". The check's verdict is translated as follows:
 *
 * <ul>
 *   <li>A PASS is printed, and the JUnit test passes.
 *   <li>A FAIL is thrown as an {@link AssertionError}.
 *   <li>An INCONCLUSIVE means that something important was not tested. It is thrown as an {@link AssertionError} too,
 *       unless all inconclusive tests are <em>beyond the model</em>: they need something that pagetwin does not model.
 *   <li>In the remaining cases the JUnit test is aborted, which JUnit reports as skipped.
 * </ul>
 *
 * <p>As the check's {@link FailureWriter}, this class also writes the counterexample of each failure, which is a file
 * with the failing steps.
 */
@API(status = API.Status.INTERNAL, since = "4.0")
public final class JunitCheck implements FailureWriter {
    /** The default directory for counterexample files and HTML reports. */
    public static final Path DEFAULT_REPORTS = FailureReport.DEFAULT_DIRECTORY;

    private final String name;
    private final Path reports;

    /** The messages about bad input, such as an unreadable file, that the check has reported. */
    private final List<String> errors = new ArrayList<>();

    /** The names of the failed tests for which a counterexample was written. */
    private final Set<String> testsWithFiles = new HashSet<>();

    /**
     * @param name the name of the JUnit test's method, which is printed with the verdict
     * @param reports the directory for counterexample files and HTML reports
     */
    public JunitCheck(String name, Path reports) {
        this.name = name;
        this.reports = reports;
    }

    /**
     * The files below a directory of tests that have one of these suffixes, sorted.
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

    /** Lists the files of a directory tree, following links. A broken link counts as a file, so that its test fails. */
    static List<Path> filesBelow(Path directory) throws IOException {
        try (Stream<Path> paths = Files.walk(directory, FileVisitOption.FOLLOW_LINKS)) {
            return paths.filter(path -> !Files.isDirectory(path)).sorted().toList();
        }
    }

    static boolean hasSuffix(String name, List<String> suffixes) {
        return suffixes.stream().anyMatch(name::endsWith);
    }

    /**
     * Runs a check and shows its progress. Prints a PASS, and throws an exception for any other verdict.
     *
     * @throws BadInput if a file could not be read
     * @throws TestAbortedException if every test was skipped, or every inconclusive test needs something that is not
     *     modelled
     * @throws AssertionError for a FAIL, and for any other INCONCLUSIVE
     */
    public RunResult run(Function<RunContext, RunResult> check) {
        // The heartbeat prints the check's progress every few seconds. It never asks the check to stop.
        Heartbeat heartbeat = Heartbeat.ofTest(name);
        RunContext context = context(/* progress= */ heartbeat, /* stop= */ heartbeat);
        try {
            // A check may end early, at a bug in pagetwin's own implementation. runAndReport then returns that bug as
            // the result.
            FailureWriter writer = this;
            RunResult result = EarlyFailures.runAndReport(() -> check.apply(context), writer, context);
            conclude(result);
            return result;
        } finally {
            // End the test's line of progress on the console, if no verdict has ended it.
            ConsoleStatusLine.endWithoutPass();
        }
    }

    /**
     * Handles a failure whose steps pagetwin could not shorten. Writes its file, and returns the JUnit test's error.
     */
    AssertionError errorOf(UnshrunkFailure failure) {
        return errorOf(EarlyFailures.reportUnshrunk(failure, context(Progress.NONE, Stop.NEVER)));
    }

    /**
     * The settings with which a check runs under JUnit, which are the defaults. On the command line, a baseline can
     * list known failures that do not count. Here there is no baseline, so every failure counts as a "new" failure.
     */
    private RunContext context(Progress progress, Stop stop) {
        return new RunContext(
                Budget.DEFAULT,
                /* seed= */ 0,
                /* threads= */ null,
                reports,
                /* html= */ false,
                progress,
                stop,
                Baseline.NONE,
                errors::add);
    }

    /**
     * Writes a counterexample's file and HTML report. Returns a failed test whose name is the counterexample's id.
     */
    @Override
    public TestResult write(Counterexample cex, Design design, List<String> notes) {
        List<String> lines = new ArrayList<>(FailureReport.write(cex, design, reports));
        lines.addAll(notes);
        testsWithFiles.add(cex.id());
        // The files are already written, so only a plain result is needed. The lines above name the files.
        return FailureResults.resultWithoutFile(cex).withDetail(String.join("\n", lines));
    }

    /** Prints or throws the verdict, as the class comment describes. */
    private void conclude(RunResult result) {
        if (!errors.isEmpty()) {
            throw new BadInput(errors);
        }
        boolean isInconclusiveWithinModel =
                result.tests().stream().anyMatch(test -> test.isInconclusive() && !test.isBeyondModel());
        if (result.hasFailed() || isInconclusiveWithinModel) {
            throw errorOf(result);
        }
        if (result.verdict() == Verdict.PASS) {
            List<String> skipped = result.tests().stream()
                    .filter(TestResult::isSkipped)
                    .map(JunitCheck::headline)
                    .toList();
            String skippedNote = skipped.isEmpty() ? "" : "; " + Phrases.first(2, skipped);
            ConsoleStatusLine.finish(name, "PASS: " + result.conclusion() + skippedNote);
            // Print the details of passed tests too. For a litmus test (a short program of system calls), the details
            // are the table of its possible outcomes, which the user wants to see.
            details(result, test -> !test.isSkipped()).forEach(System.out::println);
            return;
        }
        // Every test was skipped, or the inconclusive tests are beyond the model. Skip the JUnit test.
        String report = result.lastLine()
                + details(result, test -> true).stream()
                        .map(line -> System.lineSeparator() + line)
                        .collect(Collectors.joining());
        // Maven does not print the reason for a skip, so print it here.
        ConsoleStatusLine.finish(name, "skipped: " + report);
        throw new TestAbortedException(report);
    }

    /**
     * Builds the error of a check that has not passed. The error's message shows one failure in full, and only a
     * headline for each other failed or inconclusive test. The details of those other tests go into the error's cause.
     * Build tools print a message several times, but a cause only once.
     */
    private AssertionError errorOf(RunResult result) {
        List<String> message = new ArrayList<>();
        List<String> details = new ArrayList<>();
        // The message begins with the main failure. All other tests that have something to say go into the details.
        TestResult mainFailure = findMainFailure(result);
        for (TestResult test : result.tests()) {
            if (Objects.equals(test, mainFailure)) {
                message.add(test.text());
                test.detail().lines().forEach(message::add);
                message.add("in " + test.name());
            } else if (isWorthPrinting(test)) {
                details.add(headline(test));
                test.detail().lines().forEach(details::add);
            }
        }
        // The verdict's sentence follows, and then a headline for each other test that has not passed.
        message.add(result.lastLine());
        for (TestResult test : result.tests()) {
            boolean isOtherFailure = test.isNewFailure() && !Objects.equals(test, mainFailure);
            if (test.isInconclusive() || isOtherFailure) {
                message.add(headline(test));
                // One special test lists the parts of the implementation that were not tested. If nothing has failed,
                // the user needs to see that list in the message.
                if (mainFailure == null && test.name().equals(DesignCoverage.RESULT_NAME)) {
                    test.detail().lines().forEach(message::add);
                }
            }
        }
        details.addAll(result.summary());
        return DetailedFailure.error(message, details);
    }

    /**
     * Chooses the failure to show in full: the first failure that has a counterexample, or else the first failure.
     * Returns null if nothing has failed.
     */
    private @Nullable TestResult findMainFailure(RunResult result) {
        List<TestResult> failures =
                result.tests().stream().filter(TestResult::isNewFailure).toList();
        for (TestResult failure : failures) {
            if (testsWithFiles.contains(failure.name())) {
                return failure;
            }
        }
        return failures.isEmpty() ? null : failures.get(0);
    }

    private static boolean isWorthPrinting(TestResult test) {
        return test.verdict() != Verdict.PASS || !test.detail().isEmpty();
    }

    private static String headline(TestResult test) {
        return test.name() + ": " + test.text();
    }

    /** The headline and the details of each wanted test, except for passed tests without details. */
    private static List<String> details(RunResult result, Predicate<TestResult> wanted) {
        List<String> lines = new ArrayList<>();
        for (TestResult test : result.tests()) {
            if (wanted.test(test) && isWorthPrinting(test)) {
                lines.add(headline(test));
                test.detail().lines().forEach(lines::add);
            }
        }
        return lines;
    }
}
