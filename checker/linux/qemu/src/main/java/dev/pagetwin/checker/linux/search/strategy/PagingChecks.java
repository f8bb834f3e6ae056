package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.PagingRules;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Subject;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Holds the transitions of the corpus to the {@link PagingRules}. */
final class PagingChecks implements Source {
    private static final int TRANSITIONS_PER_JOB = 3;

    private final Capabilities kernel;
    private final CorpusQueue queue;

    PagingChecks(Corpus corpus) {
        this.kernel = corpus.kernels().features();
        this.queue = CorpusQueue.once(
                corpus,
                transition -> transition.plain() && transition.judged() && PagingRules.canJudge(transition.program()));
    }

    @Override
    public @Nullable Job next() {
        List<Program> programs = new ArrayList<>();
        for (Transition transition : queue.next(TRANSITIONS_PER_JOB)) {
            addIfRunnable(programs, reclaimed(transition.space(kernel)));
            addIfRunnable(programs, locked(transition));
        }
        return programs.isEmpty() ? null : new Batch(programs);
    }

    private void addIfRunnable(List<Program> programs, @Nullable AddressSpace space) {
        if (space != null && PagingRules.canJudge(space.program())) {
            Program program = space.program();
            programs.add(new Program(
                    program.setup().with(Arg.SETTLED, "checked").with(Arg.SLOW_IO, false), program.calls()));
        }
    }

    /** Unlocks the pages and reclaims them. It then reads one back, whose neighbours may be read ahead, and reclaims again. */
    private static @Nullable AddressSpace reclaimed(AddressSpace after) {
        // A reclaim is defined only for as many pages as the test range has.
        int pages = Math.max(
                after.memory().pages(), PagingRules.fullReclaim(after.memory()).len());
        Program unlocked = after.program(after.onEachVma(Call.of(CallType.MUNLOCK)));
        AddressSpace space = after.replaying(unlocked.setup().with(Arg.PAGES, pages), unlocked.calls());
        if (space == null || !PagingRules.mustReclaimAll(space.program(), space.memory())) {
            return null;
        }
        List<Call> observation = space.observation(false);
        Call reclaim = PagingRules.fullReclaim(space.memory())
                .with(Arg.MM, observation.get(0).mm());
        List<Call> calls = new ArrayList<>(List.of(reclaim));
        calls.addAll(observation);
        space.onEachVma(Call.of(CallType.LOAD)).stream().limit(1).forEach(calls::add);
        calls.add(reclaim);
        calls.addAll(observation);
        return space.then(calls);
    }

    /** Makes the call of a transition in locked VMAs. They are locked on fault, so the pages stay as they are. */
    private @Nullable AddressSpace locked(Transition transition) {
        AddressSpace before = AddressSpace.of(kernel, transition.from());
        AddressSpace locked = before == null ? null : before.then(before.onEachVma(Call.of(CallType.MLOCK)));
        AddressSpace after = locked == null ? null : locked.then(transition.move());
        return after == null ? null : after.then(after.observation(false));
    }

    @Override
    public boolean steersSearch() {
        return false;
    }

    @Override
    public Map<String, Long> leftOut() {
        return Map.of("transitions not held to the rules on reclaim and mlock", queue.waiting());
    }

    /** Runs whole programs. The base runs only those that break a rule. */
    record Batch(List<Program> programs) implements Job {
        @Override
        public void run(Worker worker) {
            for (int i = 0; i < programs.size() && !worker.requested(); i++) {
                Outcome ours = worker.runWhole(programs.get(i));
                Failure failure = ours.failure();
                Subject base = worker.base();
                worker.count(Counter.CHECKED_FOR_PAGING, ours.abandoned() == null ? 1 : 0);
                if (base == null || failure == null || !failure.isRelativeToBase()) {
                    worker.report(List.of(), ours, null);
                    continue;
                }
                Outcome theirs = base.runner().run(ours.program());
                worker.count(Counter.PAGING_BROKEN_ON_BASE, theirs.completed() ? 0 : 1);
                worker.compare(ours, theirs);
            }
        }
    }
}
