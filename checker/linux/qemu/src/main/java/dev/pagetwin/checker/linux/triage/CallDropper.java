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
 * Shortens a failing test program by dropping calls, for the {@link Shrinker}. A program is a list of calls, which are
 * system calls and memory accesses. A <i>step</i> is one call, or several calls that race and can only be dropped
 * together.
 *
 * <p>The {@code try} methods of the {@link ShrinkingCase} run a shorter program. If it still fails, they adopt it and
 * return true. So {@code current.program()} may change after each try.
 */
final class CallDropper {
    /** Only a program with more steps than this is worth {@link #dropWholeCallTypes}. */
    private static final int MANY_STEPS = 24;

    private final ShrinkingCase current;

    CallDropper(ShrinkingCase current) {
        this.current = current;
    }

    /**
     * Drops the calls that the {@link CallTable} marks as slow. This is done early: in each later run, a slow call
     * would cost as much as many other calls.
     */
    void dropSlowCalls() {
        List<Step> steps = new ArrayList<>(current.program().steps());
        steps.removeIf(CallDropper::hasSlowCall);
        current.trySteps(steps);
    }

    private static boolean hasSlowCall(Step step) {
        return step.calls().stream().anyMatch(call -> CallTable.row(call.type()).has(CallRow.Flag.SLOW));
    }

    /**
     * Drops the calls that cannot have affected the failing pages. If a process has read a wrong value, the failing
     * page is the page with that value. Otherwise the failing pages are all pages of the failing call.
     */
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

    /**
     * Finds the call that causes a failure, if the failure itself names no call, as with a leak. A binary search finds
     * the shortest prefix of the program that still fails. The last call of that prefix is the cause. Then the calls
     * that cannot have affected the pages of that call are dropped.
     */
    void bisectForCausingCall() {
        // This is the lower bound of the search. The upper bound is the length of the program itself, since a failing
        // prefix is adopted as the new program.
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

    /**
     * In a long program, tries to drop all calls of one type together, for each type in turn. The mmaps, the races and
     * the last step stay. The types are taken from the end of {@link CallType}, so background work such as compaction
     * is tried first, and plain loads and stores last.
     */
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
     * Drops chunks of consecutive steps: halves of the program first, then quarters, and so on down to single steps.
     *
     * @param latest gives the program as it is now, which changes whenever a shorter program is adopted
     * @param tryShorter runs a shorter program, adopts it if it fails, and returns whether it was adopted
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

    /**
     * Tries to drop each fork, and each call that moves pages, such as mremap. The later calls then use the parent, or
     * the old address.
     */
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

    /**
     * Adapts a later call to the removal of a fork or a move. A call of the forked child is now made by the parent. A
     * call on the moved pages now uses their old address.
     */
    private static Call adaptToRemoval(Call call, Call dropped) {
        if (dropped.type() == CallType.FORK) {
            // The argument MM is the process that makes a call.
            boolean isCallOfChild = call.mm() == dropped.get(Arg.CHILD);
            return isCallOfChild ? call.with(Arg.MM, dropped.mm()) : call;
        }
        if (!call.range().overlaps(dropped.destination())) {
            return call;
        }
        // VA is the first page of a call, and TO is the page to which it moves.
        int distanceMoved = dropped.get(Arg.TO) - dropped.va();
        return call.with(Arg.VA, call.va() - distanceMoved);
    }
}
