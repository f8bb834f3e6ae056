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

/**
 * Collects the lines of a {@link StepFile} that did not do what their author probably meant. There are three kinds: a
 * line whose result is not the one written after its {@code =}, a line that fails with an errno although no result is
 * written, and a line that the kernel ignores.
 */
public final class LineResults {
    /** The calls that the kernel never ignores: if one changes nothing, the state already was what it asks for. */
    private static final Set<Class<? extends Op>> NEVER_IGNORED = Set.of(
            Munmap.class, Mprotect.class, Mremap.class, Mlock.class, Munlock.class, Punch.class, Ptrace.Poke.class);

    private final List<String> linesWithoutEffect = new ArrayList<>();
    private final List<String> linesWithErrno = new ArrayList<>();
    private @Nullable String wrongResult;

    LineResults() {}

    /** Records the result of one line, with the states before and after it. */
    void add(WrittenStep step, Op op, Machine before, Result result, Machine after) {
        String subject = "line " + step.line() + ": " + step.kind();
        Result expected = step.expected();
        if (expected != null) {
            if (!expected.equals(result)) {
                wrongResult = subject + " gives " + result.text() + " in the specification and the design, expected "
                        + expected.text();
            }
        } else if (result instanceof Result.Failed) {
            linesWithErrno.add(subject + " " + result.text());
        } else if (mayBeIgnored(step) && withoutExpectedContents(before).equals(withoutExpectedContents(after))) {
            boolean pageout = op instanceof Madvise madvise && madvise.advice() == Advice.PAGEOUT;
            linesWithoutEffect.add(subject + " changes nothing" + (pageout ? " (to swap, use the reclaim steps)" : ""));
        }
    }

    /**
     * Whether a step is a request that the kernel may ignore, such as advice. Observations and memory accesses are not.
     */
    private static boolean mayBeIgnored(WrittenStep step) {
        return !NEVER_IGNORED.contains(step.kind().type())
                && step.kind().actor() != Actor.OBSERVATION
                && !step.kind().kernelFunction().equals(Operation.HARDWARE);
    }

    /**
     * The state without the model's record of what each address should read. {@code MADV_FREE} changes that record even
     * where the kernel ignores the call.
     */
    private static Machine withoutExpectedContents(Machine machine) {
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
    public List<String> linesWithoutEffect() {
        return linesWithoutEffect;
    }

    /** Describes each line without an expected result that has given an errno. */
    public List<String> linesWithErrno() {
        return linesWithErrno;
    }
}
