package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.PagingRules;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks programs against the {@link PagingRules}. Released kernels sometimes break these rules, so the base runs a
 * failing program too, and only a regression is reported.
 */
record PagingJob(List<Program> programs) implements Job {
    /**
     * Up to three programs: the call and then a full reclaim; the call in locked VMAs; and the call alone, if it leaves
     * a VMA locked. Programs that the rules cannot judge are left out.
     */
    static List<Program> programsFor(Capabilities kernel, State from, Move move) {
        AddressSpace before = AddressSpace.of(kernel, from);
        AddressSpace after = before == null ? null : before.then(move);
        List<Program> programs = new ArrayList<>();
        if (before != null && after != null) {
            addIfRunnable(programs, withReclaim(after));
            addIfRunnable(programs, withMoveInLockedVmas(before, move));
            // The second program is not enough: its mlock() would repair a page that lacks its mlocked flag.
            if (PagingRules.hasLockedVma(after.memory())) {
                addIfRunnable(programs, after.then(after.observationCalls(/* withVmasAndCounters= */ false)));
            }
        }
        return programs;
    }

    /** Null stands for an impossible program. */
    private static void addIfRunnable(List<Program> programs, @Nullable AddressSpace space) {
        if (space != null && PagingRules.canJudge(space.program())) {
            Program program = space.program();
            // settled=checked turns the rules on, and completes all I/O before each call.
            Call setup = program.setup().with(Arg.SETTLED, "checked").with(Arg.SLOW_IO, false);
            programs.add(new Program(setup, program.calls()));
        }
    }

    /**
     * The read between the two reclaims may bring in other pages by readahead. Returns null if the rules would not
     * require all pages to be reclaimed.
     */
    private static @Nullable AddressSpace withReclaim(AddressSpace after) {
        AddressSpace space = after.then(after.callsCoveringAllPages(Call.of(CallType.MUNLOCK)));
        if (space == null || !PagingRules.mustReclaimAll(space.program(), space.memory())) {
            return null;
        }
        List<Call> observation = space.observationCalls(/* withVmasAndCounters= */ false);
        Call reclaim = PagingRules.fullReclaim(space.memory())
                .with(Arg.MM, observation.get(0).mm());
        List<Call> calls = new ArrayList<>(List.of(reclaim));
        calls.addAll(observation);
        space.callsCoveringAllPages(Call.of(CallType.LOAD)).stream().limit(1).forEach(calls::add);
        calls.add(reclaim);
        calls.addAll(observation);
        return space.then(calls);
    }

    /** The lock is MLOCK_ONFAULT, so it faults no page in. */
    private static @Nullable AddressSpace withMoveInLockedVmas(AddressSpace before, Move move) {
        AddressSpace locked = before.then(before.callsCoveringAllPages(Call.of(CallType.MLOCK)));
        AddressSpace after = locked == null ? null : locked.then(move);
        return after == null ? null : after.then(after.observationCalls(/* withVmasAndCounters= */ false));
    }

    @Override
    public void run(Worker worker) {
        for (int i = 0; i < programs.size() && !worker.shouldStop(); i++) {
            Outcome patched = worker.runAndCountChecks(programs.get(i));
            Failure failure = patched.failure();
            MeteredKernel base = worker.base();
            worker.count(Counter.CHECKED_FOR_PAGING, patched.whyAbandoned() == null ? 1 : 0);
            // A broken paging rule counts only if the base does better. A crash always counts.
            if (base == null || failure == null || !failure.countsOnlyIfAbsentFromBase()) {
                worker.reportFailures(/* earlier= */ List.of(), patched, /* theirs= */ null);
                continue;
            }
            Outcome unpatched = base.forgetPrefixAndGetRunner().run(patched.program());
            worker.count(Counter.PAGING_BROKEN_ON_BASE, unpatched.isCompleted() ? 0 : 1);
            worker.checkForRegression(patched, unpatched);
        }
    }
}
