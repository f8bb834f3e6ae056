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
 * The job that checks programs against the {@link PagingRules}, the rules on reclaim and mlock. If a program breaks
 * such a rule, the base, which is the kernel without the patch, runs it too, so that only a regression is reported.
 */
record PagingJob(List<Program> programs) implements Job {
    /**
     * Returns up to three programs that test a move: one reclaims all pages after it, one makes it in locked VMAs, and
     * one only observes the pages if a VMA is locked already. Programs that the rules cannot judge are left out.
     */
    static List<Program> programsFor(Capabilities kernel, State from, Move move) {
        AddressSpace before = AddressSpace.of(kernel, from);
        AddressSpace after = before == null ? null : before.then(move);
        List<Program> programs = new ArrayList<>();
        if (before != null && after != null) {
            addIfRunnable(programs, withReclaim(after));
            addIfRunnable(programs, withMoveInLockedVmas(before, move));
            // A further mlock() would repair the pages that an earlier call has left without their flag.
            if (PagingRules.hasLockedVma(after.memory())) {
                addIfRunnable(programs, after.then(after.observation(/* withCounters= */ false)));
            }
        }
        return programs;
    }

    private static void addIfRunnable(List<Program> programs, @Nullable AddressSpace space) {
        if (space != null && PagingRules.canJudge(space.program())) {
            Program program = space.program();
            programs.add(new Program(
                    program.setup().with(Arg.SETTLED, "checked").with(Arg.SLOW_IO, false), program.calls()));
        }
    }

    /**
     * Appends calls that unlock the pages and reclaim them, read one back, which may read its neighbours ahead, and
     * reclaim again. Returns null if the rules would not require all pages to be reclaimed.
     */
    private static @Nullable AddressSpace withReclaim(AddressSpace after) {
        AddressSpace space = after.then(after.onEachVma(Call.of(CallType.MUNLOCK)));
        if (space == null || !PagingRules.mustReclaimAll(space.program(), space.memory())) {
            return null;
        }
        List<Call> observation = space.observation(/* withCounters= */ false);
        Call reclaim = PagingRules.fullReclaim(space.memory())
                .with(Arg.MM, observation.get(0).mm());
        List<Call> calls = new ArrayList<>(List.of(reclaim));
        calls.addAll(observation);
        space.onEachVma(Call.of(CallType.LOAD)).stream().limit(1).forEach(calls::add);
        calls.add(reclaim);
        calls.addAll(observation);
        return space.then(calls);
    }

    /** Makes a move in locked VMAs. They are locked on fault, so the pages stay as they are. */
    private static @Nullable AddressSpace withMoveInLockedVmas(AddressSpace before, Move move) {
        AddressSpace locked = before.then(before.onEachVma(Call.of(CallType.MLOCK)));
        AddressSpace after = locked == null ? null : locked.then(move);
        return after == null ? null : after.then(after.observation(/* withCounters= */ false));
    }

    @Override
    public void run(Worker worker) {
        for (int i = 0; i < programs.size() && !worker.shouldStop(); i++) {
            Outcome ours = worker.runWhole(programs.get(i));
            Failure failure = ours.failure();
            MeteredKernel base = worker.base();
            worker.count(Counter.CHECKED_FOR_PAGING, ours.whyAbandoned() == null ? 1 : 0);
            if (base == null || failure == null || !failure.isRelativeToBase()) {
                worker.reportFailures(/* earlier= */ List.of(), ours, /* theirs= */ null);
                continue;
            }
            Outcome theirs = base.runner().run(ours.program());
            worker.count(Counter.PAGING_BROKEN_ON_BASE, theirs.isCompleted() ? 0 : 1);
            worker.checkForRegression(ours, theirs);
        }
    }
}
