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
 * The output and exit status of one run of make on a kernel. Paths in the text are relative to the source tree. This
 * class tells which files were compiled. It also tells whether a failure is due to the sources or to the
 * <em>host</em>, the machine that runs the build.
 *
 * <p>A failed make need not be an error. pagetwin can tell its compiler wrapper, the script {@code cached-headers}, to
 * skip a file or only to parse it. The script then fails on purpose, with a special exit status.
 */
record MakeOutput(String text, int status) {
    /** The exit status of the compiler after an error in the source. */
    static final int FAILED = 1;

    /** The exit status of {@code cached-headers} for a file that it only parsed, and that has no error. */
    static final int PARSED = 98;
    /** The exit status of {@code cached-headers} for a file that it skipped. */
    static final int SKIPPED = 99;

    /** A process that a signal has ended has this status plus the signal's number. */
    private static final int KILLED_BY_SIGNAL = 128;

    /** kbuild's line for an object, such as {@code CC mm/rmap.o}. The group is the path without the suffix. */
    private static final Pattern STARTED = Pattern.compile("(?m)^  (?:CC|AS) +(\\S+/\\S+)\\.o$");
    /** The lines that are left out when we show an error. */
    private static final Pattern CHATTER = Pattern.compile(String.join(
            "|",
            "  [A-Z][A-Z0-9_]+ +\\S+", // progress: "  CC  mm/rmap.o"
            "#.*", // a comment
            "", // an empty line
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

    /** A line that has one of the {@link #HOST_PROBLEMS}, or that comes from the sandbox, bubblewrap. */
    private static final Pattern HOST_ERROR =
            Pattern.compile("(?m)^(bwrap: |" + NOT_QUOTED_SOURCE + ".*(" + HOST_PROBLEMS + ")).*");

    /** The number of lines after which no further error is shown. An error in a header repeats in every file. */
    private static final int ENOUGH_LINES = 40;

    /** How many lines before the first error are shown. There, gcc names the function and the chain of includes. */
    private static final int CONTEXT_LINES = 10;

    /** Returns the objects that make has started to compile, as paths without the suffix, such as {@code mm/rmap}. */
    List<String> startedObjects() {
        return groups(STARTED);
    }

    /** Returns the objects whose compiler exited with the status {@code code}, as paths without the suffix. */
    List<String> objectsWithExitStatus(int code) {
        // The line is like "make[3]: *** [scripts/Makefile.build:229: mm/rmap.o] Error 1".
        return groups(Pattern.compile("(?m)^make.*[ \\[](\\S+)\\.o] Error " + code + "$"));
    }

    /** Returns group 1 of each match in the text. */
    private List<String> groups(Pattern pattern) {
        return pattern.matcher(text)
                .results()
                .map(match -> String.valueOf(match.group(1)))
                .toList();
    }

    /** Returns whether make had a real error. The deliberate failures for skipped or only parsed files do not count. */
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

    /** Returns whether a signal, a full disk or another problem of the host has cut the build short. */
    boolean failedOnHost() {
        return status > KILLED_BY_SIGNAL
                || (status != 0 && HOST_ERROR.matcher(text).find());
    }

    /**
     * Returns the exception for this failed make: {@link Unsupported} if the host is to blame, and otherwise a
     * {@link CompileError}.
     *
     * @param log the file in which the user finds the whole output
     */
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

    /**
     * Returns the lines to show: they start a few lines before the first error. After {@link #ENOUGH_LINES} lines, they
     * end where the next error begins.
     */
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
