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
 * Collects the lines of a {@link StepFile} that did not do what their author probably meant: those with a wrong result,
 * and those without an expected result that fail with an errno or that the kernel ignores.
 */
public final class LineResults {
    /** Calls that may change nothing although they did what was asked, like a munmap of an unmapped range. */
    private static final Set<Class<? extends Op>> MAY_HAVE_NOTHING_TO_DO = Set.of(
            Munmap.class, Mprotect.class, Mremap.class, Mlock.class, Munlock.class, Punch.class, Ptrace.Poke.class);

    private final Map<Integer, String> noEffectByLine = new TreeMap<>();
    private final List<String> linesWithErrno = new ArrayList<>();
    private final NavigableMap<Integer, Integer> stepsAfterLine = new TreeMap<>();
    private @Nullable WrongResult wrongResult;

    /** The {@code signature} has the step and both results, and stays the same if the line moves. */
    public record WrongResult(int line, Result claimed, String text, String signature) {}

    LineResults() {}

    /** The specification and the design (the implementation under test) have already agreed on this result. */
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
            String advice = pageout ? " (to swap, use the reclaim steps)" : "";
            noEffectByLine.put(step.line(), step.kind() + " changes nothing" + advice);
        }
    }

    private static boolean mayBeIgnored(WrittenStep step) {
        boolean onlyReadsState = step.kind().actor() == Actor.OBSERVATION;
        boolean runsNoKernelCode = step.kind().kernelFunction().equals(Operation.HARDWARE);
        return !onlyReadsState
                && !runsNoKernelCode
                && !MAY_HAVE_NOTHING_TO_DO.contains(step.kind().type());
    }

    /** Ignores the ghost state, because {@code MADV_FREE} changes it even where the kernel ignores the call. */
    private static boolean isUnchanged(Machine before, Machine after) {
        return withoutExpectedContents(before).equals(withoutExpectedContents(after));
    }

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

    public List<String> linesWithoutEffect() {
        return noEffectByLine.entrySet().stream()
                .map(entry -> "line " + entry.getKey() + ": " + entry.getValue())
                .toList();
    }

    /** Null unless this is one of the {@link #linesWithoutEffect}. */
    public @Nullable String noEffectOf(int line) {
        return noEffectByLine.get(line);
    }

    public List<String> linesWithErrno() {
        return linesWithErrno;
    }
}
