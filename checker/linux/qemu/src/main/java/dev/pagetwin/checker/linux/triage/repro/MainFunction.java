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
 * Writes the body of {@code main()} for a {@link ShortReproducer}, a small C program that repeats a recorded failure of
 * a test program. The body has three parts:
 *
 * <ol>
 *   <li>the kernel settings, from {@link SettingStatements};
 *   <li>the calls, from {@link CallStatements};
 *   <li>the failing call with a check of the value that it observes, from {@link WrongValueCheck}.
 * </ol>
 *
 * <p>A crash or a leak has no value to check, so part 3 is missing. All calls then run in a child process, and its
 * parent looks for the crash or the leak afterwards. {@link ParentCheck} writes the parent's code.
 *
 * <p>If the program forks, all its processes run the same code, and each enters only its own blocks. The helper
 * {@code turn()} of {@code helpers.txt} makes them enter the blocks in the recorded order:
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
 */
final class MainFunction {
    /** The margin in the number of allocations that {@link #injectionLoop} makes fail. */
    private static final int SPARE_ALLOCATIONS = 8;

    /** The counterexample: the failure, its program, and the settings of the kernel. */
    private final KernelCex cex;

    private final Program program;

    private final CStatements body;
    private final SettingStatements settings;
    private final CallStatements callStatements;

    MainFunction(KernelCex cex) {
        CStatements statements = new CStatements();
        SettingStatements settingStatements = new SettingStatements(cex, statements);
        this.cex = cex;
        this.program = cex.finding().program();
        this.body = statements;
        this.settings = settingStatements;
        this.callStatements = new CallStatements(cex, statements, settingStatements);
    }

    /**
     * Returns the lines of the function's body.
     *
     * @param seen what each call observed in the recorded run. If a call succeeded in that run but fails in the
     *     reproducer, the reproducer reports SKIP
     * @throws NoShortReproducer if an ordinary program cannot make the calls
     */
    List<String> statements(List<Observation> seen) throws NoShortReproducer {
        Failure failure = cex.finding().failure();
        // A crash or a leak has no wrong value.
        Mismatch wrongValue = failure.mismatch();
        List<Call> calls = callsToMake(failure);
        if (wrongValue != null && seen.size() < calls.size()) {
            throw new NoShortReproducer("the calls do not complete");
        }
        settings.addInitialSettings();
        boolean checksFault = wrongValue != null && wrongValue.kind() == Kind.WRONG_FAULT;
        if (checksFault || seen.stream().anyMatch(MainFunction::hasFaulted)) {
            // This helper catches SIGSEGV and SIGBUS, and skips the faulting instruction.
            body.add("catch_faults();");
        }
        // An exit also needs a second process: the supervisor, which outlives the exiting process.
        boolean hasSeveralProcesses =
                calls.stream().anyMatch(call -> call.type() == CallType.FORK || call.type() == CallType.EXIT);
        if (hasSeveralProcesses) {
            body.addUnindented("supervise();");
        }
        body.addUnindented("");
        for (int i = 0; i < calls.size(); i++) {
            Call call = calls.get(i);
            if (hasSeveralProcesses) {
                openProcessBlock(calls, i);
            }
            if (wrongValue != null && i == calls.size() - 1) {
                new WrongValueCheck(program, call, wrongValue, callStatements, body).addCallAndCheck();
            } else if (call.has(Arg.FAIL_NTH)) {
                callStatements.addWithInjectedFailure(call);
            } else {
                boolean hasSucceeded = i < seen.size() && seen.get(i).result() >= 0 && !hasFaulted(seen.get(i));
                callStatements.add(call, /* mustSucceed= */ hasSucceeded);
            }
        }
        if (wrongValue == null) {
            addExit(hasSeveralProcesses);
        }
        if (hasSeveralProcesses) {
            // Close the last block. The processes that have skipped that block wait until they are killed.
            body.addUnindented("}");
            body.addUnindented("return pause();");
        }
        return body.lines();
    }

    /**
     * Returns the calls up to the call with the wrong value, or all calls if the failure has no wrong value. Final
     * exits are dropped, since one process must remain to report.
     */
    private List<Call> callsToMake(Failure failure) {
        List<Call> calls = new ArrayList<>(
                failure.mismatch() == null ? program.calls() : program.calls().subList(0, failure.call()));
        while (!calls.isEmpty() && calls.get(calls.size() - 1).type() == CallType.EXIT) {
            calls.remove(calls.size() - 1);
        }
        return calls;
    }

    private static boolean hasFaulted(Observation seen) {
        return seen.pages().stream().anyMatch(page -> page.fault() != Fault.NONE);
    }

    /**
     * Opens an {@code if (turn(...))} block for the process that makes a call. Consecutive calls of one process share a
     * block. A fork ends its block, so that the child does not make the parent's next calls.
     */
    private void openProcessBlock(List<Call> calls, int index) {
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

    /**
     * Adds the return from {@code main()} for a failure without a wrong value. When the process that has made the last
     * call returns, the other processes are ended too. The code from {@link ParentCheck} then reports the result.
     */
    private void addExit(boolean hasSeveralProcesses) {
        if (hasSeveralProcesses) {
            // If the last call is a fork, the new child also reaches this point. The C variable "running" is 0 in that
            // child, so the child waits and only its parent returns.
            body.addUnindented("\twhile (!running)");
            body.addUnindented("\t\tpause();");
        }
        body.add("return 0;");
    }

    /**
     * Returns the statements that repeat the test with each allocation of a call failing in turn. Empty unless a call
     * has the argument fail-nth, which makes its n-th allocation fail.
     *
     * <p>The recorded value of fail-nth cannot be used as it is. The reproducer has other VMAs than the recorded run,
     * so the same call makes a different number of allocations. So the reproducer tries each value from 1 to a little
     * over twice the recorded value. It forks one child for each value, and only the children go on to make the calls.
     * A child has its value in the C variable {@code nth}.
     *
     * @throws NoShortReproducer if several calls have an injected failure
     */
    List<String> injectionLoop() throws NoShortReproducer {
        List<Call> injected =
                program.calls().stream().filter(call -> call.has(Arg.FAIL_NTH)).toList();
        if (injected.isEmpty()) {
            return List.of();
        }
        if (injected.size() > 1) {
            throw new NoShortReproducer("it needs injected failures in several calls");
        }
        int lastFailNth = 2 * injected.get(0).get(Arg.FAIL_NTH) + SPARE_ALLOCATIONS;
        // with_each_failure() returns 1 in each child, and 0 in the parent once all children have passed. The parent
        // then reports a pass with report(1). For a crash or a leak, it leaves the report to the code from ParentCheck.
        boolean hasParentCheck = cex.finding().failure().mismatch() == null;
        String afterAllChildren = hasParentCheck ? "\treturn 0;" : "\treturn report(1);";
        return List.of("if (!with_each_failure(" + lastFailNth + "))", afterAllChildren);
    }
}
