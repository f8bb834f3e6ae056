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
import dev.pagetwin.checker.litmus.syscall.compat.Compatibility;
import java.util.ArrayList;
import java.util.List;

/**
 * Generates and runs a few random test programs, one from each given state of memory. It checks them for kernel memory
 * leaks, and runs those that may show a regression on the <em>base</em>, the kernel without the patch. {@link
 * RandomPrograms} creates these jobs.
 *
 * @param from the states in which the programs begin
 * @param favoured the types of call that the programs make more often
 * @param cpus the number of CPUs of the guest, 1 or 2. With two, the guest also poisons free pages, and charges kernel
 *     memory to the cgroup.
 */
record RandomProgramJob(List<State> from, List<CallType> favoured, int cpus, long seed) implements Job {
    /** The state in which a program begins, and the number of calls that build it. */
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
                // With SLOW_IO, I/O advances only while the program waits. On two CPUs it is switched off, so that I/O
                // runs concurrently with the program. The search's tests of single calls never cover that case.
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

    /**
     * Adds each random call to the job's result, with the code that it ran. If there is a patch, only the code in
     * changed functions is recorded.
     */
    private void recordCodeOfCalls(Worker worker, Start start, Outcome outcome) {
        State state = start.state;
        int lastCheckedCall = outcome.judgedCalls();
        // Calls are numbered from 1.
        for (int call = start.callCount + 1; call <= lastCheckedCall; call++) {
            // A state is a list of calls, each wrapped in a Move. GIVEN means that the call keeps its own page numbers.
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

    /**
     * Looks for a regression: something that works only on the base. Only the {@link Compatibility#comparableCalls} are
     * compared. The run on the base, and any repeated run on the tested kernel, use one CPU.
     */
    private static void compareWithBase(Worker worker, Outcome outcome) {
        MeteredKernel base = worker.base();
        // Undo the settings for two CPUs. KMEM is the charging of kernel memory.
        Call setup = outcome.program().setup().with(Arg.CPUS, 1).with(Arg.KMEM, false);
        Program program = new Program(setup, outcome.program().calls());
        if (base != null && Regression.needsRunOnBase(outcome, /* first= */ 1)) {
            Outcome unpatched = base.forgetPrefixAndGetRunner().run(program);
            // Other programs ran before this one in the same boot, and may have affected its outcome. So an apparent
            // regression is confirmed by running the program again alone.
            boolean seemsToRegress = Regression.findBetween(unpatched, outcome) != null;
            Outcome patched =
                    seemsToRegress ? worker.tested().forgetPrefixAndGetRunner().run(program) : outcome;
            worker.reportFailures(/* earlier= */ List.of(), patched, /* theirs= */ null);
            worker.checkForRegression(patched, unpatched);
        }
    }
}
