package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The output and exit status of one make, with paths relative to the tree. A failure need not be an error:
 * {@code cached-headers} fails on purpose for a file that it skips or only parses.
 */
record MakeOutput(String text, int status) {
    static final int FAILED = 1;

    /** The exit status of {@code cached-headers} for a file that it only parsed, and that has no error. */
    static final int PARSED = 98;
    /** The exit status of {@code cached-headers} for a file that it skipped. */
    static final int SKIPPED = 99;

    /** A process that a signal has ended has this status plus the signal's number. */
    private static final int KILLED_BY_SIGNAL = 128;

    private static final Pattern STARTED = Pattern.compile("(?m)^  (?:CC|AS) +(\\S+/\\S+)\\.o$");
    private static final Pattern CHATTER = Pattern.compile(String.join(
            "|",
            "  [A-Z][A-Z0-9_]+ +\\S+", // progress: "  CC  mm/rmap.o"
            "#.*",
            "",
            "make.*(Error \\d+|Waiting for unfinished.*|not remade because of errors.)")); // make's summaries

    private static final Pattern MISSING_TOOL = Pattern.compile("(\\S+): (command )?not found");
    /**
     * make's messages that blame the sources, which all have three asterisks. They end in "Error 1" for a failed
     * command, in "Stop." for an error in a Makefile, or in "needed by ..." for a missing file.
     */
    private static final Pattern SOURCE_ERROR =
            Pattern.compile("(?m)\\*\\*\\* .*(] Error 1|  Stop\\.|, needed by .*)$");

    /** The texts with which a tool or make reports a problem of the host. */
    private static final String HOST_PROBLEMS = String.join(
            "|",
            ": (No space left on device|Disk quota exceeded|Cannot allocate memory)",
            ": (internal compiler error|error while loading shared libraries|Killed signal)",
            "out of memory allocating",
            "] (Killed|Terminated)$");

    /** Rules out a line of source code that gcc quotes, such as {@code 12 | int x;}, which may contain any text. */
    private static final String NOT_QUOTED_SOURCE = "(?![ \\d]*\\|)";

    private static final Pattern HOST_ERROR =
            Pattern.compile("(?m)^(bwrap: |" + NOT_QUOTED_SOURCE + ".*(" + HOST_PROBLEMS + ")).*");

    /** After this many lines, no further error is shown: an error in a header repeats in every file. */
    private static final int ENOUGH_LINES = 40;

    /** Before the first error, gcc names the function and the chain of includes. */
    private static final int CONTEXT_LINES = 10;

    /** Returns paths without the suffix, such as {@code mm/rmap}. */
    List<String> startedObjects() {
        return groups(STARTED);
    }

    /** Returns paths without the suffix. */
    List<String> objectsWithExitStatus(int code) {
        // The line is like "make[3]: *** [scripts/Makefile.build:229: mm/rmap.o] Error 1".
        return groups(Pattern.compile("(?m)^make.*[ \\[](\\S+)\\.o] Error " + code + "$"));
    }

    private List<String> groups(Pattern pattern) {
        return pattern.matcher(text)
                .results()
                .map(match -> String.valueOf(match.group(1)))
                .toList();
    }

    /** The deliberate failures for skipped or only parsed files do not count. */
    boolean hasError() {
        if (status == 0) {
            return false;
        }
        boolean hasDeliberateFailure = !objectsWithExitStatus(SKIPPED).isEmpty()
                || !objectsWithExitStatus(PARSED).isEmpty();
        if (!hasDeliberateFailure) {
            return true;
        }
        // Deliberate failures explain the exit status, but there may be a real error besides them.
        return failedOnHost() || SOURCE_ERROR.matcher(text).find();
    }

    boolean failedOnHost() {
        return status > KILLED_BY_SIGNAL
                || (status != 0 && HOST_ERROR.matcher(text).find());
    }

    RuntimeException toException(Path log) {
        if (failedOnHost()) {
            Matcher host = HOST_ERROR.matcher(text);
            String cause = host.find()
                    ? Output.oneLine(host.group())
                    : "it was killed by signal " + (status - KILLED_BY_SIGNAL);
            return new Unsupported("INCONCLUSIVE: the build failed on this machine, and not on the sources: " + cause
                    + "; full output in " + log);
        }
        Matcher tool = MISSING_TOOL.matcher(text);
        String reason = tool.find() ? " without " + tool.group(1) + ", which is not installed" : "";
        Set<String> sources = new TreeSet<>();
        // make names only the object, whose source may be a C or an assembly file.
        objectsWithExitStatus(FAILED).forEach(stem -> sources.addAll(List.of(stem + ".c", stem + ".S")));
        return new CompileError(reason, log, errorLines(), sources);
    }

    private List<String> errorLines() {
        List<String> lines =
                text.lines().filter(CHATTER.asMatchPredicate().negate()).toList();
        int[] errorIndexes = IntStream.range(0, lines.size())
                .filter(i -> lines.get(i).contains("error: "))
                .toArray();
        int from = errorIndexes.length == 0 ? 0 : Math.max(0, errorIndexes[0] - CONTEXT_LINES);
        int[] omittedErrors =
                IntStream.of(errorIndexes).filter(i -> i >= from + ENOUGH_LINES).toArray();
        int end = omittedErrors.length == 0 ? lines.size() : omittedErrors[0];
        List<String> shown = new ArrayList<>(lines.subList(from, end));
        if (omittedErrors.length > 0) {
            shown.add("and " + Phrases.count(omittedErrors.length, "more error"));
        }
        return shown;
    }
}
