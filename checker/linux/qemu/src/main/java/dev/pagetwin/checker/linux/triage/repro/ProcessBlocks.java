package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.List;

/**
 * Writes the code that keeps the calls of several processes in the recorded order. All run the same code, and enter
 * their own blocks, such as {@code if (turn('A'))}, one after another. The first process only supervises. Without a
 * fork or an exit, the methods write nothing.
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
     * Consecutive calls of one process share a block. A fork ends it, so that the child does not make the next calls.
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
