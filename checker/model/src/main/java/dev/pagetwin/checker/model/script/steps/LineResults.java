package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.op.Actor;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.access.Ptrace;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mlock;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.op.vma.Munlock;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Compares what the lines of a step file did with what their author expected. */
public final class LineResults {
    /** The calls that change nothing only if the state already is what they ask for. */
    private static final Set<Class<? extends Op>> NEVER_PASSED_OVER = Set.of(
            Munmap.class, Mprotect.class, Mremap.class, Mlock.class, Munlock.class, Punch.class, Ptrace.Poke.class);

    private final List<String> withoutEffect = new ArrayList<>();
    private final List<String> failed = new ArrayList<>();
    private @Nullable String wrongResult;

    LineResults() {}

    void add(WrittenStep step, Op op, Machine before, Result result, Machine after) {
        String subject = "line " + step.line() + ": " + step.kind();
        Result expected = step.expected();
        if (expected != null) {
            if (!expected.equals(result)) {
                wrongResult = subject + " gives " + result.text() + " in the specification and the design, expected "
                        + expected.text();
            }
        } else if (result instanceof Result.Failed) {
            failed.add(subject + " " + result.text());
        } else if (isRequest(step) && kernelState(before).equals(kernelState(after))) {
            boolean pageout = op instanceof Madvise madvise && madvise.advice() == Advice.PAGEOUT;
            withoutEffect.add(subject + " changes nothing" + (pageout ? " (to swap, use the reclaim steps)" : ""));
        }
    }

    /** Whether a step asks the kernel for something that it may pass over. An access does what it says. */
    private static boolean isRequest(WrittenStep step) {
        return !NEVER_PASSED_OVER.contains(step.kind().type())
                && step.kind().actor() != Actor.OBSERVATION
                && !step.kind().kernelFunction().equals(Operation.HARDWARE);
    }

    /** A state without the expected contents, which {@code MADV_FREE} changes even where the kernel ignores it. */
    private static Machine kernelState(Machine machine) {
        Machine stripped = machine;
        for (MmId mm : machine.mms().keys()) {
            stripped = stripped.withMm(
                    mm,
                    machine.mm(mm).withGhost(Mm.empty(machine.bounds().vaIds()).ghost()));
        }
        return stripped;
    }

    /** Describes the line that has not given the result after its {@code =}; null if there is none. */
    public @Nullable String wrongResult() {
        return wrongResult;
    }

    /** Describes each line without an expected result that the kernel has passed over. */
    public List<String> withoutEffect() {
        return withoutEffect;
    }

    /** Describes each line without an expected result that has given an errno. */
    public List<String> failed() {
        return failed;
    }
}
