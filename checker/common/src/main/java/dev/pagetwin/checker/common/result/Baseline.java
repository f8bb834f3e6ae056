package dev.pagetwin.checker.common.result;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The known failures, which do not fail a run. They are listed in the file given to {@code --baseline}, which has one
 * signature per line. A signature is a text that identifies a failure across runs.
 *
 * @param isBeingRecorded whether this run creates the baseline, and so accepts every failure
 */
public record Baseline(Set<String> signatures, boolean isBeingRecorded) {
    public static final Baseline NONE = new Baseline(Set.of(), /* isBeingRecorded= */ false);

    /** Matches a line that Git leaves in a file with a merge conflict, such as "=======". */
    private static final Pattern CONFLICT_MARKER = Pattern.compile("(<{7,}|={7,}|>{7,}|\\|{7,})( .*)?");

    /**
     * Reads a baseline, or starts recording if the file does not exist.
     *
     * @throws BadInput if the file cannot be read, or has a conflict marker
     */
    public static Baseline read(Path file) {
        return read(file, UnaryOperator.identity());
    }

    /**
     * Reads a baseline and checks each signature, or starts recording if the file does not exist.
     *
     * @param check validates a signature and returns its normalised form. For an invalid signature, it throws
     *     {@link IllegalArgumentException} with a message of the form "found X, expected Y"
     * @throws BadInput if the file cannot be read, or has a conflict marker or a signature that fails the check
     */
    public static Baseline read(Path file, UnaryOperator<String> check) {
        if (!Files.exists(file)) {
            return new Baseline(Set.of(), /* isBeingRecorded= */ true);
        }
        Set<String> signatures = new HashSet<>();
        List<String> lines = linesOf(file);
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).strip();
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            String where = file + ":" + (i + 1) + ": ";
            if (CONFLICT_MARKER.matcher(line).matches()) {
                throw new BadInput(
                        where + "found the conflict marker '" + Output.oneLine(line) + "', expected a known failure");
            }
            try {
                signatures.add(check.apply(line));
            } catch (IllegalArgumentException e) {
                throw new BadInput(where + e.getMessage());
            }
        }
        return new Baseline(signatures, /* isBeingRecorded= */ false);
    }

    private static List<String> linesOf(Path file) {
        try {
            return Files.readAllLines(file);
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
        return isBeingRecorded || signatures.contains(Output.oneLine(signature));
    }

    /** Marks the accepted failures as known. */
    public RunResult markKnownFailures(RunResult result) {
        List<TestResult> tests = result.tests().stream()
                .map(test -> test.isNewFailure() && accepts(test.signature()) ? test.asKnown() : test)
                .toList();
        // The conclusion is the text after the verdict on the run's last line. If a failure has become known, that text
        // is out of date. Clear it, so that the last line counts the tests instead.
        String conclusion = tests.equals(result.tests()) ? result.conclusion() : "";
        return new RunResult(
                tests, result.summary(), conclusion, result.json(), result.html(), result.hasCompleteReport());
    }
}
