package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation.Kind;
import dev.pagetwin.checker.litmus.syscall.Violation.Mismatch;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes the body of a {@link ShortReproducer}'s {@code main()}: the settings, the calls, and the check of a wrong
 * value. A crash or a leak has no such value, and is left to {@link ParentCheck}.
 */
final class MainFunction {
    private final Program program;
    private final Failure failure;

    private final CStatements body;
    private final SettingStatements settings;
    private final CallStatements callStatements;

    MainFunction(KernelCex cex) {
        CStatements statements = new CStatements();
        SettingStatements settingStatements = new SettingStatements(cex, statements);
        this.program = cex.finding().program();
        this.failure = cex.finding().failure();
        this.body = statements;
        this.settings = settingStatements;
        this.callStatements = new CallStatements(cex, statements, settingStatements);
    }

    /**
     * {@code seen} is what each completed call observed in the recorded run.
     *
     * @throws NoShortReproducer if an ordinary program cannot make the calls
     */
    List<String> statements(List<Observation> seen) throws NoShortReproducer {
        Mismatch wrongValue = failure.mismatch();
        List<Call> calls = callsToMake();
        if (wrongValue != null && seen.size() < calls.size()) {
            throw new NoShortReproducer("the calls do not complete");
        }
        settings.addInitialSettings();
        boolean checksFault = wrongValue != null && wrongValue.kind() == Kind.WRONG_FAULT;
        if (checksFault || seen.stream().anyMatch(MainFunction::hasFaulted)) {
            // This helper catches SIGSEGV and SIGBUS, and skips the faulting instruction.
            body.add("catch_faults();");
        }
        ProcessBlocks processes = new ProcessBlocks(calls, body);
        processes.addSupervisor();
        body.addUnindented("");
        for (int i = 0; i < calls.size(); i++) {
            Call call = calls.get(i);
            processes.openBlockFor(i);
            boolean isLastCall = i == calls.size() - 1;
            if (wrongValue != null && isLastCall) {
                new WrongValueCheck(program, call, wrongValue, callStatements, body).addCallAndCheck();
            } else if (call.has(Arg.FAIL_NTH)) {
                callStatements.addWithInjectedFailure(call);
            } else {
                // If a system call succeeded in the recorded run but fails in the reproducer, the result is SKIP.
                callStatements.add(call, /* mustSucceed= */ i < seen.size() && hasSucceeded(seen.get(i)));
            }
        }
        if (wrongValue == null) {
            // The process that has made the last call returns. That ends the others, and ParentCheck's code takes over.
            processes.addWaitForNewChild();
            body.add("return 0;");
        }
        processes.closeLastBlock();
        return body.lines();
    }

    /** Final exits are dropped, since one process must remain to report. */
    private List<Call> callsToMake() {
        List<Call> calls = new ArrayList<>(
                failure.mismatch() == null ? program.calls() : program.calls().subList(0, failure.call()));
        while (!calls.isEmpty() && calls.getLast().type() == CallType.EXIT) {
            calls.removeLast();
        }
        return calls;
    }

    private static boolean hasSucceeded(Observation seen) {
        return seen.result() >= 0 && !hasFaulted(seen);
    }

    private static boolean hasFaulted(Observation seen) {
        return seen.pages().stream().anyMatch(page -> page.fault() != Fault.NONE);
    }

    /**
     * Writes the code that keeps the calls of several processes in the recorded order. All run the same code, and enter
     * their own blocks, such as {@code if (turn('A'))}, one after another. The first process only supervises. Without a
     * fork or an exit, the methods write nothing.
     */
    private static final class ProcessBlocks {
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
         * Consecutive calls of one process share a block. A fork ends it, so that the child does not make the next
         * calls.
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
}
