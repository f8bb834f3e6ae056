package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A program, and how a kernel failed on it. The failure is a function of the kernel and these programs.
 *
 * @param earlier the programs that run before it, from the initial state on. Most failures need none.
 */
public record Finding(List<Program> earlier, Program program, Failure failure) {
    public Finding {
        earlier = List.copyOf(earlier);
    }

    public Finding(Program program, Failure failure) {
        this(List.of(), program, failure);
    }

    /**
     * The first regression in a program, or null. The later calls are left out, since they may show a bug of the base.
     */
    public static @Nullable Finding regression(Runner tested, Runner base, List<Program> earlier, Program program) {
        Outcome ours = tested.run(earlier, program, /* profile= */ false);
        Failure failure = Regression.possible(ours, 1)
                ? Regression.between(base.run(earlier, program, /* profile= */ false), ours)
                : null;
        return failure == null ? null : new Finding(earlier, program, failure).cut();
    }

    /** The earlier programs, and then this one. */
    public List<Program> programs() {
        return Stream.concat(earlier.stream(), Stream.of(program)).toList();
    }

    public Signature signature() {
        return Signature.of(failure, programs());
    }

    /** This failure, expected of another program. */
    public Finding with(Program other) {
        return new Finding(earlier, other, failure);
    }

    /** The programs up to one of them, counted from 0. */
    public Finding through(int last) {
        return new Finding(earlier.subList(0, last), programs().get(last), failure);
    }

    /** This finding with other programs in place of the first ones. */
    public Finding startingWith(Finding start) {
        List<Program> programs = new ArrayList<>(programs());
        Collections.copy(programs, start.programs());
        return new Finding(programs.subList(0, earlier.size()), programs.get(earlier.size()), failure);
    }

    /** This finding without the calls after the failure. They cannot have caused it, unless a crash has followed. */
    public Finding cut() {
        return failure.call() == 0 || failure.crashed() ? this : with(ProgramSlice.through(program, failure.call()));
    }

    /** The crash that follows this wrong value, if a kernel has it and its base has only the value. Else null. */
    public @Nullable Finding crashOnlyOn(Runner tested, Runner base) {
        boolean followed = failure.crashed() && !failure.source().inKernel();
        Finding same = followed ? in(base.run(earlier, program, /* profile= */ false)) : null;
        if (same == null || same.failure.crashed()) {
            return null;
        }
        List<Failure> failures =
                tested.run(earlier, program, /* profile= */ false).failures();
        return failures.size() < 2 ? null : new Finding(earlier, program, failures.get(1));
    }

    /** This failure, expected without the earlier programs. */
    public Finding alone() {
        return new Finding(program, failure);
    }

    /**
     * The leak readings that a run of a variant needs. A crash that a kernel reports during the calls needs none, which
     * is far cheaper.
     */
    public int readingsOn(Runner runner) {
        return failure.source().inKernel() && failure.call() == 0 && in(runOn(runner, 0)) != null
                ? 0
                : Runner.FEW_LEAK_READINGS;
    }

    /**
     * Runs the programs on a kernel. A leak must grow {@code leakReadings} times; with 0, nothing after the calls is
     * checked.
     */
    public Outcome runOn(Runner runner, int leakReadings) {
        // Only what shows after the calls needs the kernel to settle.
        return failure.call() == 0 && leakReadings > 0
                ? runner.check(earlier, program, leakReadings)
                : runner.run(earlier, program, /* profile= */ false);
    }

    /**
     * The instructions that the last program runs. A crash that comes after it adds the deferred work, and the read
     * that crashes.
     */
    public BitSet coverageOn(Runner runner) {
        BitSet executed = new BitSet();
        Outcome outcome = runOn(runner, 0);
        outcome.trace().addCoverageTo(executed);
        if (failure.source().inKernel() && failure.call() == 0 && !outcome.crashed()) {
            Trace settling = runner.vm().settle();
            settling.addCoverageTo(executed);
            String file = failure.counterFile();
            if (file != null && settling.end() == Trace.End.DONE) {
                runner.vm().read(file).addCoverageTo(executed);
            }
        }
        return executed;
    }

    /** The instructions that the earlier programs run. */
    public BitSet earlierCoverageOn(Runner runner) {
        BitSet executed = new BitSet();
        for (int i = 0; i < earlier.size(); i++) {
            runner.run(earlier.subList(0, i), earlier.get(i), /* profile= */ false)
                    .trace()
                    .addCoverageTo(executed);
        }
        return executed;
    }

    /** This failure as an outcome of these programs has it, or null. */
    public @Nullable Finding in(Outcome outcome) {
        if (outcome.program().equals(program) && Regression.shownBy(outcome, failure)) {
            return this;
        }
        return outcome.allFailures().stream()
                .filter(other -> other.sameAs(failure) && outcome.program().equals(program))
                .findFirst()
                .map(same -> new Finding(earlier, program, same))
                .orElse(null);
    }

    /**
     * Whether a kernel runs the program to its end, with the results that the failing kernel has before the failure. A
     * kernel that refuses the calls does not get to the bug, and so has not fixed it.
     */
    public boolean completesAlikeOn(Runner fixed, Runner failing) {
        Outcome after = fixed.run(earlier, program, /* profile= */ false);
        Trace before = failing.run(earlier, program, /* profile= */ false).trace();
        int calls = failure.call() == 0 ? program.calls().size() : failure.call() - 1;
        for (int number = 1; number <= calls; number++) {
            Trace.Completion was = before.completion(number);
            Trace.Completion now = after.trace().completion(number);
            if (was != null
                    && now != null
                    && (was.seen().result() != now.seen().result() || was.injected() != now.injected())) {
                return false;
            }
        }
        return after.completed() && (failure.call() > 0 || checksLeaksAlike(fixed, failing));
    }

    /** A counter that cannot be read does not drift, and so looks like a leak that is gone. */
    private boolean checksLeaksAlike(Runner fixed, Runner failing) {
        List<ExecutorError> usual = new ArrayList<>(failing.vm().bootTrace().errors());
        runOn(failing, Runner.FEW_LEAK_READINGS);
        runOn(fixed, Runner.FEW_LEAK_READINGS);
        usual.addAll(failing.errorsBetweenPrograms());
        return usual.containsAll(fixed.errorsBetweenPrograms());
    }

    /** This failure as a kernel shows it on exactly these programs, or null. */
    public @Nullable Finding repeatedOn(Runner runner) {
        return in(runOn(runner, Runner.LEAK_READINGS));
    }

    /**
     * Whether a kernel has the same failure at the same call. It must leak at least as much: a smaller leak hides
     * nothing.
     */
    public boolean failsAlikeOn(Runner runner) {
        return failsAlikeOn(runner, Runner.FEW_LEAK_READINGS);
    }

    public boolean failsAlikeOn(Runner runner, int leakReadings) {
        Finding same = in(runOn(runner, leakReadings));
        return same != null
                && same.failure.call() == failure.call()
                && same.failure.amount() >= failure.amount()
                && (same.failure.crashed() || !failure.crashed());
    }
}
