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
 * A failure of a real kernel, together with the test programs that cause it. Runs are deterministic, so these programs
 * always fail in this way on the same kernel. A {@link Runner} runs programs on one kernel.
 *
 * <p>To shrink a finding, or to decide whether the patch is to blame, callers ask whether slightly different programs
 * fail in the same way. Methods such as {@link #withLastProgram} make such a <i>variant</i>. Its {@code failure} is
 * only what to look for: {@link #runOn} runs the variant, and {@link #findIn} tells whether the failure has occurred.
 *
 * <p>Some failures belong to no system call. These may show only in the <i>leak check</i>, which repeats the programs
 * and reads kernel counters, such as the sizes of slab caches. With {@code leakReadings} = 6, a counter must be seen to
 * grow six times to count as a leak. More readings are surer, and slower.
 *
 * @param earlier the programs that run before the failing one, from a fresh boot on. Most failures need none.
 * @param program the failing program
 */
public record Finding(List<Program> earlier, Program program, Failure failure) {
    /** The value of {@code leakReadings} that skips the leak check. */
    static final int NO_LEAK_CHECK = 0;

    public Finding {
        earlier = List.copyOf(earlier);
    }

    public Finding(Program program, Failure failure) {
        this(List.of(), program, failure);
    }

    /** The earlier programs, and then this one. */
    public List<Program> programs() {
        return Stream.concat(earlier.stream(), Stream.of(program)).toList();
    }

    /** What identifies the bug across runs. */
    public Signature signature() {
        return Signature.of(failure, programs());
    }

    // Deriving variants.

    /** Returns a variant with another last program, and the same expected failure. */
    public Finding withLastProgram(Program other) {
        return new Finding(earlier, other, failure);
    }

    /** Returns a variant that ends with the program at index {@code last} of {@link #programs}. */
    public Finding endingWithProgram(int last) {
        return new Finding(earlier.subList(0, last), programs().get(last), failure);
    }

    /** Returns a variant with another program at this index of {@link #programs}. */
    Finding withProgram(int index, Program other) {
        List<Program> programs = new ArrayList<>(programs());
        programs.set(index, other);
        return new Finding(programs.subList(0, earlier.size()), programs.get(earlier.size()), failure);
    }

    /**
     * Returns this finding without the calls after the failing one, which cannot have caused it. All calls stay if the
     * failure names no call, or includes a crash or a breach of a page table rule, which any call may have caused.
     */
    public Finding withoutCallsAfterFailure() {
        return failure.call() == Failure.NO_CALL || failure.includesCrashOrBreach()
                ? this
                : withLastProgram(ProgramSlice.through(program, failure.call()));
    }

    /** Returns a variant without the earlier programs. */
    public Finding withoutEarlierPrograms() {
        return new Finding(program, failure);
    }

    // Running the programs, and looking for the failure.

    /**
     * Runs the programs on a kernel.
     *
     * @param leakReadings how often a counter must grow to count as a leak, or {@link #NO_LEAK_CHECK}
     */
    public Outcome runOn(Runner runner, int leakReadings) {
        // A failure at a call shows without the leak check.
        boolean needsLeakCheck = failure.call() == Failure.NO_CALL && leakReadings > NO_LEAK_CHECK;
        return needsLeakCheck
                ? runner.runWithLeakCheck(earlier, program, leakReadings)
                : runner.run(earlier, program, /* profile= */ false);
    }

    /**
     * Looks for the expected failure in an outcome of these programs. Returns a finding with the outcome's own version
     * of the failure, which may be at another call. Returns null if the outcome does not have the failure.
     */
    public @Nullable Finding findIn(Outcome outcome) {
        if (!outcome.program().equals(program)) {
            // An earlier program has crashed the kernel.
            return null;
        }
        // The failure may be a regression: a result that is legal, but worse than on the unpatched kernel. A single
        // outcome does not list that as a failure, so look for the result itself.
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

    /**
     * Runs the programs, with the full leak check if the failure names no call. Returns the failure as this kernel
     * shows it, at whatever call and however mildly, or null if it does not show. {@link #failsAlikeOn(Runner)} is
     * stricter.
     */
    public @Nullable Finding reproduceOn(Runner runner) {
        return findIn(runOn(runner, Runner.LEAK_READINGS));
    }

    /**
     * Whether a kernel has the same failure at the same call, and at least as badly: the kernel must leak at least as
     * much, and must crash if this failure includes a crash.
     */
    public boolean failsAlikeOn(Runner runner) {
        return failsAlikeOn(runner, Runner.FEW_LEAK_READINGS);
    }

    /** Like {@link #failsAlikeOn(Runner)}, with a given number of leak readings. */
    public boolean failsAlikeOn(Runner runner, int leakReadings) {
        Finding same = findIn(runOn(runner, leakReadings));
        if (same == null || same.failure.call() != failure.call()) {
            return false;
        }
        boolean leaksAsMuch = same.failure.amount() >= failure.amount();
        boolean crashesAsWell = same.failure.includesCrashOrBreach() || !failure.includesCrashOrBreach();
        return leaksAsMuch && crashesAsWell;
    }

    /**
     * Returns the cheapest {@code leakReadings} with which the failure still shows. That is normally
     * {@link Runner#FEW_LEAK_READINGS}. But a crash that belongs to no call may need no leak check at all. This method
     * tries that once, since it makes all later runs far cheaper.
     */
    public int leakReadingsNeededOn(Runner runner) {
        boolean showsWithoutLeakCheck = isCrashOrBreachWithoutCall() && findIn(runOn(runner, NO_LEAK_CHECK)) != null;
        return showsWithoutLeakCheck ? NO_LEAK_CHECK : Runner.FEW_LEAK_READINGS;
    }

    /** Whether the failure is a crash or a breach of a rule for page tables and TLBs, and belongs to no call. */
    boolean isCrashOrBreachWithoutCall() {
        return failure.source().hasKernelStack() && failure.call() == Failure.NO_CALL;
    }
}
