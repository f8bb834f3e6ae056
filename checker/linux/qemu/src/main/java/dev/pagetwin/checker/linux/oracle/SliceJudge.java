package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Judges what the kernel does while a user's own executable runs in the guest. It looks for crashes, broken rules for
 * page tables and TLBs, and broken invariants of the specification. {@link MonitoredRuns} runs the program.
 *
 * <p>The guest delivers its trace in <i>slices</i> of a few million instructions. Each slice is judged and then
 * dropped, so that a long run needs no more memory than a short one.
 */
final class SliceJudge {
    private final Runner runner;
    private final SlicedMmuRules mmuRules;

    /** The kernel's console output in which no crash was found. */
    private final StringBuilder log = new StringBuilder();

    /** The errors of the executor, which is pagetwin's init process in the guest and starts the user's program. */
    private final Set<ExecutorError> errors = new LinkedHashSet<>();

    /** The console output that has not been searched for a crash yet. */
    private String unsearchedConsole = "";

    private long instructionCount;

    /** How many dumps of the kernel's pages and swap slots have arrived. The invariants are checked on each dump. */
    private long stateCount;

    SliceJudge(Runner runner, SlicedMmuRules mmuRules) {
        this.runner = runner;
        this.mmuRules = mmuRules;
    }

    /** Applies all checks to the next slice, and returns its first failure or null. */
    @Nullable
    Failure judge(Trace slice, boolean isLast) {
        errors.addAll(slice.executorErrors());
        instructionCount += slice.instructionCount();
        stateCount += slice.states().size();
        slice.addCoverageSincePauseTo(runner.coverage());
        Failure failure = findCrash(slice, isLast);
        if (failure == null) {
            failure = mmuRules.check(slice.mmu());
        }
        if (failure == null) {
            failure = StateChecks.of(slice.states()).failure();
        }
        // A failure normally names the call of a test program. We do not know the calls of a user's program.
        return failure == null ? null : failure.withCall(Failure.NO_CALL);
    }

    /**
     * Returns a crash on the console, or null. The kernel's report of a crash may span several slices. So the console
     * output is searched only once a slice prints nothing, the run ends, or the output exceeds its limit.
     */
    private @Nullable Failure findCrash(Trace slice, boolean isLast) {
        unsearchedConsole += slice.console();
        // An end other than DONE, such as a panic or a stall, means that no more output will come.
        boolean isStillPrinting = !isLast && !slice.console().isEmpty() && slice.end() == Trace.End.DONE;
        if (isStillPrinting && unsearchedConsole.length() <= MonitoredRuns.MAX_OUTPUT) {
            return null;
        }
        // The lambda turns the addresses of a stack into function names.
        Failure crash = Crashes.find(
                slice,
                unsearchedConsole,
                Failure.NO_CALL,
                stack -> runner.symbols().stack(stack));
        if (crash == null && log.length() < MonitoredRuns.MAX_OUTPUT) {
            log.append(unsearchedConsole);
        }
        unsearchedConsole = "";
        return crash;
    }

    /** Says for the report how much was checked so far. Also lists the executor's errors, except those of the boot. */
    String describeChecks() {
        String checked = String.format(
                Locale.ROOT,
                "%,d instructions, %,d MMU events, %,d states",
                instructionCount,
                mmuRules.eventCount(),
                stateCount);
        // The CPU's level of FEAT_BBM says how far it relaxes Arm's break-before-make rule.
        OptionalInt bbmLevel = mmuRules.bbmLevel();
        if (bbmLevel.isPresent()) {
            checked += "; BBM level " + bbmLevel.getAsInt();
        }
        for (ExecutorError error : ExecutorError.added(runner.vm().bootTrace().executorErrors(), List.copyOf(errors))) {
            checked += "; " + error;
        }
        return checked;
    }

    long instructionCount() {
        return instructionCount;
    }

    String log() {
        return log.toString();
    }
}
