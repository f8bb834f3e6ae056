package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;

/** A run that tries every case of some kind, and so needs no seed. */
public sealed interface ExhaustiveRun permits InterruptedRun, FailingSaves, PageCopies, PageStates, MovedFolios {
    // Intervals for LiveRun.compareEvery().
    int EACH_STEP = 1;
    int NEVER = Integer.MAX_VALUE;

    /** A design that needs contpte gets only {@link PageStates} and {@link MovedFolios}. */
    static List<ExhaustiveRun> all(Design design) {
        List<ExhaustiveRun> runs = new ArrayList<>(FailingSaves.all(design));
        runs.addAll(PageCopies.all(design));
        runs.addAll(PageStates.all(design));
        runs.addAll(new InterruptedRunSelector(design).select());
        runs.addAll(MovedFolios.all(design));
        return runs;
    }

    static String describe(List<ExhaustiveRun> runs) {
        long calls = runs.stream().filter(InterruptedRun.class::isInstance).count();
        boolean inPairs =
                runs.stream().anyMatch(run -> run instanceof InterruptedRun races && races.hasDoubleInterruptions());
        List<String> parts = new ArrayList<>();
        if (runs.stream().anyMatch(FailingSaves.class::isInstance)) {
            parts.add("each failing allocation of a save");
        }
        if (runs.stream().anyMatch(PageCopies.class::isInstance)) {
            parts.add(PageCopies.CASES + " cases of a page's copy by fork, COW, migration or collapse");
        }
        long states = runs.stream().filter(PageStates.class::isInstance).count();
        if (states > 0) {
            parts.add(Phrases.count(states * PageStates.CASES_PER_RUN, "pair") + " of a call and a page's state");
        }
        if (calls > 0) {
            parts.add("every interruption of " + calls + " calls, between any two steps, by one other call"
                    + (inPairs ? " (by two, for a plain private page)" : ""));
        }
        if (runs.stream().anyMatch(MovedFolios.class::isInstance)) {
            parts.add("moves of a folio by each power of two within a contpte block");
        }
        return String.join("; ", parts);
    }

    Preset preset();

    /** The default budget adds these to the steps of the random runs. */
    int expectedSteps();

    void run(LiveRun run);
}
