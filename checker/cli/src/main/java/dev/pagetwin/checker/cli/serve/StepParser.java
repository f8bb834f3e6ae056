package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.script.steps.RejectedStepAdvice;
import dev.pagetwin.checker.model.script.steps.StepCandidates;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.List;

/**
 * Parses the text of the next step of a run in the browser. A step is one operation of the specification, such as
 * {@code fault mm=A va=v0 write=yes page=p0}.
 *
 * @param machine the specification's state before the step
 * @param stepNumber the number that the step will have in the run, for error messages
 */
record StepParser(Machine machine, int stepNumber) {
    /**
     * Parses a step from a URL. The step need not be possible in the current state. Like a counterexample, a URL may
     * hold a step that the specification rejects, to test that the design rejects it too.
     *
     * @throws BadInput if the text is not a step, or lacks an argument
     */
    Op parseFromUrl(String text) {
        Op op = parse(text);
        // parse() fills in omitted arguments. A URL must have them all, so the step must print exactly as it was
        // written.
        if (!OpText.of(op).equals(text)) {
            throw error("'" + text + "' lacks an argument; write them all, as in '" + OpText.of(op) + "'");
        }
        return op;
    }

    /**
     * Parses a step that the user has typed. If the process or the address is omitted, the selected page supplies it.
     *
     * @throws BadInput if the line is not a step, or the step is not possible now
     */
    Op parseTyped(String line, SelectedPage selectedPage) {
        // Drop the step number, if there is one.
        String step = line.replaceFirst("^\\d+ ", "");
        List<String> argumentNames =
                Ops.kindOf(parse(step)).args().stream().map(OpKind.Arg::name).toList();
        Op op = parse(selectedPage.appendDefaultArguments(step, argumentNames, /* defaultable= */ "mm", "va"));
        requirePossible(op);
        return op;
    }

    private void requirePossible(Op op) {
        // The guard is the step's precondition. It returns null if the step is possible.
        Rejection reason = op.guard(machine);
        if (reason != null) {
            String advice = RejectedStepAdvice.advice(op, machine);
            throw new BadInput(OpText.of(op) + " is not possible: " + reason.description()
                    + (advice == null ? "" : "; " + advice));
        }
        // In a Raced step, another CPU accesses a PTE or holds a lock. The access has a precondition of its own.
        if (op instanceof Raced raced && !raced.race().isPossible(machine)) {
            throw error("this race cannot happen; it needs a PTE of a running process");
        }
    }

    private Op parse(String text) {
        try {
            return StepCandidates.parseAndComplete(text, machine);
        } catch (CexException e) {
            throw error(e.problem());
        }
    }

    /** An error whose message begins with the number of the step. */
    BadInput error(String problem) {
        return new BadInput("step " + stepNumber + ": " + problem);
    }
}
