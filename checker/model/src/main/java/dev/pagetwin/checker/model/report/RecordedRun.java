package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.HiddenState;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.Thrown;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A replay that records the specification's and implementation's states after each step.
 *
 * @param frames the states at boot, then after each step
 * @param divergence the failure, or null if the replay passed
 */
public record RecordedRun(List<Frame> frames, @Nullable Divergence divergence) {
    /**
     * The states after one step.
     *
     * @param step the step number; 0 is boot
     * @param spec the specification's state
     * @param impl the implementation's state, or null if unreadable
     * @param implOnly implementation-only state; empty if unreadable
     * @param monitored how often each {@link Monitor}'s precondition was met so far
     */
    public record Frame(int step, Side spec, @Nullable Side impl, ImplOnlyState implOnly, List<Long> monitored) {}

    /** A state and its reference counts. */
    public record Side(Machine machine, Accounting accounting) {}

    /**
     * Implementation-only state.
     *
     * @param savedTags each swap slot's saved tags as hexadecimal digits; empty if it has none
     * @param words the raw non-empty PTEs, keyed by mm and virtual page
     */
    public record ImplOnlyState(List<String> savedTags, Map<String, Long> words) {}

    /** Replays the counterexample on the design. */
    public static RecordedRun of(Counterexample cex, Design design) {
        return of(cex.bounds(), design, cex.compare(), cex.ops());
    }

    /** Runs the operations on the design, up to the first divergence. */
    public static RecordedRun of(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        Twin twin = new Twin(bounds, design, compare, Observer.NONE);
        List<Frame> frames = new ArrayList<>();
        frames.add(frame(twin, 0));
        for (Op op : ops) {
            Divergence divergence = twin.step(op);
            frames.add(frame(twin, frames.size()));
            if (divergence != null) {
                return new RecordedRun(List.copyOf(frames), divergence);
            }
        }
        return new RecordedRun(List.copyOf(frames), null);
    }

    private static Frame frame(Twin twin, int step) {
        Machine spec = twin.machine();
        List<Long> monitored = new ArrayList<>();
        for (int i = 0; i < Monitors.ALL.size(); i++) {
            monitored.add(twin.checker().oracle().monitored(i));
        }
        return new Frame(step, new Side(spec, Accounting.of(spec)), impl(twin), implOnly(twin, spec), monitored);
    }

    /** The state may be unreadable after a crash. */
    private static @Nullable Side impl(Twin twin) {
        try {
            return new Side(twin.implMachine(), twin.checker().implAccounting(twin.machine()));
        } catch (Throwable e) {
            Thrown.caught(e);
            return null;
        }
    }

    private static ImplOnlyState implOnly(Twin twin, Machine spec) {
        try {
            HiddenState hiddenState = twin.checker().hiddenState();
            List<String> savedTags = new ArrayList<>();
            for (int slot = 0; slot < spec.bounds().slots(); slot++) {
                StringBuilder tags = new StringBuilder();
                for (int granule = 0;
                        hiddenState.kept(slot) && granule < spec.bounds().granules();
                        granule++) {
                    tags.append(Integer.toHexString(hiddenState.savedTag(slot, granule)));
                }
                savedTags.add(tags.toString());
            }
            return new ImplOnlyState(List.copyOf(savedTags), twin.checker().words(spec));
        } catch (Throwable e) {
            Thrown.caught(e);
            return new ImplOnlyState(List.of(), Map.of());
        }
    }
}
