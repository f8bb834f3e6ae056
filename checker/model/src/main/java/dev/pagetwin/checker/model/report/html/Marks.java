package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The status of one property in the implementation after each step.
 *
 * @param name the property
 * @param sentence its description
 * @param monitor whether it checks hardware events rather than states
 * @param marks the status in each recorded frame
 */
record Marks(String name, String sentence, boolean monitor, List<Mark> marks) {
    /** The status of a property after one step. */
    enum Mark {
        /** Not applicable: its precondition is not met. */
        SILENT('.', "·"),
        HOLDS('+', "+"),
        BROKEN('x', "✗"),
        /** The implementation could not be read. */
        UNKNOWN('?', "?");

        final char sign;
        final String shown;

        Mark(char sign, String shown) {
            this.sign = sign;
            this.shown = shown;
        }
    }

    /** Every property, in catalogue order. */
    static List<Marks> of(RecordedRun recording) {
        List<Marks> rows = new ArrayList<>();
        for (Invariant invariant : Invariants.ALL) {
            List<Mark> marks = invariant.isAboutSteps()
                    ? watched(invariant.name(), recording)
                    : recording.frames().stream()
                            .map(frame -> mark(invariant, frame.impl()))
                            .toList();
            rows.add(new Marks(invariant.name(), invariant.sentence(), /* monitor= */ false, marks));
        }
        for (Monitor monitor : Monitors.ALL) {
            rows.add(new Marks(
                    monitor.name(), monitor.sentence(), /* monitor= */ true, watched(monitor.name(), recording)));
        }
        return rows;
    }

    private static Mark mark(Invariant invariant, RecordedRun.@Nullable Side side) {
        if (side == null) {
            return Mark.UNKNOWN;
        }
        Checks checks = new Checks();
        invariant.judge(side.machine(), side.accounting(), checks);
        if (checks.reached() == 0) {
            return Mark.SILENT;
        }
        return checks.broken().isEmpty() ? Mark.HOLDS : Mark.BROKEN;
    }

    /** A violation ends the run, so only the last step can have one. */
    private static List<Mark> watched(String name, RecordedRun recording) {
        List<Mark> marks = new ArrayList<>();
        long before = recording.frames().get(0).applied().getOrDefault(name, 0L);
        for (RecordedRun.Frame frame : recording.frames()) {
            long now = frame.applied().getOrDefault(name, 0L);
            marks.add(now == before ? Mark.SILENT : Mark.HOLDS);
            before = now;
        }
        Divergence end = recording.divergence();
        if (end != null && end.broken().contains(name)) {
            marks.set(marks.size() - 1, Mark.BROKEN);
        }
        return marks;
    }

    /** Whether the precondition was never met. */
    boolean unexercised() {
        return marks.stream().allMatch(mark -> mark == Mark.SILENT);
    }

    boolean broken() {
        return marks.contains(Mark.BROKEN);
    }

    /** The run-length encoding of the statuses, such as {@code .4+5x1}. */
    String runs() {
        StringBuilder runs = new StringBuilder();
        for (int from = 0; from < marks.size(); ) {
            int to = from;
            while (to < marks.size() && marks.get(to) == marks.get(from)) {
                to++;
            }
            runs.append(marks.get(from).sign).append(to - from);
            from = to;
        }
        return runs.toString();
    }
}
