package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/**
 * Formats a kernel counterexample, a test program with its failure, as plain text that fits in a mail. The text has a
 * title, the numbered calls, the failure, and a legend of the calls. A "!" marks the failing call.
 *
 * <p>A program consists of <i>steps</i>. A step is one call or a race. In a race, a first call is preempted after a
 * delay, and further calls run in a second thread. A race is shown in two columns, one for each thread.
 */
public final class KernelCexText {
    /** The advice for a failure that is {@link Failure#mayBeSecurityBug()}. */
    public static final String SECURITY_ADVICE =
            "If a released kernel fails like this, it may be a security bug. Do not publish the"
                    + " program; see Documentation/process/security-bugs.rst.";

    /** The column at which the text is wrapped. */
    static final int WIDTH = 78;

    /** The width of each of the two columns of a race. */
    private static final int COLUMN_WIDTH = (WIDTH - " | ".length()) / 2;

    /** The column at which the meanings in the legend begin. */
    private static final int LEGEND_INDENT = 16;

    /** The two source locations of a race, when neither is known; see {@link #races}. */
    private static final List<String> UNKNOWN_LOCATIONS = List.of("", "");

    private KernelCexText() {}

    /**
     * Formats a counterexample in 78 columns. Only the replay command may be longer, since it has to survive copying.
     */
    public static List<String> lines(KernelCex cex) {
        Program program = cex.finding().program();
        Failure failure = cex.finding().failure();
        List<String> lines = new ArrayList<>(wrap("", title(cex)));
        lines.add("");
        lines.addAll(earlierProgramLines(cex.finding()));
        lines.addAll(failingProgramLines(cex.finding()));
        List<Program> earlier = cex.finding().earlier();
        lines.add("");
        String heading = earlier.isEmpty() ? "FAIL: " : "FAIL in program " + (earlier.size() + 1) + ": ";
        // A CHANGE only says that the patched kernel behaves differently, so it is not headed "FAIL".
        lines.addAll(wrap(failure.kind() == Failure.Kind.CHANGE ? "" : heading, failure.text()));
        failure.rationale().forEach(line -> lines.addAll(wrap("      ", line)));
        failure.detailWithRaceStacks().lines().forEach(line -> lines.addAll(wrap("      ", line)));
        lines.addAll(legendLines(program));
        lines.addAll(securityAdvice(failure));
        lines.addAll(List.of("", "Replay:", "  " + Output.oneLine(cex.replay())));
        return lines;
    }

    /** Formats the programs that must run before the failing program in the same boot. Their calls have no numbers. */
    private static List<String> earlierProgramLines(Finding finding) {
        List<String> lines = new ArrayList<>();
        List<Program> earlier = finding.earlier();
        for (int i = 0; i < earlier.size(); i++) {
            lines.addAll(KernelCex.heading(finding, i));
            earlier.get(i).toString().lines().forEach(line -> lines.addAll(wrap("      ", line)));
            lines.add("");
        }
        return lines;
    }

    /** Formats the failing program, which is the last one: its heading, its settings and its numbered calls. */
    private static List<String> failingProgramLines(Finding finding) {
        Program program = finding.program();
        Failure failure = finding.failure();
        List<String> lines =
                new ArrayList<>(KernelCex.heading(finding, finding.earlier().size()));
        lines.addAll(wrap("      ", program.setup().toString()));
        int number = 1;
        for (Step step : program.steps()) {
            if (step.isRace()) {
                lines.addAll(raceLines(step, number, failure, UNKNOWN_LOCATIONS));
            } else {
                lines.addAll(callLines(step.first(), number, failure, WIDTH));
            }
            number += step.calls().size();
        }
        return lines;
    }

    /**
     * Formats a counterexample for a mail from which {@link KernelMail} can extract it again. The mail contains the
     * .cex file, so the calls and the stack are not listed a second time.
     *
     * @param pages lines that say how the program's pages differ between the kernels without and with the patch
     */
    public static List<String> forMail(KernelCex cex, List<String> pages) {
        List<String> lines = new ArrayList<>(wrap("", title(cex)));
        cex.finding().failure().rationale().forEach(line -> lines.addAll(wrap("  ", line)));
        if (!cex.finding().earlier().isEmpty()) {
            lines.add("");
            lines.addAll(
                    wrap(
                            "",
                            "Its programs run in one boot. Only the last one fails, and the number of a call refers to that one."));
        }
        lines.addAll(
                List.of("", "The .cex file follows. pagetwin linux replay also takes this whole mail instead.", ""));
        KernelCex withoutLocalPaths = cex.withoutHostPaths();
        withoutLocalPaths.print().lines().forEach(lines::add);
        lines.add("");
        lines.addAll(pages);
        lines.addAll(legendLines(cex.finding().program()));
        lines.addAll(securityAdvice(cex.finding().failure()));
        return lines;
    }

    private static List<String> legendLines(Program program) {
        List<String> lines = new ArrayList<>(List.of("", "Legend:"));
        legend(program).forEach((term, meaning) -> lines.addAll(wrap(pad("  " + term + " ", LEGEND_INDENT), meaning)));
        return lines;
    }

    /** The warning not to publish, if the failure may be a security bug. */
    private static List<String> securityAdvice(Failure failure) {
        return failure.mayBeSecurityBug()
                ? Stream.concat(Stream.of(""), wrap("", SECURITY_ADVICE).stream())
                        .toList()
                : List.of();
    }

    /** The calls and arguments that a program uses, with their meanings. */
    public static Map<String, String> legend(Program program) {
        List<Call> calls = new ArrayList<>(program.calls());
        calls.add(program.setup());
        Set<String> used = new HashSet<>();
        for (Call call : calls) {
            used.add(call.type().text());
            call.shownArgs().forEach(arg -> used.add(arg.text() + "="));
        }
        // List all calls and all arguments, which fixes their order in the legend, and then keep only the used ones.
        Map<String, String> legend = new LinkedHashMap<>();
        CallTable.rows().forEach(row -> legend.put(row.type().text(), row.meaning()));
        Stream.of(Arg.values()).forEach(arg -> legend.put(arg.text() + "=", arg.meaning()));
        legend.keySet().retainAll(used);
        legend.put("granule", "16 bytes with one MTE tag; a page has 256 under test");
        return legend;
    }

    public static String title(KernelCex cex) {
        return kernelName(cex) + ": " + cex.finding().failure().title();
    }

    /** Names the kernel, such as {@code Linux 6.12.1, 4K pages}. */
    public static String kernelName(KernelCex cex) {
        return "Linux " + cex.kernel() + ", " + cex.pageSize() / 1024 + "K pages";
    }

    /**
     * Formats a value that a call has seen, or should have seen, such as {@code tag 3} or {@code fault SIGBUS}. The
     * mismatch tells which kind of value it is.
     */
    public static String formatValue(Violation.Mismatch mismatch, long value) {
        ReproducerCheck.ObservedField field = ReproducerCheck.field(mismatch);
        // TORN is the code for data that no program can have stored, such as a mix of different bytes.
        if (field == ReproducerCheck.ObservedField.DATA && value == Content.TORN) {
            return "mixed bytes";
        }
        String name = field == ReproducerCheck.ObservedField.RESULT
                ? Errno.text(value)
                : ReproducerCheck.name(field, value, /* faultPrefix= */ "");
        return Output.lowerCaseName(field) + " " + name;
    }

    /**
     * Formats only the races of a failing program.
     *
     * @param locations takes the index of a race's first call, counted from 0. Returns a list of two locations in the
     *     kernel's source: where that call was preempted, and where it goes on afterwards. A location that is not known
     *     is an empty string.
     */
    public static List<String> races(Finding finding, IntFunction<List<String>> locations) {
        List<String> lines = new ArrayList<>();
        int index = 0;
        for (Step step : finding.program().steps()) {
            // A sleep is not preempted in the middle of any work, so its race has nothing to show.
            boolean isRaceToShow = step.isRace() && step.first().type() != CallType.SLEEP;
            if (isRaceToShow) {
                lines.addAll(raceLines(step, index + 1, finding.failure(), locations.apply(index)));
            }
            index += step.calls().size();
        }
        return lines;
    }

    /** The lines that name a source location in the left column; none if it is not known. */
    private static List<String> locationLines(String verb, String location) {
        return location.isEmpty()
                ? List.of()
                : Wrap.words("      ", verb + location, COLUMN_WIDTH).stream()
                        .map(line -> columns(line, ""))
                        .toList();
    }

    /**
     * Formats one race. The first call is on the left, and the calls that run while it is preempted are on the right.
     *
     * @param number the number of the first call
     * @param locations where the first call was preempted and where it goes on; see {@link #races}
     */
    private static List<String> raceLines(Step step, int number, Failure failure, List<String> locations) {
        String divider = "-".repeat(COLUMN_WIDTH) + "-+-" + "-".repeat(COLUMN_WIDTH);
        List<String> lines = new ArrayList<>(List.of(divider, columns("      thread 1", "      thread 2"), divider));
        callLines(step.first(), number, failure, COLUMN_WIDTH).forEach(line -> lines.add(columns(line, "")));
        String preemptedAfter = locations.get(0);
        String goesOnTo = locations.get(1);
        lines.addAll(locationLines("preempted after ", preemptedAfter));
        lines.add(columns("      ...", "      (" + step.first().get(Arg.DELAY) + " ns later)"));
        for (int i = 1; i < step.calls().size(); i++) {
            callLines(step.calls().get(i), number + i, failure, COLUMN_WIDTH)
                    .forEach(line -> lines.add(columns("      ...", line)));
        }
        lines.addAll(locationLines("goes on to ", goesOnTo));
        lines.add(divider);
        return lines;
    }

    /** Formats a call with its number, and with a "!" if it is the failing call. */
    private static List<String> callLines(Call call, int number, Failure failure, int width) {
        return Wrap.words(
                String.format(Locale.ROOT, "%s%3d  ", number == failure.call() ? "!" : " ", number),
                call.toString(),
                width);
    }

    /** One line of a race, with a text for each thread. */
    private static String columns(String left, String right) {
        return (pad(left, COLUMN_WIDTH) + " | " + right).stripTrailing();
    }

    private static String pad(String text, int width) {
        return text + " ".repeat(Math.max(0, width - text.length()));
    }

    private static List<String> wrap(String prefix, String text) {
        return Wrap.words(prefix, Output.oneLine(text.replace('\t', ' ')), WIDTH);
    }
}
