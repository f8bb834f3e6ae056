package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.OpText;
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
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Collects the lines of a {@link StepFile} (a file of hand-written steps) that did not do what their author probably
 * meant. A line may end with {@code =} and the result that the author expects. Three kinds of line are collected:
 *
 * <ul>
 *   <li>a line that gives another result than the expected result;
 *   <li>a line that has no expected result, and fails with an errno;
 *   <li>a line that has no expected result, and changes nothing because the kernel ignores the request.
 * </ul>
 */
public final class LineResults {
    /**
     * The system calls that may change nothing although they did what was asked, like a munmap of a range that is not
     * mapped. Such a call is not reported for changing nothing.
     */
    private static final Set<Class<? extends Op>> MAY_HAVE_NOTHING_TO_DO = Set.of(
            Munmap.class, Mprotect.class, Mremap.class, Mlock.class, Munlock.class, Punch.class, Ptrace.Poke.class);

    private final List<String> linesWithoutEffect = new ArrayList<>();
    private final List<String> linesWithErrno = new ArrayList<>();
    private final NavigableMap<Integer, Integer> stepsAfterLine = new TreeMap<>();
    private @Nullable WrongResult wrongResult;

    /**
     * A line that has not given the result after its {@code =}.
     *
     * @param signature the step and both results. It stays the same if the line moves
     */
    public record WrongResult(int line, Result claimed, String text, String signature) {}

    LineResults() {}

    /**
     * Records the result of one line, with the states before and after it. The specification and the design (the
     * implementation under test) have already agreed on this result.
     */
    void add(WrittenStep step, Op op, Machine before, Result result, Machine after) {
        String subject = "line " + step.line() + ": " + step.kind();
        Result expected = step.expected();
        if (expected != null) {
            if (!expected.equals(result)) {
                String text = subject + " gives " + result.text() + " in the specification and the design, expected "
                        + expected.text();
                String signature = OpText.of(op) + " gives " + result.text() + ", expected " + expected.text();
                wrongResult = new WrongResult(step.line(), expected, text, signature);
            }
        } else if (result instanceof Result.Failed) {
            linesWithErrno.add(subject + " " + result.text());
        } else if (mayBeIgnored(step) && isUnchanged(before, after)) {
            boolean pageout = op instanceof Madvise madvise && madvise.advice() == Advice.PAGEOUT;
            linesWithoutEffect.add(subject + " changes nothing" + (pageout ? " (to swap, use the reclaim steps)" : ""));
        }
    }

    /** Whether a step is a request that the kernel may ignore, such as a madvise. */
    private static boolean mayBeIgnored(WrittenStep step) {
        boolean onlyReadsState = step.kind().actor() == Actor.OBSERVATION;
        boolean runsNoKernelCode = step.kind().kernelFunction().equals(Operation.HARDWARE);
        return !onlyReadsState
                && !runsNoKernelCode
                && !MAY_HAVE_NOTHING_TO_DO.contains(step.kind().type());
    }

    /**
     * Whether the kernel's state is the same in both machines. For its checks, the model also records what a read of
     * each address should return. That record is not compared, because {@code MADV_FREE} changes it even where the
     * kernel ignores the call.
     */
    private static boolean isUnchanged(Machine before, Machine after) {
        return withoutExpectedContents(before).equals(withoutExpectedContents(after));
    }

    /** Empties each process's record of what its reads should return. The model calls that record the ghost. */
    private static Machine withoutExpectedContents(Machine machine) {
        Mm emptyProcess = Mm.empty(machine.bounds().vaIds());
        Machine stripped = machine;
        for (MmId mm : machine.mms().keys()) {
            Mm withEmptyGhost = machine.mm(mm).withGhost(emptyProcess.ghost());
            stripped = stripped.withMm(mm, withEmptyGhost);
        }
        return stripped;
    }

    void lineEnded(int line, int stepsSoFar) {
        stepsAfterLine.put(line, stepsSoFar);
    }

    /** How many steps the lines up to this one have taken. */
    public int stepsAfter(int line) {
        Map.Entry<Integer, Integer> last = stepsAfterLine.floorEntry(line);
        return last == null ? 0 : last.getValue();
    }

    public @Nullable WrongResult wrongResult() {
        return wrongResult;
    }

    /** Describes each line that the kernel has ignored, unless the line has an expected result. */
    public List<String> linesWithoutEffect() {
        return linesWithoutEffect;
    }

    /** Describes each line that has failed with an errno, unless the line has an expected result. */
    public List<String> linesWithErrno() {
        return linesWithErrno;
    }
}
