package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.ProgramSlice;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Shortens a failing program by dropping calls. A <i>step</i> is one call, or several that race and can only be dropped
 * together. {@code current.program()} may change after each try.
 */
final class CallDropper {
    private static final int MANY_STEPS = 24;

    private final ShrinkingCase current;

    CallDropper(ShrinkingCase current) {
        this.current = current;
    }

    /** Done early: in each later run, a slow call would cost as much as many other calls. */
    void dropSlowCalls() {
        List<Step> steps = new ArrayList<>(current.program().steps());
        steps.removeIf(CallDropper::hasSlowCall);
        current.trySteps(steps);
    }

    private static boolean hasSlowCall(Step step) {
        return step.calls().stream().anyMatch(call -> CallTable.row(call.type()).has(CallRow.Flag.SLOW));
    }

    /** Drops the calls that cannot have affected the page with the wrong value, or else the failing call's pages. */
    void dropCallsOnOtherPages() {
        if (!current.hasFailingCall()) {
            return;
        }
        Failure failure = current.failure();
        Violation.Mismatch mismatch = failure.mismatch();
        // A failure numbers the calls from 1.
        Range pagesOfCall = current.program().calls().get(failure.call() - 1).range();
        Range failingPages = mismatch == null ? pagesOfCall : pagesOfCall.page(mismatch.page());
        Program callsOnFailingPages = ProgramSlice.of(current.program(), failingPages);
        current.tryProgram(callsOnFailingPages);
    }

    /** For a failure that names no call, such as a leak: the last call of the shortest failing prefix is the cause. */
    void bisectForCausingCall() {
        // The upper bound is the program's length, since a failing prefix is adopted as the new program.
        int longestPassingPrefix = 0;
        while (!current.hasFailingCall() && current.program().steps().size() - longestPassingPrefix > 1) {
            int middle = (longestPassingPrefix + current.program().steps().size()) / 2;
            if (!current.trySteps(current.program().steps().subList(0, middle))) {
                longestPassingPrefix = middle;
            }
        }
        if (!current.hasFailingCall() && !current.program().calls().isEmpty()) {
            List<Call> calls = current.program().calls();
            Call cause = calls.getLast();
            current.tryProgram(ProgramSlice.of(current.program(), cause.range()));
        }
    }

    /** Goes from the end of {@link CallType}, so background work is tried first, and plain loads and stores last. */
    void dropWholeCallTypes() {
        List<CallType> types = current.program().calls().stream()
                .map(Call::type)
                .distinct()
                .sorted(Comparator.reverseOrder())
                .toList();
        for (CallType type : types) {
            List<Step> steps = new ArrayList<>(current.program().steps());
            if (type != CallType.MMAP && steps.size() > MANY_STEPS) {
                Step last = steps.removeLast();
                steps.removeIf(step -> !step.isRace() && step.first().type() == type);
                steps.add(last);
                current.trySteps(steps);
            }
        }
    }

    void dropChunksOfSteps() {
        dropChunksOfSteps(current::program, current::tryProgram);
    }

    /**
     * Drops halves, then quarters, down to single steps. {@code tryShorter} adopts a program that fails, which changes
     * {@code latest}.
     */
    static void dropChunksOfSteps(Supplier<Program> latest, Predicate<Program> tryShorter) {
        for (int chunk = Math.max(1, latest.get().steps().size() / 2); chunk > 0; chunk /= 2) {
            // Step 0 usually maps the memory that the other steps use, so it is never part of a larger chunk.
            int start = chunk == 1 ? 0 : 1;
            while (start < latest.get().steps().size()) {
                List<Step> steps = new ArrayList<>(latest.get().steps());
                steps.subList(start, Math.min(steps.size(), start + chunk)).clear();
                // If the chunk is dropped for good, the next chunk moves up to the same start.
                if (!tryShorter.test(Program.of(latest.get().setup(), steps))) {
                    start += chunk;
                }
            }
        }
    }

    /** The later calls then use the parent, or the old address. */
    void dropMovesAndForks() {
        for (int i = 0; i < current.program().calls().size(); i++) {
            Call dropped = current.program().calls().get(i);
            boolean movesPages = dropped.type().takes(Arg.TO);
            if (dropped.type() == CallType.FORK || movesPages) {
                List<Call> calls = new ArrayList<>(current.program().calls());
                calls.remove(i);
                calls.subList(i, calls.size()).replaceAll(call -> adaptToRemoval(call, dropped));
                current.tryProgram(new Program(current.program().setup(), calls));
            }
        }
    }

    private static Call adaptToRemoval(Call call, Call dropped) {
        if (dropped.type() == CallType.FORK) {
            boolean isCallOfChild = call.mm() == dropped.get(Arg.CHILD);
            return isCallOfChild ? call.with(Arg.MM, dropped.mm()) : call;
        }
        if (!call.range().overlaps(dropped.destination())) {
            return call;
        }
        int distanceMoved = dropped.get(Arg.TO) - dropped.va();
        return call.with(Arg.VA, call.va() - distanceMoved);
    }
}
