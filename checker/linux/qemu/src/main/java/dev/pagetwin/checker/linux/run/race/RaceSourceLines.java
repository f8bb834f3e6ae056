package dev.pagetwin.checker.linux.run.race;

import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.PreemptionPoints;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.linux.series.coverage.Stacks;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the source lines between which a racing call was preempted, for the report of a litmus test. A program gives
 * that point only as a delay in instructions. So the call runs again, with its accesses to shared memory recorded.
 *
 * @param stacks maps instructions to source lines; null for a kernel image, which has no debug information
 */
public record RaceSourceLines(Runner runner, @Nullable Stacks stacks) {
    /** The source lines before and after a preemption, if neither is known. */
    private static final List<String> UNKNOWN_LINES = List.of("", "");

    /** How many memory accesses on either side of a preemption are searched for an access in mm's own code. */
    private static final int MAX_ACCESSES_SEARCHED = 400;

    /**
     * For the racing call at {@code index}, returns two source lines: its last access to shared memory before it is
     * preempted, and its first one afterwards. An unknown line is empty.
     */
    public List<String> aroundPreemption(Program program, int index) {
        Stacks sourceLines = stacks;
        if (sourceLines == null) {
            return UNKNOWN_LINES;
        }
        // The accesses are recorded while the call runs alone. The racing thread must exist in that run too, since
        // creating it changes which pages are free. Race.FIRST_RACE has the calls that create it.
        Program threaded = new Program(program.setup(), Race.FIRST_RACE).followedBy(program.calls());
        PreemptionPoints points = PreemptionPoints.of(runner, threaded, index + Race.FIRST_RACE.size());
        int delay = program.calls().get(index).get(Arg.DELAY);
        if (points == null) {
            return UNKNOWN_LINES;
        }
        // The accesses are keyed by the delay at which they happen. The recording may have ended before the delay of
        // this race.
        if (!points.complete() && points.accesses().higherKey(delay) == null) {
            return UNKNOWN_LINES;
        }
        List<Integer> before = new ArrayList<>();
        List<Integer> after = new ArrayList<>();
        points.accesses().headMap(delay, /* inclusive= */ true).values().forEach(before::addAll);
        points.accesses().tailMap(delay, /* inclusive= */ false).values().forEach(after::addAll);
        // Both lists must start with the access that is nearest to the preemption.
        Collections.reverse(before);
        return List.of(nearestInMm(sourceLines, before), nearestInMm(sourceLines, after));
    }

    private static String nearestInMm(Stacks stacks, List<Integer> accesses) {
        return stacks.firstPlaceInMmOrFs(
                accesses.stream().distinct().limit(MAX_ACCESSES_SEARCHED).toList());
    }
}
