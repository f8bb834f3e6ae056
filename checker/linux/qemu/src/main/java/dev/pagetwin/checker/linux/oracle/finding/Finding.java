package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A failure, with the programs that cause it. In a variant with other programs, {@code failure} is only what to look
 * for.
 *
 * @param earlier the programs that run first, from a fresh boot on. Most failures need none
 */
public record Finding(List<Program> earlier, Program program, Failure failure) {
    static final int NO_LEAK_CHECK = 0;

    public Finding {
        earlier = List.copyOf(earlier);
    }

    public Finding(Program program, Failure failure) {
        this(List.of(), program, failure);
    }

    public List<Program> programs() {
        return Stream.concat(earlier.stream(), Stream.of(program)).toList();
    }

    public Signature signature() {
        return Signature.of(failure, programs());
    }

    // Deriving variants.

    public Finding withLastProgram(Program other) {
        return new Finding(earlier, other, failure);
    }

    public Finding endingWithProgram(int last) {
        return new Finding(earlier.subList(0, last), programs().get(last), failure);
    }

    Finding withProgram(int index, Program other) {
        List<Program> programs = new ArrayList<>(programs());
        programs.set(index, other);
        return new Finding(programs.subList(0, earlier.size()), programs.get(earlier.size()), failure);
    }

    /** All calls stay if the failure names none, or includes a crash or breach, which any call may have caused. */
    public Finding withoutCallsAfterFailure() {
        return failure.call() == Failure.NO_CALL || failure.includesCrashOrBreach()
                ? this
                : withLastProgram(ProgramSlice.through(program, failure.call()));
    }

    public Finding withoutEarlierPrograms() {
        return new Finding(program, failure);
    }

    // Running the programs, and looking for the failure.

    /** {@code leakReadings} is how often a counter must grow to count as a leak, or {@link #NO_LEAK_CHECK}. */
    public Outcome runOn(Runner runner, int leakReadings) {
        // A failure at a call shows without the leak check.
        boolean needsLeakCheck = failure.call() == Failure.NO_CALL && leakReadings > NO_LEAK_CHECK;
        return needsLeakCheck
                ? runner.runWithLeakCheck(earlier, program, leakReadings)
                : runner.run(earlier, program, /* profile= */ false);
    }

    /** Returns the outcome's own version of the failure, which may be at another call, or null. */
    public @Nullable Finding findIn(Outcome outcome) {
        if (!outcome.program().equals(program)) {
            // An earlier program has crashed the kernel.
            return null;
        }
        // A single outcome does not list a regression as a failure, so look for the result itself.
        if (Regression.isShownBy(outcome, failure)) {
            return this;
        }
        for (Failure found : outcome.allFailures()) {
            if (found.sameAs(failure)) {
                return new Finding(earlier, program, found);
            }
        }
        return null;
    }

    /** The failure as this kernel shows it, at whatever call and however mildly, or null. */
    public @Nullable Finding reproduceOn(Runner runner) {
        return findIn(runOn(runner, Runner.LEAK_READINGS));
    }

    /** Requires the same failure at the same call, at least as large a leak, and a crash if this has one. */
    public boolean failsAlikeOn(Runner runner) {
        return failsAlikeOn(runner, Runner.FEW_LEAK_READINGS);
    }

    public boolean failsAlikeOn(Runner runner, int leakReadings) {
        Finding same = findIn(runOn(runner, leakReadings));
        if (same == null || same.failure.call() != failure.call()) {
            return false;
        }
        boolean leaksAsMuch = same.failure.amount() >= failure.amount();
        boolean crashesAsWell = same.failure.includesCrashOrBreach() || !failure.includesCrashOrBreach();
        return leaksAsMuch && crashesAsWell;
    }

    /** A crash outside any call may need no leak check. That is tried once, since it makes later runs far cheaper. */
    public int leakReadingsNeededOn(Runner runner) {
        boolean showsWithoutLeakCheck = isCrashOrBreachWithoutCall() && findIn(runOn(runner, NO_LEAK_CHECK)) != null;
        return showsWithoutLeakCheck ? NO_LEAK_CHECK : Runner.FEW_LEAK_READINGS;
    }

    boolean isCrashOrBreachWithoutCall() {
        return failure.source().hasKernelStack() && failure.call() == Failure.NO_CALL;
    }
}
