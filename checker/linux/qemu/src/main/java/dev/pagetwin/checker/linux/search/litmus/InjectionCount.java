package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.finding.ProgramSlice;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;

/** Counts as {@link Counter#INJECTED} how many failures can be injected into the call at {@code index}, from 0. */
record InjectionCount(Program program, int index) implements Job {
    @Override
    public void run(Worker worker) {
        for (int nth = 1; nth <= Arg.FAIL_NTH.max() && !worker.shouldStop(); nth++) {
            Program prefix = Variant.withoutRaces(ProgramSlice.through(programFailingAt(nth), index + 1));
            Trace.Completion completion = worker.tested()
                    .forgetPrefixAndGetRunner()
                    .run(prefix)
                    .trace()
                    .completion(index + 1);
            if (completion == null) {
                worker.count(CounterGroup.NO_OUTCOME, "did not return", 1);
                return;
            }
            if (!completion.injected()) {
                return;
            }
            worker.count(Counter.INJECTED, 1);
        }
    }

    Program programFailingAt(int nth) {
        return program.with(index, call -> call.with(Arg.FAIL_NTH, nth));
    }
}
