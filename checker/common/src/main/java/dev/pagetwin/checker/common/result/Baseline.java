package dev.pagetwin.checker.common.result;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The known failures of {@code --baseline}, one signature per line. While it is being recorded, it accepts every
 * failure.
 */
public record Baseline(Set<String> signatures, boolean isBeingRecorded) {
    public static final Baseline NONE = new Baseline(Set.of(), /* isBeingRecorded= */ false);
    public static final Baseline RECORDING = new Baseline(Set.of(), /* isBeingRecorded= */ true);

    private static final int MAX_MIB = 4;
    private static final int MAX_BYTES = MAX_MIB << 20;

    private static final Pattern CONFLICT_MARKER = Pattern.compile("(<{7,}|={7,}|>{7,}|\\|{7,})( .*)?");

    /** @throws BadInput if the file cannot be read, or has a conflict marker */
    public static Baseline read(Path file) {
        return read(file, UnaryOperator.identity());
    }

    /**
     * @param check validates a signature and returns its normalised form. For an invalid signature, it throws
     *     {@link IllegalArgumentException} with a message of the form "found X, expected Y"
     * @throws BadInput if the file cannot be read, or has a conflict marker or a signature that fails the check
     */
    public static Baseline read(Path file, UnaryOperator<String> check) {
        Set<String> signatures = new HashSet<>();
        Iterator<String> lines = textOf(file).lines().iterator();
        for (int number = 1; lines.hasNext(); number++) {
            String line = lines.next().strip();
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            String where = file + ":" + number + ": ";
            if (line.contains("\0")) {
                throw new BadInput(where + "found a NUL byte, as in UTF-16, expected UTF-8 text");
            }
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

    private static String textOf(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            return InputText.decode(checkSize(file, in.readNBytes(MAX_BYTES + 1)));
        } catch (NoSuchFileException _) {
            throw new BadInput(file + ": no such baseline; to record one, run with --record-baseline " + file);
        } catch (IOException e) {
            throw new BadInput(file + ": cannot be read, " + Output.reason(e));
        }
    }

    private static byte[] checkSize(Path file, byte[] bytes) {
        if (bytes.length > MAX_BYTES) {
            throw new BadInput(file + ": a baseline may have at most " + MAX_MIB + " MiB");
        }
        return bytes;
    }

    public static void write(Path file, RunResult result) {
        String text = result.tests().stream()
                .filter(test -> test.verdict() == Verdict.FAIL)
                .map(test -> Output.oneLine(test.signature()) + "\n")
                .distinct()
                .sorted()
                .collect(Collectors.joining(
                        "", "# Known failures, one per line. Only other failures fail a run.\n", ""));
        checkSize(file, text.getBytes(StandardCharsets.UTF_8));
        Output.write(file, text);
    }

    public boolean accepts(String signature) {
        return isBeingRecorded || signatures.contains(Output.oneLine(signature));
    }

    public RunResult markKnownFailures(RunResult result) {
        List<TestResult> tests = result.tests().stream()
                .map(test -> test.isNewFailure() && accepts(test.signature()) ? test.asKnown() : test)
                .toList();
        // If a failure has become known, the conclusion is out of date. Without one, the last line counts the tests.
        String conclusion = tests.equals(result.tests()) ? result.conclusion() : "";
        return new RunResult(
                tests, result.summary(), conclusion, result.json(), result.html(), result.hasCompleteReport());
    }
}
