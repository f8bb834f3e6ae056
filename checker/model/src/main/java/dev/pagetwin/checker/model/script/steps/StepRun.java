package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.litmus.plan.Choosing;
import dev.pagetwin.checker.litmus.plan.PlanMove;
import dev.pagetwin.checker.litmus.plan.UsualChoices;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.litmus.run.CallInProgress;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Chooses the steps for each line of a {@link StepFile}. */
final class StepRun {
    private final String file;
    private final List<WrittenStep> steps;
    private final List<StepCandidates> candidates;
    private final @Nullable LinuxRelease release;
    private final Choosing choosing;
    private final LiveRun run;

    StepRun(
            String file,
            List<WrittenStep> steps,
            List<StepCandidates> candidates,
            @Nullable LinuxRelease release,
            LiveRun run) {
        this.file = file;
        this.steps = steps;
        this.candidates = candidates;
        this.release = release;
        this.choosing = release == null ? new UsualChoices(op -> true, /* isRecent= */ true) : UsualChoices.of(release);
        this.run = run;
    }

    /** Runs the lines up to the first divergence or wrong result. */
    LineResults runLines() {
        LineResults results = new LineResults();
        for (int index = 0; index < steps.size() && !run.isOver() && results.wrongResult() == null; index++) {
            WrittenStep step = steps.get(index);
            Machine before = run.machine();
            Op named = candidates.get(index).choose(before, step.expected(), choosing::takes);
            int first = run.ops().size();
            CallInProgress call = wholeCall(index, named);
            if (call == null) {
                take(step, named);
            } else {
                finish(step, call);
            }
            if (!run.isOver()) {
                int place = run.ops().subList(first, run.ops().size()).lastIndexOf(named);
                results.add(
                        step,
                        named,
                        before,
                        place < 0 ? Result.OK : run.results().get(first + place),
                        run.machine());
            }
        }
        return results;
    }

    /** The call that a line stands for, or null if it is one step. */
    private @Nullable CallInProgress wholeCall(int index, Op named) {
        WrittenStep step = steps.get(index);
        Machine machine = run.machine();
        boolean possible = named.guard(machine) == null;
        if (!step.isCall()
                || named instanceof Raced
                || possible && (!WholeCalls.onlyBegins(named, machine) || isContinued(index, named))) {
            return null;
        }
        CallInProgress whole = WholeCalls.of(named, machine, choosing);
        if (whole == null && possible) {
            throw new BadInput(place(step) + step.kind() + " lacks its further steps; add those, or write "
                    + step.kind() + WrittenStep.BEGIN + " to leave the call in progress");
        }
        return whole;
    }

    private void finish(WrittenStep step, CallInProgress call) {
        PlanMove last = call.finishIn(run);
        if (!run.isOver() && (last == null || last.leavesModel())) {
            throw impossible(step, step.kind() + " cannot end after the choices of this design");
        }
    }

    /** Whether the file itself goes on with the call that a line begins. */
    private boolean isContinued(int index, Op first) {
        Machine inCall = first.apply(run.machine()).machine();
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
        Rejection reason = op.guard(run.machine());
        if (reason != null && !Objects.equals(new Result.Rejected(reason), step.expected())) {
            throw impossible(
                    step,
                    OpText.of(op) + " is not possible: " + reason.description() + " (rejected " + reason.text() + ")");
        }
        if (op instanceof Raced raced && !raced.race().isPossible(run.machine())) {
            throw new BadInput(
                    place(step)
                            + "this race cannot happen; it needs a PTE of a running process, and for a load or store a CPU that manages the dirty bit");
        }
        run.take(op);
    }

    private BadInput impossible(WrittenStep step, String reason) {
        String pointer =
                step.isCall() ? "; for the result of the call " + step.kind() + ", make it in a .litmus file" : "";
        List<String> possible = StepCandidates.possible(run.machine(), choosing::takes);
        return new BadInput(
                List.of(place(step) + reason + pointer, place(step) + "possible here: " + String.join(", ", possible)));
    }

    private String place(WrittenStep step) {
        return file + ":" + step.line() + ": ";
    }
}
