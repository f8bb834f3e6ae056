package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.triage.ProgramJudge;
import dev.pagetwin.checker.linux.triage.TestOutput;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Reports the judged runs of a user's program. */
public record ProgramReport(String name, ProgramJudge judged) {
    private static final int OUTPUT_LINES_SHOWN = 30;
    private static final int FAILURE_LINES_SHOWN = 10;
    private static final Pattern FAILURE =
            Pattern.compile("(?i)fail|\\bnot ok\\b|\\berror|bail out|mismatch|\\bwrong\\b");

    /** A case that passes may have a word of {@link #FAILURE} in its name, and so has a sum without failures. */
    private static final Pattern SUCCESS =
            Pattern.compile("(?i)^\\W*(ok|pass(ed)?)\\b(?!: ?\\d)|\\b0 fail|\\bfail\\w*: ?0\\b(?!x)");

    private static final int LOG_LINES_SHOWN = 10;
    private static final String QUOTE = "  | ";
    private static final Pattern ADDRESS_BITS = Pattern.compile("CONFIG_ARM64_VA_BITS=(\\d\\d)");
    private static final int USUAL_ADDRESS_BITS = 48;

    /**
     * An excerpt of the output, the start of the kernel log, and what was checked. {@code file} has the
     * {@link #completeOutput}, or is null.
     */
    public List<String> detail(@Nullable Path file) {
        boolean withheld = withholdsAny();
        List<String> output = output(judged.run());
        List<String> log = log();
        List<String> lines = new ArrayList<>();
        if (withheld) {
            lines.add(Redaction.advice("details"));
        } else {
            lines.addAll(excerpt(output));
            log.stream().limit(LOG_LINES_SHOWN).forEach(lines::add);
        }
        if (judged.run().failures().stream().anyMatch(failure -> failure.kind() == Failure.Kind.LEAK)) {
            lines.add("  A mount, cgroup or file in /dev that each run leaves behind is a leak too.");
        }
        if (file != null) {
            lines.add("  complete output: " + file);
        }
        lines.addAll(describeBase());
        lines.addAll(Wrap.words("  ", "checked: " + judged.run().checked()));
        return lines;
    }

    /** Whether the {@link #detail} leaves out some of the output. */
    public boolean isAbridged() {
        return withholdsAny()
                || Math.max(output(judged.run()).size(), otherOutputOfBase().size()) > OUTPUT_LINES_SHOWN
                || log().size() > LOG_LINES_SHOWN;
    }

    /** How the program ended on the base, and its output there if that differs. */
    public List<String> describeBase() {
        Execution onBase = judged.onBase();
        if (onBase == null) {
            return List.of();
        }
        String heading = "  base: " + TestOutput.summaryOf(onBase);
        if (onBase.output().equals(judged.run().output())) {
            return List.of(heading);
        }
        if (onBase.output().isEmpty()) {
            return List.of(heading + "; no output");
        }
        List<String> lines = new ArrayList<>(List.of(heading + "; its output differs"));
        if (!withholdsAny()) {
            lines.addAll(excerpt(otherOutputOfBase()));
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

    /** The lines of some output, as a report quotes them. */
    public static List<String> quoted(String output) {
        return printable(output).stream().map(line -> QUOTE + line).toList();
    }

    /** The last of the {@link #quoted} lines, after the first earlier ones that tell of a failure. */
    public static List<String> excerpt(String output) {
        return excerpt(printable(output));
    }

    private static List<String> excerpt(List<String> output) {
        int endStart = Math.max(0, output.size() - OUTPUT_LINES_SHOWN);
        List<String> lines = new ArrayList<>();
        int failuresShown = 0;
        int next = 0;
        for (int i = 0; i < output.size(); i++) {
            if (i < endStart) {
                if (failuresShown == FAILURE_LINES_SHOWN || !tellsOfFailure(output.get(i))) {
                    continue;
                }
                failuresShown++;
            }
            if (i > next && failuresShown > 0) {
                lines.add("  (" + Phrases.count(i - next, "line") + " left out)");
            }
            lines.add(QUOTE + output.get(i));
            next = i + 1;
        }
        return lines;
    }

    private static boolean tellsOfFailure(String line) {
        return FAILURE.matcher(line).find() && !SUCCESS.matcher(line).find();
    }

    /** A note if a kernel with this config gives a program less address space than distributions do. */
    public static Optional<String> addressSpaceLimit(String config) {
        Matcher option = ADDRESS_BITS.matcher(config);
        int bits = option.find() ? Integer.parseInt(String.valueOf(option.group(1))) : USUAL_ADDRESS_BITS;
        if (bits >= USUAL_ADDRESS_BITS) {
            return Optional.empty();
        }
        return Optional.of(
                "programs have " + (1L << bits >> 30)
                        + " GiB of address space, and mmap returns ENOMEM beyond that; for more, use --config FILE with CONFIG_ARM64_VA_BITS_48=y");
    }

    public Path logFile(Path directory) {
        String stem = name.replaceAll("\\W+", "-").replaceFirst("^-", "");
        return directory.resolve(String.format(Locale.ROOT, "%.100s.log", stem));
    }

    public String completeOutput() {
        List<String> lines = new ArrayList<>(output(judged.run()));
        lines.addAll(log());
        judged.run().failures().forEach(failure -> lines.add(failure.text() + "\n" + failure.detail()));
        otherOutputOfBase().forEach(line -> lines.add("  base: " + line));
        return String.join("\n", lines) + "\n";
    }

    private static List<String> output(Execution execution) {
        return printable(execution.output());
    }

    /** The lines of a program's output, with a question mark for each unprintable byte. */
    private static List<String> printable(String output) {
        return output.lines().map(line -> line.replaceAll("[^\t -~]", "?")).toList();
    }

    private List<String> log() {
        return judged.run().log().lines().map(line -> "  kernel: " + line).toList();
    }

    public boolean withholdsAny() {
        return judged.problems().stream().anyMatch(judged::withholds);
    }
}
