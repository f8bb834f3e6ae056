package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.observe.Behaviour.Difference;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One call in one state, and how it went.
 *
 * @param open whether the specification leaves the call open, so that only crashes and the base judge it
 * @param differences from the base, including those that depend on timing
 * @param cost null unless both kernels passed
 */
public record Transition(
        State from,
        Call call,
        boolean open,
        Way way,
        Result result,
        List<Difference> differences,
        @Nullable Costs cost) {
    /**
     * Hashes of the code that a call has run.
     *
     * @param path through the patch, and through the code that it replaces in the base; 0 if it did not run the patch
     * @param context through the changed functions; 0 if it ran none
     */
    public record Way(int path, int context) {
        static final Way NONE = new Way(0, 0);
    }

    /** What the search did with a transition. */
    public enum Result {
        PASSED,
        /** It has passed on both kernels, and all observables were compared. */
        COMPARED,
        /** The call did not run the patch, so its effect was not looked at. */
        MISSED_PATCH,
        /** The program ended early for a reason that the specification allows. */
        ABANDONED,
        FAILED,
        /** It may be a security bug, so no report may name the call. */
        FAILED_PRIVATELY
    }

    /** What a call costs. */
    public enum Metric {
        INSTRUCTIONS("instruction"),
        INVALIDATIONS("TLB invalidation"),
        FAULTS("page fault"),
        SWAP_IO("swap I/O");

        private final String unit;

        Metric(String unit) {
            this.unit = unit;
        }

        public String unit() {
            return unit;
        }
    }

    /**
     * The counts of a call by {@link Metric}, on the kernel under test and on its base.
     *
     * @param interrupted whether an interrupt hit it on one kernel and not on the other. Its handler is in the counts.
     */
    public record Costs(List<Long> now, List<Long> was, boolean interrupted) {
        long difference(Metric metric) {
            return now.get(metric.ordinal()) - was.get(metric.ordinal());
        }
    }

    /** The program alone is no key: a call in one root can be the last call of another. */
    record Key(String root, Program program) {
        Key(State from, Call call) {
            this(from.root().name(), from.then(List.of(call)));
        }
    }

    Key key() {
        return new Key(from, call);
    }

    /** Its root, type of call and way through the patch. Work that is too dear for all is done once for each kind. */
    List<Object> kind() {
        return List.of(from.root().name(), call.type(), way);
    }

    public Program program() {
        return from.then(List.of(call));
    }

    /** It is computed again, since the VMAs after each transition would take much memory. */
    Alphabet.Move move(Capabilities kernel) {
        Alphabet.Move move = new Alphabet(kernel, from.root(), from.path()).move(call);
        if (move == null) {
            throw new IllegalStateException(call + " was made, and is not possible");
        }
        return move;
    }

    Transition privately() {
        return new Transition(from, call, open, way, Result.FAILED_PRIVATELY, List.of(), null);
    }

    boolean passed() {
        return result == Result.PASSED || result == Result.COMPARED;
    }

    int path() {
        return way.path();
    }

    public boolean ranPatch() {
        return path() != 0;
    }
}
