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
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.check.DesignCoverage;
import dev.pagetwin.checker.model.check.EarlyFailures;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.check.FailureWriter;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.UnshrunkFailure;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.opentest4j.TestAbortedException;

/**
 * Runs one of pagetwin's checks as a single JUnit test, with the same verdict as on the command line. The test fails if
 * a part has failed, or is inconclusive without being beyond the model. Otherwise it passes if the verdict is PASS, and
 * is skipped if it is not.
 */
@API(status = API.Status.INTERNAL, since = "4.0")
public final class JunitCheck implements FailureWriter {
    public static final Path DEFAULT_REPORTS = FailureReport.DEFAULT_DIRECTORY;

    /** Each further skipped part gets a line of its own. */
    private static final int SKIPS_IN_LINE = 2;

    private final String name;
    private final Path reports;

    private final List<String> inputErrors = new ArrayList<>();

    private final Set<String> failuresWithCounterexample = new HashSet<>();

    /** @param name the name of the JUnit test's method, which is printed with the verdict */
    public JunitCheck(String name, Path reports) {
        this.name = name;
        this.reports = reports;
    }

    /**
     * The files below a directory of tests that have one of these suffixes, sorted.
     *
     * @throws AssertionError if the directory is missing or unreadable, or has no such file
     */
    public static List<Path> files(Path directory, List<String> suffixes) {
        try {
            return CexFiles.listFilesBelow(directory, suffixes);
        } catch (BadInput e) {
            throw new AssertionError(e.getMessage(), e);
        }
    }

    /**
     * Runs a check and shows its progress. Prints a PASS, and throws an exception for any other verdict.
     *
     * @throws BadInput if a file could not be read
     * @throws TestAbortedException if every part was skipped, or every inconclusive part needs something that is not
     *     modelled
     * @throws AssertionError for a FAIL, and for any other INCONCLUSIVE
     */
    public RunResult run(Function<RunContext, RunResult> check) {
        Heartbeat heartbeat = Heartbeat.ofTest(name);
        RunContext context = context(/* progress= */ heartbeat, /* stop= */ heartbeat);
        try {
            // A check may end early, at a bug in pagetwin's own implementation or at a failure that cannot be shrunk,
            // such as a hang. That failure is then the result.
            RunResult result = EarlyFailures.runAndReport(() -> check.apply(context), /* writer= */ this, context);
            reportToJunit(result);
            return result;
        } finally {
            ConsoleStatusLine.endWithoutPass();
        }
    }

    AssertionError errorOf(UnshrunkFailure failure) {
        return errorOf(EarlyFailures.reportUnshrunk(failure, context(Progress.NONE, Stop.NEVER)));
    }

    /** There is no baseline under JUnit, so every failure counts as new. */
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
                inputErrors::add);
    }

    /** Returns a failed result that is named by the file's id. */
    @Override
    public TestResult write(Counterexample cex, Design design, List<String> notes) {
        List<String> lines = new ArrayList<>(FailureReport.write(cex, design, reports));
        lines.addAll(notes);
        failuresWithCounterexample.add(cex.id());
        // The files are already written, so only a plain result is needed.
        return FailureResults.resultWithoutFile(cex).withDetail(String.join("\n", lines));
    }

    private void reportToJunit(RunResult result) {
        if (!inputErrors.isEmpty()) {
            BadInput refused = new BadInput(inputErrors);
            if (result.hasFailed()) {
                refused.addSuppressed(errorOf(result));
            }
            throw refused;
        }
        boolean isInconclusiveWithinModel =
                result.tests().stream().anyMatch(part -> part.isInconclusive() && !part.isBeyondModel());
        if (result.hasFailed() || isInconclusiveWithinModel) {
            throw errorOf(result);
        }
        if (result.verdict() == Verdict.PASS) {
            printPass(result);
        } else {
            skipJunitTest(result);
        }
    }

    private void printPass(RunResult result) {
        List<String> skipped = result.tests().stream()
                .filter(TestResult::isSkipped)
                .map(JunitCheck::headline)
                .toList();
        String skippedNote = skipped.isEmpty() ? "" : "; " + Phrases.first(SKIPS_IN_LINE, skipped);
        ConsoleStatusLine.finish(name, "PASS: " + result.conclusion() + skippedNote);
        skipped.stream().skip(SKIPS_IN_LINE).forEach(System.out::println);
        // A passed part can have details that the user wants to see, such as a table of possible outcomes.
        describeParts(result, part -> !part.isSkipped()).forEach(System.out::println);
    }

    private void skipJunitTest(RunResult result) {
        String reason = result.lastLine()
                + describeParts(result, _ -> true).stream()
                        .map(line -> System.lineSeparator() + line)
                        .collect(Collectors.joining());
        // Maven does not print the reason for a skip, so print it here.
        ConsoleStatusLine.finish(name, "skipped: " + reason);
        throw new TestAbortedException(reason);
    }

    /**
     * Build tools print an error's message several times, but its cause only once. So the message shows only one
     * failure in full, and the rest goes into the cause.
     */
    private AssertionError errorOf(RunResult result) {
        TestResult mainFailure = findMainFailure(result);
        List<String> message = errorMessage(result, mainFailure);
        List<String> cause = describeParts(result, part -> !Objects.equals(part, mainFailure));
        cause.addAll(result.summary());
        return DetailedFailure.error(message, cause);
    }

    private @Nullable TestResult findMainFailure(RunResult result) {
        List<TestResult> failures =
                result.tests().stream().filter(TestResult::isNewFailure).toList();
        for (TestResult failure : failures) {
            if (failuresWithCounterexample.contains(failure.name())) {
                return failure;
            }
        }
        return failures.isEmpty() ? null : failures.get(0);
    }

    private static List<String> errorMessage(RunResult result, @Nullable TestResult mainFailure) {
        List<String> lines = new ArrayList<>();
        for (TestResult part : result.tests()) {
            if (Objects.equals(part, mainFailure)) {
                lines.add(part.text());
                part.detail().lines().forEach(lines::add);
                lines.add("in " + part.name());
            }
        }
        lines.add(result.lastLine());
        for (TestResult part : result.tests()) {
            boolean isOtherFailure = part.isNewFailure() && !Objects.equals(part, mainFailure);
            if (part.isInconclusive() || isOtherFailure) {
                lines.add(headline(part));
                // If nothing has failed, the user needs to see in the message which code was not tested.
                boolean listsUntestedCode = part.name().equals(DesignCoverage.RESULT_NAME);
                if (mainFailure == null && listsUntestedCode) {
                    part.detail().lines().forEach(lines::add);
                }
            }
        }
        return lines;
    }

    private static List<String> describeParts(RunResult result, Predicate<TestResult> wanted) {
        List<String> lines = new ArrayList<>();
        for (TestResult part : result.tests()) {
            boolean isWorthPrinting =
                    part.verdict() != Verdict.PASS || !part.detail().isEmpty();
            if (wanted.test(part) && isWorthPrinting) {
                lines.add(headline(part));
                part.detail().lines().forEach(lines::add);
            }
        }
        return lines;
    }

    private static String headline(TestResult part) {
        return part.name() + ": " + part.text();
    }
}
