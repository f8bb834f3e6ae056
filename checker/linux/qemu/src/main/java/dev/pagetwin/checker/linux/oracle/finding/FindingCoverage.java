package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.BitSet;
import java.util.List;

/** Runs the programs of a {@link Finding}, and returns which kernel instructions they have executed. */
public record FindingCoverage(Finding finding) {
    /**
     * The instructions that the last program runs. If the expected crash comes only after the program
     * has ended, the result also covers the kernel's deferred work. If the kernel has crashed while the file of a leak
     * counter was read, the result covers that read too.
     */
    public BitSet ofLastProgram(Runner runner) {
        BitSet executed = new BitSet();
        Outcome outcome = finding.runOn(runner, Finding.NO_LEAK_CHECK);
        outcome.trace().addCoverageSincePauseTo(executed);
        if (finding.isCrashOrBreachWithoutCall() && !outcome.hasCrashed()) {
            Trace deferredWork = runner.vm().settle();
            deferredWork.addCoverageSincePauseTo(executed);
            String file = finding.failure().counterFile();
            if (file != null && deferredWork.end() == Trace.End.DONE) {
                runner.vm().read(file).addCoverageSincePauseTo(executed);
            }
        }
        return executed;
    }

    /** The instructions that the earlier programs run. */
    public BitSet ofEarlierPrograms(Runner runner) {
        BitSet executed = new BitSet();
        List<Program> earlier = finding.earlier();
        for (int i = 0; i < earlier.size(); i++) {
            runner.run(earlier.subList(0, i), earlier.get(i), /* profile= */ false)
                    .trace()
                    .addCoverageSincePauseTo(executed);
        }
        return executed;
    }
}
