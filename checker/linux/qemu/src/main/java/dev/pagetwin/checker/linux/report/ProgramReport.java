package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.triage.ProgramJudgement;
import dev.pagetwin.checker.linux.triage.TestOutput;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Formats a C program's or selftest's output: an excerpt for the terminal, and all of it for a log file. The excerpt is
 * left out for a possible security bug, since users publish these reports.
 */
public record ProgramReport(String name, ProgramJudgement judgement) {
    private static final int MAX_STEM_LENGTH = 100;

    private static final int OUTPUT_LINES_SHOWN = 30;

    private static final int FAILURE_LINES_SHOWN = 10;

    private static final Pattern FAILURE_WORDS =
            Pattern.compile("(?i)fail|\\bnot ok\\b|\\berror|bail out|mismatch|\\bwrong\\b");

    /**
     * Matches the lines that report a success although they contain {@link #FAILURE_WORDS}.
     */
    private static final Pattern SUCCESS_WORDS = Pattern.compile("(?i)"
            + "^\\W*(ok|pass(ed)?)\\b(?!: ?\\d)" // starts with "ok" or "pass", but is no count such as "pass: 3"
            + "|\\b0 fail" // "0 failed"
            + "|\\bfail\\w*: ?0\\b(?!x)"); // "fail: 0", but not "fail: 0x10"

    private static final int LOG_LINES_SHOWN = 10;

    private static final String QUOTE = "  | ";

    public List<String> detail(@Nullable Path file) {
        boolean withheld = mustWithholdOutput();
        List<String> output = outputLines(judgement.onTested());
        List<String> kernelLog = kernelLogLines();
        List<String> lines = new ArrayList<>();
        if (withheld) {
            lines.add(Redaction.advice("details"));
        } else {
            lines.addAll(excerpt(output));
            kernelLog.stream().limit(LOG_LINES_SHOWN).forEach(lines::add);
        }
        if (judgement.onTested().failures().stream().anyMatch(failure -> failure.kind() == Failure.Kind.LEAK)) {
            // The leak check repeats the program and watches the kernel's counters, so the program itself may be at
            // fault.
            lines.add("  A mount, cgroup or file in /dev that each run leaves behind is a leak too.");
        }
        if (file != null) {
            lines.add("  complete output: " + file);
        }
        lines.addAll(describeBase());
        lines.addAll(Wrap.words("  ", "checked: " + judgement.onTested().descriptionOfChecks()));
        return lines;
    }

    public boolean isAbridged() {
        return mustWithholdOutput() || hasLongOutput() || kernelLogLines().size() > LOG_LINES_SHOWN;
    }

    private boolean hasLongOutput() {
        return Math.max(
                        outputLines(judgement.onTested()).size(),
                        differingOutputOfBase().size())
                > OUTPUT_LINES_SHOWN;
    }

    public List<String> describeBase() {
        Execution onBase = judgement.onBase();
        if (onBase == null) {
            return List.of();
        }
        String heading = "  base: " + TestOutput.summaryOf(onBase);
        if (onBase.output().equals(judgement.onTested().output())) {
            return List.of(heading);
        }
        if (onBase.output().isEmpty()) {
            return List.of(heading + "; no output");
        }
        List<String> lines = new ArrayList<>(List.of(heading + "; its output differs"));
        if (!mustWithholdOutput()) {
            lines.addAll(excerpt(differingOutputOfBase()));
        }
        return lines;
    }

    /** Empty if the base had a failure, since its output may then reveal a security bug. */
    private List<String> differingOutputOfBase() {
        Execution onBase = judgement.onBase();
        if (onBase == null || !onBase.failures().isEmpty()) {
            return List.of();
        }
        return onBase.output().equals(judgement.onTested().output()) ? List.of() : outputLines(onBase);
    }

    public static List<String> quoted(String output) {
        return printable(output).stream().map(line -> QUOTE + line).toList();
    }

    public static List<String> excerpt(String output) {
        return excerpt(printable(output));
    }

    private static List<String> excerpt(List<String> output) {
        int tailStart = Math.max(0, output.size() - OUTPUT_LINES_SHOWN);
        List<Integer> failuresBeforeTail = IntStream.range(0, tailStart)
                .filter(index -> tellsOfFailure(output.get(index)))
                .limit(FAILURE_LINES_SHOWN)
                .boxed()
                .toList();
        List<String> lines = new ArrayList<>();
        int gapStart = 0;
        for (int index : failuresBeforeTail) {
            lines.addAll(gapMarker(index - gapStart));
            lines.add(QUOTE + output.get(index));
            gapStart = index + 1;
        }
        if (!failuresBeforeTail.isEmpty()) {
            lines.addAll(gapMarker(tailStart - gapStart));
        }
        output.subList(tailStart, output.size()).forEach(line -> lines.add(QUOTE + line));
        return lines;
    }

    private static List<String> gapMarker(int skippedLines) {
        return skippedLines == 0 ? List.of() : List.of("  (" + Phrases.count(skippedLines, "line") + " left out)");
    }

    private static boolean tellsOfFailure(String line) {
        return FAILURE_WORDS.matcher(line).find()
                && !SUCCESS_WORDS.matcher(line).find();
    }

    public Path logFile(Path directory) {
        // "./mm/cow.c" becomes "mm-cow-c".
        String stem = name.replaceAll("\\W+", "-").replaceFirst("^-", "");
        return directory.resolve(stem.substring(0, Math.min(stem.length(), MAX_STEM_LENGTH)) + ".log");
    }

    public String completeOutput() {
        List<String> lines = new ArrayList<>(outputLines(judgement.onTested()));
        lines.addAll(kernelLogLines());
        judgement.onTested().failures().forEach(failure -> lines.add(failure.text() + "\n" + failure.detail()));
        differingOutputOfBase().forEach(line -> lines.add("  base: " + line));
        return String.join("\n", lines) + "\n";
    }

    private static List<String> outputLines(Execution execution) {
        return printable(execution.output());
    }

    private static List<String> printable(String output) {
        return output.lines().map(line -> line.replaceAll("[^\t -~]", "?")).toList();
    }

    private List<String> kernelLogLines() {
        return judgement
                .onTested()
                .log()
                .lines()
                .map(line -> "  kernel: " + line)
                .toList();
    }

    public boolean mustWithholdOutput() {
        return judgement.problems().stream().anyMatch(judgement::mustWithhold);
    }
}
