package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.BitSet;
import java.util.List;

public record FindingCoverage(Finding finding) {
    /** Includes the deferred work, or the read of a leak counter, if the expected crash comes only then. */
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
