package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;

/**
 * Ends a check with a failure that cannot be shrunk: the implementation crashes while it boots, never returns from a
 * step, or does not fail twice in the same way.
 */
public final class UnshrunkFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Design design;
    private final transient Bounds bounds;
    private final Compare compare;
    private final transient Run run;
    private boolean isEndless;

    private UnshrunkFailure(
            String reason, Design design, Bounds bounds, Compare compare, List<Op> ops, Divergence divergence) {
        super(reason);
        this.design = design;
        this.bounds = bounds;
        this.compare = compare;
        this.run = new Run(List.copyOf(ops), runOnSpecification(bounds, ops), divergence);
    }

    static UnshrunkFailure atBoot(Design design, Bounds bounds, Compare compare, Throwable crash) {
        return withoutSteps("The implementation fails while it boots, before step 1.", design, bounds, compare, crash);
    }

    public static UnshrunkFailure endlessInSearch(Design design, Bounds bounds, StackTraceElement stuckFrame) {
        String reason = "An exhaustive search was given up in an endless loop, so the steps are not known.";
        return withoutSteps(reason, design, bounds, Compare.STATE, Watchdog.errorForHangIn(stuckFrame));
    }

    /** A counterexample needs a step, so an mmap serves as a placeholder. */
    private static UnshrunkFailure withoutSteps(
            String reason, Design design, Bounds bounds, Compare compare, Throwable crash) {
        List<Op> first = List.of(new Mmap(MmId.of(0), Va.of(0), /* len= */ 1, Prot.RW, /* mte= */ false));
        Divergence divergence = Divergence.ofException(/* step= */ 1, crash, /* broken= */ List.of());
        return new UnshrunkFailure(reason, design, bounds, compare, first, divergence);
    }

    static UnshrunkFailure endless(
            Design design, Bounds bounds, Compare compare, List<Op> ops, StackTraceElement stuckFrame) {
        Divergence divergence =
                Divergence.ofException(ops.size(), Watchdog.errorForHangIn(stuckFrame), /* broken= */ List.of());
        String reason = "The step was given up after " + Watchdog.MAX_SECONDS + " seconds of CPU time.";
        UnshrunkFailure failure = new UnshrunkFailure(reason, design, bounds, compare, ops, divergence);
        failure.isEndless = true;
        return failure;
    }

    public static UnshrunkFailure notRepeated(
            Design design, Bounds bounds, Compare compare, List<Op> ops, Divergence divergence) {
        String reason = "The same steps do not always fail. Look for a static field that kernels or threads share.";
        return new UnshrunkFailure(reason, design, bounds, compare, ops, divergence);
    }

    private static List<Result> runOnSpecification(Bounds bounds, List<Op> ops) {
        List<Result> results = new ArrayList<>();
        Machine machine = Machine.boot(bounds);
        for (Op op : ops) {
            Outcome outcome = op.apply(machine);
            results.add(outcome.result());
            machine = outcome.machine();
        }
        return results;
    }

    /** An endless loop may vary between runs of a parallel search, because any thread may get stuck first. */
    public boolean isEndless() {
        return isEndless;
    }

    public Design design() {
        return design;
    }

    public Bounds bounds() {
        return bounds;
    }

    public Compare compare() {
        return compare;
    }

    public Run run() {
        return run;
    }
}
