package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntFunction;

/** Lists the numbered calls of a failing program. A "!" marks the failing call, and a race has two columns. */
final class CallListing {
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
     * The first call is on the left. {@code preemptedAfter} and {@code goesOnTo} are its source locations, or empty.
     */
    private List<String> raceLines(Step step, int number, String preemptedAfter, String goesOnTo) {
        String divider = "-".repeat(COLUMN_WIDTH) + "-+-" + "-".repeat(COLUMN_WIDTH);
        List<String> lines = new ArrayList<>(List.of(divider, columns("      thread 1", "      thread 2"), divider));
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
