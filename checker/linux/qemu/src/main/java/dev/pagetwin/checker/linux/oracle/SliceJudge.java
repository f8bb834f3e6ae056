package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Judges a user's executable in slices of its trace. Each is then dropped, so a long run needs no more memory. */
final class SliceJudge {
    private final Runner runner;
    private final SlicedMmuRules mmuRules;

    /** The kernel's console output in which no crash was found. */
    private final StringBuilder log = new StringBuilder();

    private final Set<ExecutorError> errors = new LinkedHashSet<>();

    private String unsearchedConsole = "";

    private long instructionCount;

    private long stateCount;

    SliceJudge(Runner runner, SlicedMmuRules mmuRules) {
        this.runner = runner;
        this.mmuRules = mmuRules;
    }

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
        // The calls of a user's program are not known.
        return failure == null ? null : failure.withCall(Failure.NO_CALL);
    }

    /**
     * A crash report may span slices, so the search waits for a quiet slice, the end of the run, or the output limit.
     */
    private @Nullable Failure findCrash(Trace slice, boolean isLast) {
        unsearchedConsole += slice.console();
        // An end other than DONE, such as a panic or a stall, means that no more output will come.
        boolean isStillPrinting = !isLast && !slice.console().isEmpty() && slice.end() == Trace.End.DONE;
        if (isStillPrinting && unsearchedConsole.length() <= MonitoredRuns.MAX_OUTPUT) {
            return null;
        }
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

    String describeChecks() {
        String checked = String.format(
                Locale.ROOT,
                "%,d instructions, %,d MMU events, %,d states",
                instructionCount,
                mmuRules.eventCount(),
                stateCount);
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
