package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.UnreadPart;
import dev.pagetwin.checker.model.report.Locations;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Inapplicable;
import dev.pagetwin.checker.model.verdict.RunEvidence.UnusableFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The tests that a command has refused or skipped. The other tests still run. */
public final class UnrunFiles {
    public static final String NEEDS_RUN = "a litmus test needs pagetwin linux run";

    private final List<TestResult> results = new ArrayList<>();
    private final List<String> errors = new ArrayList<>();

    public void attempt(String name, Path file, Runnable action) {
        try {
            action.run();
        } catch (BadInput e) {
            refuse(name, file, e.lines());
        }
    }

    private void refuse(String name, Path file, List<String> lines) {
        errors.addAll(lines);
        results.add(ModelVerdicts.judge(new UnusableFile(name, lines.getFirst()))
                .withLocation(Locations.ofStaleFile(file.toString())));
    }

    /**
     * Refuses or skips each part of a mail that cannot be read, and returns whether one was refused.
     *
     * @throws BadInput if the whole mail is refused
     */
    public boolean addUnreadParts(CexFiles.Input input, Path file) {
        List<UnreadPart> parts = input.unreadParts();
        for (UnreadPart part : parts) {
            if (part.isRefused()) {
                refuse(part.name(), file, List.of(part.message()));
            } else {
                skip(part.name(), part.reason());
            }
        }
        return parts.stream().anyMatch(UnreadPart::isRefused);
    }

    /** Names and counts the parts that a command has no use for, since it takes one counterexample. */
    static RunResult addUnread(RunResult run, List<UnreadPart> parts) {
        if (parts.isEmpty()) {
            return run;
        }
        List<String> summary = new ArrayList<>(run.summary());
        parts.forEach(part -> summary.add("skipped " + part.message()));
        String conclusion = run.verdictLine().reason() + "; " + parts.size() + " skipped";
        return new RunResult(run.tests(), summary, conclusion, run.json(), run.html(), run.hasCompleteReport());
    }

    /** Skips the files that the search of these arguments has left out. */
    public void addLeftOut(List<Path> arguments) {
        CexFiles.leftOutBelow(arguments).forEach((file, reason) -> skip(file.toString(), reason));
    }

    /** Continues a last line, as in ", 1 refused, 2 skipped". Empty if all tests ran. */
    String describeCounts() {
        long skipped = results.stream().filter(TestResult::isSkipped).count();
        long refused = results.size() - skipped;
        return (refused == 0 ? "" : ", " + refused + " refused") + (skipped == 0 ? "" : ", " + skipped + " skipped");
    }

    public void skip(String name, String reason) {
        results.add(ModelVerdicts.judge(new Inapplicable(name, reason)));
    }

    public List<TestResult> results() {
        return results;
    }

    public boolean hasErrors() {
        return !errors.isEmpty();
    }

    /** @throws BadInput if a test was refused, and there is no other */
    public void rejectIfNothingRuns(int otherTests) {
        if (otherTests == 0 && hasErrors()) {
            throw new BadInput(errors);
        }
    }

    /** Reports the errors, which make the exit code 2. */
    public void reportErrors(RunContext context) {
        errors.forEach(context.errors());
    }

    public RunResult addTo(RunResult run, RunContext context) {
        reportErrors(context);
        if (results.isEmpty()) {
            return run;
        }
        List<TestResult> tests = new ArrayList<>(run.tests());
        tests.addAll(results);
        // An empty conclusion makes the last line count the tests.
        String conclusion =
                hasErrors() || run.conclusion().isEmpty() ? "" : run.conclusion() + "; " + results.size() + " skipped";
        return new RunResult(tests, run.summary(), conclusion, run.json(), run.html(), run.hasCompleteReport());
    }
}
