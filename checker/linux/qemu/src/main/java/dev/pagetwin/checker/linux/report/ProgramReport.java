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
 * Formats the output of a user's C program or a selftest for the report: an excerpt for the terminal, and the complete
 * text for a log file. If the program may have hit a security bug of a released kernel, the excerpt is left out, since
 * users publish these reports.
 *
 * @param judgement the program's runs on the kernel under test and on the base (the kernel without the patch), and the
 *     problems found in them
 */
public record ProgramReport(String name, ProgramJudgement judgement) {
    /** The most characters of the program's name that go into the name of its log file. */
    private static final int MAX_STEM_LENGTH = 100;

    /** An excerpt has this many lines from the end of the output. */
    private static final int OUTPUT_LINES_SHOWN = 30;

    /** An excerpt also has up to this many earlier lines that report a failure. */
    private static final int FAILURE_LINES_SHOWN = 10;

    /** Words by which a line of output seems to report a failure. */
    private static final Pattern FAILURE_WORDS =
            Pattern.compile("(?i)fail|\\bnot ok\\b|\\berror|bail out|mismatch|\\bwrong\\b");

    /**
     * Matches the lines that report a success although they contain {@link #FAILURE_WORDS}.
     */
    private static final Pattern SUCCESS_WORDS = Pattern.compile("(?i)"
            + "^\\W*(ok|pass(ed)?)\\b(?!: ?\\d)" // starts with "ok" or "pass", but is no count such as "pass: 3"
            + "|\\b0 fail" // "0 failed"
            + "|\\bfail\\w*: ?0\\b(?!x)"); // "fail: 0", but not "fail: 0x10"

    /** The most lines of the kernel log that {@link #detail} shows. */
    private static final int LOG_LINES_SHOWN = 10;

    private static final String QUOTE = "  | ";

    /**
     * The lines below the program's result: an excerpt of the output, the start of the kernel log, and what was
     * checked.
     *
     * @param file the file that has the {@link #completeOutput}, or null
     */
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

    /** Whether the {@link #detail} leaves out some of the output. */
    public boolean isAbridged() {
        return mustWithholdOutput() || hasLongOutput() || kernelLogLines().size() > LOG_LINES_SHOWN;
    }

    private boolean hasLongOutput() {
        return Math.max(
                        outputLines(judgement.onTested()).size(),
                        differingOutputOfBase().size())
                > OUTPUT_LINES_SHOWN;
    }

    /** How the program ended on the base, and its output there if that differs and may be shown. */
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

    /**
     * The output on the base. Empty if it equals the output on the tested kernel. Also empty if the base kernel had a
     * failure, since the output may then reveal a security bug.
     */
    private List<String> differingOutputOfBase() {
        Execution onBase = judgement.onBase();
        if (onBase == null || !onBase.failures().isEmpty()) {
            return List.of();
        }
        return onBase.output().equals(judgement.onTested().output()) ? List.of() : outputLines(onBase);
    }

    /** The lines of some output, as a report quotes them. */
    public static List<String> quoted(String output) {
        return printable(output).stream().map(line -> QUOTE + line).toList();
    }

    /**
     * Quotes the last {@value #OUTPUT_LINES_SHOWN} lines of some output. Before this tail come up to
     * {@value #FAILURE_LINES_SHOWN} earlier lines that seem to report a failure.
     */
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

    /** The path for the {@link #completeOutput}, named after the program. */
    public Path logFile(Path directory) {
        // "./mm/cow.c" becomes "mm-cow-c".
        String stem = name.replaceAll("\\W+", "-").replaceFirst("^-", "");
        return directory.resolve(stem.substring(0, Math.min(stem.length(), MAX_STEM_LENGTH)) + ".log");
    }

    /** The whole output, the kernel log, the kernel's failures, and the {@link #differingOutputOfBase}. */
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

    /** The lines of a program's output, with a question mark for each unprintable byte. */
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

    /** Whether one of the problems may be a security bug, so that the output must stay private. */
    public boolean mustWithholdOutput() {
        return judgement.problems().stream().anyMatch(judgement::mustWithhold);
    }
}
