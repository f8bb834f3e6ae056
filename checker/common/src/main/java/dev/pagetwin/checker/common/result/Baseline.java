package dev.pagetwin.checker.common.result;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The signatures of known failures, stored one per line.
 *
 * @param recording whether this run creates the baseline, and so accepts every failure
 */
public record Baseline(Set<String> signatures, boolean recording) {
    public static final Baseline NONE = new Baseline(Set.of(), false);

    /** Reads a baseline, or starts recording if the file does not exist. */
    public static Baseline read(Path file) {
        if (!Files.exists(file)) {
            return new Baseline(Set.of(), true);
        }
        try {
            return new Baseline(
                    Files.readAllLines(file).stream()
                            .map(String::strip)
                            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                            .collect(Collectors.toSet()),
                    false);
        } catch (IOException e) {
            throw new BadInput(file + ": cannot be read, " + Output.reason(e));
        }
    }

    /** Writes the failures of a run as a baseline. */
    public static void write(Path file, RunResult result) {
        Output.write(
                file,
                result.tests().stream()
                        .filter(test -> test.verdict() == Verdict.FAIL)
                        .map(test -> Output.oneLine(test.signature()) + "\n")
                        .distinct()
                        .sorted()
                        .collect(Collectors.joining(
                                "", "# Known failures, one per line. Only other failures fail a run.\n", "")));
    }

    /** Whether a failure with this signature counts as known. */
    public boolean accepts(String signature) {
        return recording || signatures.contains(Output.oneLine(signature));
    }

    /** Marks the accepted failures as known. */
    public RunResult apply(RunResult result) {
        List<TestResult> tests = result.tests().stream()
                .map(test -> test.isNewFailure() && accepts(test.signature()) ? test.asKnown() : test)
                .toList();
        // The conclusion was drawn from the failures as they were.
        String conclusion = tests.equals(result.tests()) ? result.conclusion() : "";
        return new RunResult(tests, result.summary(), conclusion, result.json(), result.html(), result.worstFirst());
    }
}
