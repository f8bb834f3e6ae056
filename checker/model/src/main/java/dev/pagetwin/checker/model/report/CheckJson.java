package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.coverage.InFlight;
import dev.pagetwin.checker.model.coverage.RaceCoverage;
import dev.pagetwin.checker.model.random.PresetRow;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The output of {@code check --json}. The components of these records become the keys.
 *
 * @param because the verdict and its reason, without regard to any baseline
 * @param inventory a line for each part of the check, which says what that part has covered
 * @param blocks for each kind of change to a contpte block, such as folding, how often it occurred
 * @param races for each activity that spans several steps, such as writeback, how often each operation ran during it
 * @param neverReached the operations and properties that the check should have reached and did not
 * @param timing the measured times, which are the only part that varies between two runs with the same seed and steps
 */
public record CheckJson(
        String command,
        String verdict,
        String because,
        boolean interrupted,
        String design,
        long seed,
        String limit,
        long steps,
        Map<String, String> inventory,
        List<String> notes,
        List<PresetJson> presets,
        List<OperationJson> operations,
        List<PropertyJson> properties,
        Map<String, Long> blocks,
        Map<String, Map<String, Long>> races,
        ReplayedJson counterexamples,
        List<String> neverReached,
        @Nullable DivergedJson divergence,
        Timing timing) {
    public static CheckJson of(CheckReport report) {
        Map<String, Long> blocks = new LinkedHashMap<>();
        report.coverage().contpteBlockChanges().forEach((change, times) -> blocks.put(change.text(), times));
        CheckReport.Failure failure = report.failure();
        return new CheckJson(
                "check",
                report.verdict().name().toLowerCase(Locale.ROOT),
                report.verdictSentence(),
                report.interrupted(),
                report.design(),
                report.seed(),
                report.budgetText(),
                report.coverage().steps(),
                report.coverageByPart(),
                report.notes(),
                report.presets().stream().map(PresetJson::of).toList(),
                Ops.KINDS.stream()
                        .map(kind -> OperationJson.of(kind, report.operationCounts(kind.name())))
                        .toList(),
                CheckReport.propertyNames()
                        .map(name -> new PropertyJson(name, report.timesPreconditionMet(name)))
                        .toList(),
                blocks,
                races(report.coverage().races()),
                ReplayedJson.of(report.replayed()),
                report.neverReached(),
                failure == null ? null : new DivergedJson(CexJson.of(failure.counterexample()), failure.file()),
                Timing.of(report));
    }

    private static Map<String, Map<String, Long>> races(RaceCoverage races) {
        Map<String, Map<String, Long>> rows = new LinkedHashMap<>();
        for (int activity = 0; activity < InFlight.ALL.size(); activity++) {
            Map<String, Long> row = new LinkedHashMap<>();
            for (int operation = 0; operation < Ops.KINDS.size(); operation++) {
                row.put(Ops.KINDS.get(operation).name(), races.timesOccurred(activity, operation));
            }
            rows.put(InFlight.ALL.get(activity).name(), row);
        }
        return rows;
    }

    record PresetJson(String name, long steps, long runs) {
        static PresetJson of(PresetRow row) {
            return new PresetJson(row.preset(), row.steps(), row.runs());
        }
    }

    /** How often an operation succeeded, returned an error, and was rejected for each reason. */
    record OperationJson(String name, long taken, long failed, Map<String, Long> rejected) {
        static OperationJson of(OpKind kind, Coverage.Counts counts) {
            Map<String, Long> rejected = new LinkedHashMap<>();
            counts.rejected().forEach((reason, times) -> rejected.put(reason.text(), times));
            return new OperationJson(kind.name(), counts.completed(), counts.failed(), rejected);
        }
    }

    /** How often a property's precondition held. Only then was the property tested. */
    record PropertyJson(String name, long preconditionMet) {}

    record DivergedJson(
            @Json.Inline CexJson counterexample, @Nullable String file) {}

    record PresetTiming(double seconds, long stepsPerSecond) {}

    /**
     * @param held the number of files that gave the expected result
     * @param findings a line for each of the other files, except for the replays that the random search has run
     * @param bugsCaught for each deliberately planted bug, whether a file has reproduced it
     * @param skippedFiles the number of skipped files for each reason; absent unless the user has chosen the design
     */
    record ReplayedJson(
            int files,
            int held,
            List<String> findings,
            Map<String, Boolean> bugsCaught,
            @Json.OmitNull @Nullable Map<String, Integer> skippedFiles) {
        static ReplayedJson of(ReplaySummary replayed) {
            return new ReplayedJson(
                    replayed.filesReplayed(),
                    replayed.filesAsExpected(),
                    replayed.unexpectedResults(),
                    replayed.caughtByBugId(),
                    replayed.ranOnChosenDesign() ? replayed.skippedByReason() : null);
        }
    }

    record Timing(double seconds, Map<String, PresetTiming> presets) {
        static Timing of(CheckReport report) {
            Map<String, PresetTiming> presets = new LinkedHashMap<>();
            for (PresetRow row : report.presets()) {
                presets.put(row.preset(), new PresetTiming(Json.seconds(row.nanos()), row.perSecond()));
            }
            return new Timing(Json.seconds(report.nanos()), presets);
        }
    }
}
