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
 * Finds the source lines between which a racing call was preempted. A program gives that point only as a delay, so this
 * runs the call again, and looks up its accesses to shared memory around the delay.
 *
 * @param sourceLookup null for a kernel image, which has no debug information
 */
public record RaceSourceLines(Runner runner, @Nullable SourceLookup sourceLookup) {
    private static final PreemptionSite UNKNOWN_LINES = new PreemptionSite("", "");

    /** On each side of a preemption. */
    private static final int MAX_ACCESSES_SEARCHED = 400;

    /** The last access by mm or file system code before the preemption, and the first after it. Unknown is empty. */
    public PreemptionSite aroundPreemption(Program program, int index) {
        SourceLookup sourceLines = sourceLookup;
        if (sourceLines == null) {
            return UNKNOWN_LINES;
        }
        // The call runs alone, but the race's second thread must exist, since creating it changes which pages are free.
        Program threaded = new Program(program.setup(), Race.FIRST_RACE).followedBy(program.calls());
        PreemptionPoints points = PreemptionPointFinder.find(runner, threaded, index + Race.FIRST_RACE.size());
        int delay = program.calls().get(index).get(Arg.DELAY);
        if (points == null) {
            return UNKNOWN_LINES;
        }
        // Give up if the recording was cut short before it got past the preemption.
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

    private static String nearestInMm(SourceLookup sourceLookup, List<Integer> accesses) {
        return sourceLookup.firstPlaceInMmOrFs(
                accesses.stream().distinct().limit(MAX_ACCESSES_SEARCHED).toList());
    }
}
