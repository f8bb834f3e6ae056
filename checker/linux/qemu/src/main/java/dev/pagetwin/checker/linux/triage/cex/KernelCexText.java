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

/** Formats a kernel counterexample as plain text that fits in a mail. */
public final class KernelCexText {
    public static final String SECURITY_ADVICE =
            "If a released kernel fails like this, it may be a security bug. Do not publish the"
                    + " program; see Documentation/process/security-bugs.rst.";

    static final int WIDTH = 78;

    private static final int LEGEND_INDENT = 16;

    private KernelCexText() {}

    /** Only the replay command may be longer than 78 columns, since it has to survive copying. */
    public static List<String> lines(KernelCex cex) {
        Finding finding = cex.finding();
        List<String> lines = new ArrayList<>(wrap("", title(cex)));
        lines.add("");
        lines.addAll(earlierProgramLines(finding));
        lines.addAll(failingProgramLines(finding));
        lines.add("");
        lines.addAll(failureLines(finding));
        lines.addAll(legendLines(finding.program()));
        lines.addAll(securityAdvice(finding.failure()));
        lines.addAll(List.of("", "Replay:", "  " + Output.oneLine(cex.replay())));
        return lines;
    }

    private static List<String> earlierProgramLines(Finding finding) {
        List<String> lines = new ArrayList<>();
        List<Program> earlier = finding.earlier();
        for (int i = 0; i < earlier.size(); i++) {
            lines.addAll(KernelCex.headingLines(finding, i));
            earlier.get(i).toString().lines().forEach(line -> lines.addAll(wrap("      ", line)));
            lines.add("");
        }
        return lines;
    }

    private static List<String> failingProgramLines(Finding finding) {
        int programIndex = finding.earlier().size();
        List<String> lines = new ArrayList<>(KernelCex.headingLines(finding, programIndex));
        lines.addAll(wrap("      ", finding.program().setup().toString()));
        lines.addAll(new CallListing(finding).allCalls());
        return lines;
    }

    private static List<String> failureLines(Finding finding) {
        Failure failure = finding.failure();
        List<String> lines = new ArrayList<>(wrap(failureHeading(finding), failure.text()));
        failure.rationale().forEach(line -> lines.addAll(wrap("      ", line)));
        failure.detailWithRaceStacks().lines().forEach(line -> lines.addAll(wrap("      ", line)));
        return lines;
    }

    private static String failureHeading(Finding finding) {
        if (finding.failure().kind() == Failure.Kind.CHANGE) {
            // The patched kernel merely behaves differently, which is not called a failure.
            return "";
        }
        int programs = finding.programs().size();
        return programs == 1 ? "FAIL: " : "FAIL in program " + programs + ": ";
    }

    /**
     * For a mail from which {@link KernelMail} can extract the .cex file, so the calls and the stack are not listed
     * again.
     */
    public static List<String> forMail(KernelCex cex, List<String> pageDifferences) {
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
        lines.addAll(pageDifferences);
        lines.addAll(legendLines(cex.finding().program()));
        lines.addAll(securityAdvice(cex.finding().failure()));
        return lines;
    }

    private static List<String> legendLines(Program program) {
        List<String> lines = new ArrayList<>(List.of("", "Legend:"));
        legend(program).forEach((term, meaning) -> lines.addAll(wrap(pad("  " + term + " ", LEGEND_INDENT), meaning)));
        return lines;
    }

    private static List<String> securityAdvice(Failure failure) {
        List<String> lines = new ArrayList<>();
        if (failure.mayBeSecurityBug()) {
            lines.add("");
            lines.addAll(wrap("", SECURITY_ADVICE));
        }
        return lines;
    }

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
        // A page larger than 4K has more granules, but a test program uses only 256 of them.
        legend.put("granule", "16 bytes with one MTE tag; a page has 256 under test");
        return legend;
    }

    public static String title(KernelCex cex) {
        return kernelName(cex) + ": " + cex.finding().failure().title();
    }

    public static String kernelName(KernelCex cex) {
        return "Linux " + cex.kernel() + ", " + cex.pageSize() / 1024 + "K pages";
    }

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
     * A preempted call's last access to shared memory from mm or fs code before the preemption, and its first after. An
     * unknown location is empty.
     */
    public record PreemptionSite(String before, String after) {}

    /** {@code locations} takes the index of a race's first call, from 0. */
    public static List<String> races(Finding finding, IntFunction<PreemptionSite> locations) {
        return new CallListing(finding).races(locations);
    }

    static String pad(String text, int width) {
        return text + " ".repeat(Math.max(0, width - text.length()));
    }

    private static List<String> wrap(String prefix, String text) {
        return Wrap.words(prefix, Output.oneLine(text.replace('\t', ' ')), WIDTH);
    }

    /** Lists the numbered calls of a failing program. A "!" marks the failing call, and a race has two columns. */
    private static final class CallListing {
        private static final int COLUMN_WIDTH = (KernelCexText.WIDTH - " | ".length()) / 2;

        private final Program program;

        /** Counted from 1. */
        private final int failingCall;

        CallListing(Finding finding) {
            this.program = finding.program();
            this.failingCall = finding.failure().call();
        }

        List<String> allCalls() {
            List<String> lines = new ArrayList<>();
            int number = 1;
            for (Step step : program.steps()) {
                if (step.isRace()) {
                    lines.addAll(raceLines(step, number, /* preemptedAfter= */ "", /* goesOnTo= */ ""));
                } else {
                    lines.addAll(callLines(step.first(), number, KernelCexText.WIDTH));
                }
                number += step.calls().size();
            }
            return lines;
        }

        List<String> races(IntFunction<KernelCexText.PreemptionSite> locationsOfCall) {
            List<String> lines = new ArrayList<>();
            int index = 0;
            for (Step step : program.steps()) {
                // A sleep is not preempted in the middle of any work, so its race has nothing to show.
                boolean isRaceToShow = step.isRace() && step.first().type() != CallType.SLEEP;
                if (isRaceToShow) {
                    KernelCexText.PreemptionSite site = locationsOfCall.apply(index);
                    lines.addAll(raceLines(step, index + 1, site.before(), site.after()));
                }
                index += step.calls().size();
            }
            return lines;
        }

        /**
         * The first call is on the left. {@code preemptedAfter} and {@code goesOnTo} are its source locations, or
         * empty.
         */
        private List<String> raceLines(Step step, int number, String preemptedAfter, String goesOnTo) {
            String divider = "-".repeat(COLUMN_WIDTH) + "-+-" + "-".repeat(COLUMN_WIDTH);
            List<String> lines =
                    new ArrayList<>(List.of(divider, columns("      thread 1", "      thread 2"), divider));
            callLines(step.first(), number, COLUMN_WIDTH).forEach(line -> lines.add(columns(line, "")));
            lines.addAll(locationLines("preempted after ", preemptedAfter));
            lines.add(columns("      ...", "      (" + step.first().get(Arg.DELAY) + " ns later)"));
            for (int i = 1; i < step.calls().size(); i++) {
                callLines(step.calls().get(i), number + i, COLUMN_WIDTH)
                        .forEach(line -> lines.add(columns("      ...", line)));
            }
            lines.addAll(locationLines("goes on to ", goesOnTo));
            lines.add(divider);
            return lines;
        }

        private static List<String> locationLines(String verb, String location) {
            return location.isEmpty()
                    ? List.of()
                    : Wrap.words("      ", verb + location, COLUMN_WIDTH).stream()
                            .map(line -> columns(line, ""))
                            .toList();
        }

        private List<String> callLines(Call call, int number, int width) {
            return Wrap.words(
                    String.format(Locale.ROOT, "%s%3d  ", number == failingCall ? "!" : " ", number),
                    call.toString(),
                    width);
        }

        private static String columns(String left, String right) {
            return (KernelCexText.pad(left, COLUMN_WIDTH) + " | " + right).stripTrailing();
        }
    }
}
