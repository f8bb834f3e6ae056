package dev.pagetwin.checker.linux.search.strategy.random;

import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs one random program from each state, checks them for leaks, and runs possible regressions on the base. With two
 * CPUs, the guest also poisons free pages, and charges kernel memory to the cgroup.
 */
record RandomProgramJob(List<State> from, List<CallType> favoured, int cpus, long seed) implements Job {
    private record Start(State state, int callCount) {}

    @Override
    public void run(Worker worker) {
        Capabilities kernel = worker.kernels().features();
        Dice dice = new Dice(seed);
        List<Start> starts = new ArrayList<>();
        List<Program> programs = new ArrayList<>();
        for (State state : from) {
            AddressSpace space = AddressSpace.of(kernel, state);
            if (space != null) {
                Program start = space.program();
                // Without SLOW_IO, I/O runs concurrently with the program, which the tests of single calls never cover.
                Call setup = cpus == 1
                        ? start.setup()
                        : Race.onCpus(start.setup(), cpus).with(Arg.SLOW_IO, false);
                starts.add(new Start(state, start.calls().size()));
                programs.add(ProgramGenerator.continueRandomly(
                        new Program(setup, start.calls()), RandomPrograms.CALLS_PER_PROGRAM, favoured, kernel, dice));
            }
        }

        List<Outcome> outcomes = LeakCheck.runAndCheck(worker, programs);
        for (int i = 0; i < outcomes.size() && !worker.shouldStop(); i++) {
            Outcome outcome = outcomes.get(i);
            worker.result().statistics().addRandomProgram(outcome);
            if (outcome.failure() == null) {
                recordCodeOfCalls(worker, starts.get(i), outcome);
                compareWithBase(worker, outcome);
            }
        }
    }

    private void recordCodeOfCalls(Worker worker, Start start, Outcome outcome) {
        State state = start.state;
        int lastCheckedCall = outcome.judgedCalls();
        // Calls are numbered from 1.
        for (int call = start.callCount + 1; call <= lastCheckedCall; call++) {
            Move onExactPages = Move.of(outcome.program().calls().get(call - 1), CallTable.Part.GIVEN);
            state = state.then(onExactPages);
            Code code = outcome.trace().coverageOfCalls(call, call);
            if (worker.kernels().hasChangedCode()) {
                code = code.within(worker.kernels().patch().functions());
            }
            if (!code.isEmpty()) {
                worker.result().randomCalls().add(new JobResult.RandomCall(state, code));
            }
        }
    }

    private static void compareWithBase(Worker worker, Outcome outcome) {
        MeteredKernel base = worker.base();
        Call setup = outcome.program().setup().with(Arg.CPUS, 1).with(Arg.KMEM, false);
        Program program = new Program(setup, outcome.program().calls());
        if (base != null && Regression.needsRunOnBase(outcome, /* first= */ 1)) {
            Outcome unpatched = base.forgetPrefixAndGetRunner().run(program);
            // Earlier programs of the same boot may have affected the outcome, so confirm it alone.
            boolean seemsToRegress = Regression.findBetween(unpatched, outcome) != null;
            Outcome patched =
                    seemsToRegress ? worker.tested().forgetPrefixAndGetRunner().run(program) : outcome;
            worker.reportFailures(/* earlier= */ List.of(), patched, /* theirs= */ null);
            worker.checkForRegression(patched, unpatched);
        }
    }
}
