package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.List;

/**
 * Writes the C code that lets the processes of a {@link ShortReproducer} make their calls in the recorded order.
 *
 * <p>If the program forks, all its processes run the same code, and each enters only its own blocks. The helper
 * {@code turn()} of {@code helpers.txt} makes them enter the blocks one after another:
 *
 * <pre>
 * supervise();          // the first process waits here, and makes no calls
 * if (turn('A')) {
 *         ...           // calls of process A
 * }
 * if (turn('B')) {
 *         ...           // calls of process B
 * }
 * </pre>
 *
 * <p>For a program without a fork or an exit, the methods write nothing.
 */
final class ProcessBlocks {
    private final List<Call> calls;
    private final CStatements body;
    private final boolean hasSeveralProcesses;

    ProcessBlocks(List<Call> calls, CStatements body) {
        this.calls = calls;
        this.body = body;
        // An exit also needs a second process: the supervisor, which outlives the exiting process.
        this.hasSeveralProcesses =
                calls.stream().anyMatch(call -> call.type() == CallType.FORK || call.type() == CallType.EXIT);
    }

    void addSupervisor() {
        if (hasSeveralProcesses) {
            body.addUnindented("supervise();");
        }
    }

    /**
     * Opens the block for the call at this index, and closes the previous block. Consecutive calls of one process share
     * a block. But a fork ends its block, so that the child does not make the parent's next calls.
     */
    void openBlockFor(int index) {
        if (!hasSeveralProcesses) {
            return;
        }
        Call call = calls.get(index);
        if (index > 0) {
            Call previous = calls.get(index - 1);
            if (previous.mm() == call.mm() && previous.type() != CallType.FORK) {
                return;
            }
            body.addUnindented("}");
        }
        body.addUnindented("if (turn('" + Arg.MM.text(call.mm()) + "')) {");
        body.indentFromNowOn();
    }

    /** If the last call is a fork, the new child is in the last block too. This keeps that child from going on. */
    void addWaitForNewChild() {
        if (hasSeveralProcesses) {
            // The C variable "running" is 0 in the new child.
            body.addUnindented("\twhile (!running)");
            body.addUnindented("\t\tpause();");
        }
    }

    void closeLastBlock() {
        if (hasSeveralProcesses) {
            body.addUnindented("}");
            // The processes that have skipped the last block wait until they are killed.
            body.addUnindented("return pause();");
        }
    }
}
