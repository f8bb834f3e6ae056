package dev.pagetwin.checker.linux.run.budget;

import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.JobResult;
import java.util.HashSet;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Extends a search that has used up its default budget, if there are signs that more work could find a failure. */
public final class SearchExtension {
    private final Set<Integer> sitesOfRaces = new HashSet<>();

    /** The places in the changed code that single calls have run, without fault injection. */
    private final Set<Integer> sitesOfSingleCalls = new HashSet<>();

    public void add(JobResult result) {
        result.schedules().forEach(race -> sitesOfRaces.addAll(race.reach().sites()));
        result.transitions().stream()
                .map(JobResult.TestedTransition::transition)
                .filter(transition -> !transition.move().hasInjectedFailure())
                .forEach(transition ->
                        sitesOfSingleCalls.addAll(transition.reach().sites()));
    }

    /** Returns why the search should go on, as the report words it, or null if it should end. */
    public @Nullable String reasonToExtend(Corpus corpus, boolean hasUnconfirmedBug, boolean needsMoreCoverage) {
        if (hasUnconfirmedBug || corpus.changesBehaviour()) {
            return "a difference from the base";
        }
        if (needsMoreCoverage) {
            return "lines that had not run";
        }
        if (!sitesOfSingleCalls.containsAll(sitesOfRaces)) {
            return "changed code that only races reach";
        }
        return corpus.hasRecentlyFoundNewPath() ? "new paths through the patch" : null;
    }
}
