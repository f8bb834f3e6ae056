package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.Lane;
import dev.pagetwin.checker.model.report.Lanes;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The data behind a counterexample's HTML report.
 *
 * @param cex the counterexample; null for a {@link PassingRun}
 * @param taken the steps, with the specification's results
 * @param recording its recorded replay
 * @param found the operations before shrinking; empty if unknown
 * @param lanes the timeline of each object that changed, or of the most relevant
 * @param hiddenLanes the number of other objects that changed
 * @param history the history of the objects involved in the divergence
 * @param marks the status of each property after each step
 * @param states the specification's and implementation's states, by field
 * @param possibleFrom the first step covered by {@code possible}
 * @param possible the operations enabled before each step from there on
 */
public record CexReportData(
        @Nullable Counterexample cex,
        List<Counterexample.Step> taken,
        RecordedRun recording,
        List<Op> found,
        List<Lane> lanes,
        int hiddenLanes,
        List<History.Sentence> history,
        List<Marks> marks,
        States states,
        int possibleFrom,
        List<List<EnabledOps>> possible) {
    /** The number of final steps for which enabled operations are computed. */
    private static final int LAST = 60;

    private static final int MAX_LANES = 100;

    /** Collects the report data of a replay. */
    public static CexReportData of(Counterexample cex, RecordedRun recording) {
        return of(cex, recording, List.of());
    }

    /** Collects the report data of a replay, including the operations before shrinking. */
    public static CexReportData of(Counterexample cex, RecordedRun recording, List<Op> found) {
        List<Lane> lanes = Lanes.of(recording);
        return of(
                cex,
                cex.steps(),
                recording,
                found,
                lanes,
                History.of(cex, shown(lanes, recording)),
                EnabledOps.alphabet(cex));
    }

    static CexReportData of(PassingRun run, List<History.Sentence> history) {
        return of(
                null,
                run.steps(),
                run.recording(),
                List.of(),
                Lanes.of(run.recording()),
                history,
                run.preset().alphabet());
    }

    /** The data of a served page, whose controls list the enabled operations. A failure has a history of its own. */
    static CexReportData served(
            @Nullable Counterexample cex,
            List<Counterexample.Step> taken,
            RecordedRun recording,
            List<History.Sentence> history) {
        List<Lane> lanes = Lanes.of(recording);
        return of(
                cex,
                taken,
                recording,
                List.of(),
                lanes,
                cex == null ? history : History.of(cex, shown(lanes, recording)),
                List.of());
    }

    private static CexReportData of(
            @Nullable Counterexample cex,
            List<Counterexample.Step> taken,
            RecordedRun recording,
            List<Op> found,
            List<Lane> lanes,
            List<History.Sentence> history,
            List<List<Op>> alphabet) {
        int steps = recording.lastStep();
        int from = alphabet.isEmpty() ? steps + 1 : Math.max(recording.firstStep() + 1, steps - LAST + 1);
        List<List<EnabledOps>> possible = new ArrayList<>();
        for (int step = from; step <= steps; step++) {
            possible.add(EnabledOps.in(recording.after(step - 1).spec().machine(), alphabet));
        }
        return new CexReportData(
                cex,
                taken,
                recording,
                List.copyOf(found),
                shown(lanes, recording),
                Math.max(0, lanes.size() - MAX_LANES),
                history,
                Marks.of(recording),
                States.of(recording),
                from,
                possible);
    }

    private static List<Lane> shown(List<Lane> lanes, RecordedRun recording) {
        return Lanes.mostRelevant(lanes, recording.focus(), MAX_LANES);
    }

    /** The properties whose precondition was met at least once. */
    List<Marks> exercised() {
        return marks.stream().filter(row -> !row.unexercised()).toList();
    }

    /** The names of the properties whose precondition was never met. */
    String unexercised() {
        return marks.stream().filter(Marks::unexercised).map(Marks::name).collect(Collectors.joining(", "));
    }

    /** How many steps were taken. */
    int steps() {
        return recording.lastStep();
    }
}
