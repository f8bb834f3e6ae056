package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.spec.invariant.Liveness;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The output of {@code explore --json}. The components of these records become the keys.
 *
 * @param because the verdict and its reason, without regard to any baseline
 * @param left the presets that were not explored because of an interrupt
 * @param coverageCounts how often each precondition, race and rejection occurred; counts of 0 are left out
 * @param timing the measurements, which are the only part that varies between two runs
 */
record ExploreJson(
        String command,
        String verdict,
        String because,
        String subject,
        List<String> notes,
        List<PresetJson> presets,
        List<String> left,
        List<String> neverReached,
        List<String> rejectionsNeverGiven,
        Map<String, Long> coverageCounts,
        @Nullable CexJson divergence,
        @Nullable String file,
        Timing timing) {
    static ExploreJson of(ExploreReport report) {
        Map<String, Long> reached = new TreeMap<>(report.coverage().coverageCounts());
        reached.values().removeIf(n -> n == 0);
        Counterexample cex = report.counterexample();
        return new ExploreJson(
                "explore",
                report.verdict().name().toLowerCase(Locale.ROOT),
                report.verdictSentence(),
                report.subject(),
                report.allNotes(),
                report.searches().stream().map(PresetJson::of).toList(),
                report.presetsNotSearched(),
                report.coverage().neverReached(),
                report.coverage().rejectionsNeverGiven(),
                reached,
                cex == null ? null : CexJson.of(cex),
                report.cexFileName(),
                Timing.of(report.searches()));
    }

    /**
     * The check for deadlocks and leaks, in states: with and without calls in progress, those that got a search of
     * their own, and those in which it gave up.
     */
    record ProgressJson(boolean proven, long busyStates, long idleStates, long searched, long undecided) {}

    /**
     * @param together for a preset made of features, such as {@code swap+fork}, the number of states in which all
     *     of them act on the same page; null for other presets
     * @param levels the number of new states at each depth
     * @param stuck the number of states in which no operation changes anything
     * @param otherDisagreements the number of failures that were ignored, because the search was for a different kind
     * @param collisionOdds the probability that a hash collision has hidden a state
     * @param limit why the search has stopped early; null if it has not, or has only reached the depth limit
     * @param actions counts for each combination of an operation and its arguments
     */
    record PresetJson(
            String name,
            boolean exhausted,
            long states,
            long transitions,
            int depth,
            @Nullable Long together,
            List<Long> levels,
            long stuck,
            ProgressJson progress,
            long otherDisagreements,
            double collisionOdds,
            @Nullable String limit,
            Map<String, Long> taken,
            NeverReached neverReached,
            List<? extends Record> actions) {
        static PresetJson of(ExplorationResult row) {
            SearchResult outcome = row.outcome();
            return new PresetJson(
                    row.settings().preset().name(),
                    row.isExhausted(),
                    outcome.distinctStates(),
                    outcome.transitions(),
                    row.depth(),
                    row.settings().preset().features().isEmpty() ? null : row.statesWithFeaturesTogether(),
                    outcome.newStatesByDepth(),
                    row.stuckStates(),
                    new ProgressJson(
                            row.provesProgress(),
                            row.statesCheckedFor(Liveness.CALLS_FINISH),
                            row.statesCheckedFor(Liveness.TEARDOWN_FREES_ALL),
                            row.statesWithProgressSearch(),
                            row.statesWithProgressUndecided()),
                    row.ignoredFailures(),
                    outcome.collisionOdds(),
                    outcome.reason(),
                    row.countsByOperation(),
                    NeverReached.of(row),
                    outcome.actions());
        }
    }

    /** {@code arguments} has single values, such as {@code fault page=none}. */
    record NeverReached(
            List<String> operations,
            List<String> arguments,
            List<String> preconditions,
            List<String> races,
            List<String> rejections) {
        static NeverReached of(ExplorationResult row) {
            return new NeverReached(
                    row.operationsNeverTaken(),
                    row.argumentsNeverTaken(),
                    row.preconditionsNeverMet(),
                    row.racesNeverReached(),
                    row.rejectionsNeverGiven());
        }
    }

    record Timing(double seconds, Map<String, PresetTiming> presets) {
        static Timing of(List<ExplorationResult> rows) {
            Map<String, PresetTiming> presets = new LinkedHashMap<>();
            rows.forEach(row -> presets.put(row.settings().preset().name(), PresetTiming.of(row)));
            long nanos = rows.stream().mapToLong(ExplorationResult::nanos).sum();
            return new Timing(Json.seconds(nanos), presets);
        }
    }

    /** {@code bytes} is the peak size of the engine's tables and queue. */
    record PresetTiming(double seconds, long statesPerSecond, long transitionsPerSecond, long bytes) {
        static PresetTiming of(ExplorationResult row) {
            return new PresetTiming(
                    Json.seconds(row.nanos()),
                    ExploreReport.perSecond(row.outcome().distinctStates(), row),
                    ExploreReport.perSecond(row.outcome().transitions(), row),
                    row.peakBytes());
        }
    }
}
