package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Finishing;
import dev.pagetwin.spec.op.Madvise;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.Raced;
import dev.pagetwin.spec.op.Swapoff;
import dev.pagetwin.spec.plan.Choosing;
import dev.pagetwin.spec.plan.UsualChoices;
import dev.pagetwin.spec.preset.LinuxRelease;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One run of a {@link StepFile} on a twin. */
public final class StepRun {
    private final String file;
    private final List<WrittenStep> steps;
    private final List<StepCandidates> candidates;
    private final @Nullable LinuxRelease release;
    private final Choosing choosing;
    private final Twin twin;
    private final Transcript transcript;
    private final List<Op> ops = new ArrayList<>();
    private final List<Result> results = new ArrayList<>();
    private final List<String> withoutEffect = new ArrayList<>();
    private final List<String> failed = new ArrayList<>();
    private @Nullable Divergence divergence;
    private @Nullable String wrongResult;

    StepRun(
            String file,
            List<WrittenStep> steps,
            List<StepCandidates> candidates,
            @Nullable LinuxRelease release,
            Twin twin) {
        this.file = file;
        this.steps = steps;
        this.candidates = candidates;
        this.release = release;
        this.choosing = release == null ? new UsualChoices(op -> true, /* isRecent= */ true) : UsualChoices.of(release);
        this.twin = twin;
        this.transcript = new Transcript(twin);
    }

    /** Runs the lines up to the first divergence or wrong result. */
    void runLines() {
        for (int index = 0; index < steps.size() && divergence == null && wrongResult == null; index++) {
            WrittenStep step = steps.get(index);
            Machine before = twin.machine();
            Op named = candidates.get(index).choose(before, step.expected(), choosing::takes);
            Result result = Result.OK;
            for (Op op : stepsOfLine(index, named)) {
                take(step, op);
                if (divergence != null) {
                    return;
                }
                if (op.equals(named)) {
                    result = twin.result();
                }
            }
            judge(step, named, before, result);
        }
    }

    private List<Op> stepsOfLine(int index, Op named) {
        WrittenStep step = steps.get(index);
        Machine machine = twin.machine();
        boolean possible = named.guard(machine) == null;
        if (!step.isCall()
                || named instanceof Raced
                || possible && (!WholeCalls.onlyBegins(named, machine) || isContinued(index, named))) {
            return List.of(named);
        }
        List<Op> whole = WholeCalls.steps(named, machine, choosing);
        if (whole == null && possible) {
            throw new BadInput(place(step) + "found " + step.kind() + " without its further steps, expected those, or "
                    + step.kind() + WrittenStep.BEGIN + " to leave the call in progress");
        }
        return whole == null ? List.of(named) : whole;
    }

    /** Whether the file itself goes on with the call that a line begins. */
    private boolean isContinued(int index, Op first) {
        Machine inCall = first.apply(twin.machine()).machine();
        boolean ofProcess = !(first instanceof Swapoff);
        Rejection withoutCall = ofProcess ? Rejection.NO_SUCH_CALL : Rejection.NO_SWAPOFF_RUNNING;
        for (int later = index + 1; later < steps.size(); later++) {
            WrittenStep step = steps.get(later);
            if (Objects.equals(step.expected(), new Result.Rejected(Rejection.MMAP_LOCKED))) {
                return true;
            }
            if (step.kind().rejections().contains(withoutCall)
                    && (!ofProcess || step.mm().equals(steps.get(index).mm()))) {
                return candidates
                                .get(later)
                                .choose(inCall, null, choosing::takes)
                                .guard(inCall)
                        != withoutCall;
            }
        }
        return false;
    }

    private void take(WrittenStep step, Op op) {
        LinuxRelease kernel = release;
        if (kernel != null && !kernel.takes(op)) {
            throw impossible(step, OpText.of(op) + " is not possible: " + kernel.text() + " has no such step");
        }
        Rejection reason = op.guard(twin.machine());
        if (reason != null && !Objects.equals(new Result.Rejected(reason), step.expected())) {
            throw impossible(
                    step,
                    OpText.of(op) + " is not possible: " + reason.description() + " (rejected " + reason.text() + ")");
        }
        if (op instanceof Raced raced && !raced.race().isPossible(twin.machine())) {
            throw new BadInput(
                    place(step)
                            + "found a race that cannot happen, expected a PTE of a running process, and for a load or store a CPU that manages the dirty bit");
        }
        divergence = twin.step(op);
        ops.add(op);
        results.add(twin.result());
        if (divergence == null) {
            transcript.add(op);
        }
    }

    private BadInput impossible(WrittenStep step, String reason) {
        String pointer =
                step.isCall() ? "; for the result of the call " + step.kind() + ", make it in a .litmus file" : "";
        List<String> possible = StepCandidates.possible(twin.machine(), choosing::takes);
        return new BadInput(
                List.of(place(step) + reason + pointer, place(step) + "possible here: " + String.join(", ", possible)));
    }

    private String place(WrittenStep step) {
        return file + ":" + step.line() + ": ";
    }

    private void judge(WrittenStep step, Op op, Machine before, Result result) {
        String subject = "line " + step.line() + ": " + step.kind();
        Result expected = step.expected();
        if (expected != null) {
            if (!expected.equals(result)) {
                wrongResult = subject + " gives " + result.text() + " in the specification and the design, expected "
                        + expected.text();
            }
        } else if (result instanceof Result.Failed) {
            failed.add(subject + " " + result.text());
        } else if (isRequest(step) && kernelState(before).equals(kernelState(twin.machine()))) {
            boolean pageout = op instanceof Madvise madvise && madvise.advice() == Advice.PAGEOUT;
            withoutEffect.add(subject + " changes nothing"
                    + (pageout ? " (to swap, use the reclaim steps, or madvise.pageout in a .litmus file)" : ""));
        }
    }

    /** Whether a step asks the kernel for something that it may pass over. An access or a whole call does what it says. */
    private static boolean isRequest(WrittenStep step) {
        return WholeCalls.named(step.kind().name()) == null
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

    /** The steps that were taken. */
    public Run run() {
        return new Run(ops, results, divergence);
    }

    /** The result of a run without a divergence, with its steps and the states of its pages. */
    public TestResult result() {
        return verdict().withDetail(transcript.text().indent(4));
    }

    private TestResult verdict() {
        if (wrongResult != null) {
            return TestResult.of(file, Verdict.FAIL, wrongResult);
        }
        if (!withoutEffect.isEmpty()) {
            return TestResult.of(
                    file, Verdict.INCONCLUSIVE, String.join("; ", withoutEffect) + "; add '= ok' if you intend that");
        }
        List<String> notes = new ArrayList<>(List.of("every step agrees with the specification"));
        notes.addAll(failed);
        List<String> unfinished = Finishing.unfinished(twin.machine());
        if (!unfinished.isEmpty()) {
            notes.add("still in progress: " + String.join(", ", unfinished));
        }
        return TestResult.of(file, Verdict.PASS, String.join("; ", notes));
    }
}
