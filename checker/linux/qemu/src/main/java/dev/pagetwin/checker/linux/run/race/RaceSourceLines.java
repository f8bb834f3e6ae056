package dev.pagetwin.checker.linux.run.race;

import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.PreemptionPoints;
import dev.pagetwin.checker.linux.search.litmus.PreemptionPointFinder;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.linux.series.coverage.SourceLookup;
import dev.pagetwin.checker.linux.triage.cex.KernelCexText.PreemptionSite;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the kernel source lines between which a system call was preempted in a race, for a test's report. The test
 * program gives that point only as a <em>delay</em>: the number of instructions from the start of the call. So this
 * class runs the call again, records when it accesses shared memory, and looks up the accesses around the delay.
 *
 * @param sourceLookup maps instructions to source lines; null for a kernel image, which has no debug information
 */
public record RaceSourceLines(Runner runner, @Nullable SourceLookup sourceLookup) {
    /** The source lines before and after a preemption, if neither is known. */
    private static final PreemptionSite UNKNOWN_LINES = new PreemptionSite("", "");

    /** On each side of a preemption, at most this many accesses are examined to find one in mm or file system code. */
    private static final int MAX_ACCESSES_SEARCHED = 400;

    /**
     * For the racing call at {@code index}, returns the source lines of two accesses to shared memory by mm or file
     * system code: the last before the preemption, and the first after it. An unknown line is the empty string.
     */
    public PreemptionSite aroundPreemption(Program program, int index) {
        SourceLookup sourceLines = sourceLookup;
        if (sourceLines == null) {
            return UNKNOWN_LINES;
        }
        // The accesses are recorded while the call runs alone. The second thread of the race must exist in that run
        // too, since creating it changes which pages are free. So prepend Race.FIRST_RACE, two calls that create it.
        Program threaded = new Program(program.setup(), Race.FIRST_RACE).followedBy(program.calls());
        PreemptionPoints points = PreemptionPointFinder.find(runner, threaded, index + Race.FIRST_RACE.size());
        int delay = program.calls().get(index).get(Arg.DELAY);
        if (points == null) {
            return UNKNOWN_LINES;
        }
        // accesses() maps each delay to the instructions that access shared memory at that moment. Give up if the
        // recording was cut short before it got past the preemption.
        if (!points.complete() && points.accesses().higherKey(delay) == null) {
            return UNKNOWN_LINES;
        }
        List<Integer> before = new ArrayList<>();
        List<Integer> after = new ArrayList<>();
        points.accesses().headMap(delay, /* inclusive= */ true).values().forEach(before::addAll);
        points.accesses().tailMap(delay, /* inclusive= */ false).values().forEach(after::addAll);
        // Both lists must start with the access that is nearest to the preemption.
        return new PreemptionSite(nearestInMm(sourceLines, before.reversed()), nearestInMm(sourceLines, after));
    }

    /** The source line of the first of these instructions that is in mm or file system code; empty if there is none. */
    private static String nearestInMm(SourceLookup sourceLookup, List<Integer> accesses) {
        return sourceLookup.firstPlaceInMmOrFs(
                accesses.stream().distinct().limit(MAX_ACCESSES_SEARCHED).toList());
    }
}
