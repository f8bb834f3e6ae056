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
}
