package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A program with one race: after {@link Arg#DELAY} instructions a call is interrupted, and a second thread makes one or
 * more calls. The program is the first four components, in their order.
 *
 * @param prefix a snapshot of the VM is taken after it
 * @param calls the interrupted call, with its {@link Arg#DELAY}, followed by the calls of the second thread
 * @param unchecked whether the specification leaves the results open. The other checks still apply
 */
public record Race(Program prefix, List<Call> calls, List<Call> observation, List<Call> readBack, boolean unchecked) {
    /** Begins each prefix: after a snapshot, the executor can run a race only if the program has had one before. */
    public static final List<Call> FIRST_RACE =
            List.of(Call.of(CallType.SLEEP).with(Arg.RACE, 1), Call.of(CallType.SLEEP));

    /** Returns null if the calls cannot run concurrently, or if no process is alive afterwards. */
    public static @Nullable Race of(AddressSpace from, int cpus, List<Call> calls) {
        List<Call> racing = new ArrayList<>(calls);
        // race=N on a call means that it races against the N calls that follow it.
        racing.set(0, calls.get(0).with(Arg.RACE, calls.size() - 1));
        AddressSpace after = from.then(racing);
        if (after == null) {
            return null;
        }
        List<Call> observation = new ArrayList<>(after.awaitIoCalls());
        observation.addAll(after.observationCalls(/* withVmasAndCounters= */ false));
        observation.add(after.observeCall("file"));
        // The prefix ends by draining the LRU batches, since reclaim and migration do not see a page in a batch.
        Call drain = from.drainLruBatches();
        Call setup = onCpus(from.program().setup(), cpus);
        Program path = new Program(setup, FIRST_RACE)
                .followedBy(from.programFollowedBy(List.of(drain)).calls());
        boolean unchecked = after.program().uses(Arg.UNCHECKED);
        return new Race(path, racing, observation, after.readBackCalls(), unchecked);
    }

    /**
     * With two CPUs, page tables and stacks are charged to the cgroup too and could use up its limit, so it gets none.
     */
    public static Call onCpus(Call setup, int cpus) {
        return cpus == 1
                ? setup
                : setup.with(Arg.CPUS, cpus).with(Arg.KMEM, true).with(Arg.LIMIT, 0);
    }

    /** @param resume on one CPU, the instructions after which the second call is interrupted in turn; 0 for never */
    public Race withTiming(int delay, int resume) {
        List<Call> timed = new ArrayList<>(calls);
        timed.set(0, calls.get(0).with(Arg.DELAY, Math.max(0, delay)));
        timed.set(1, calls.get(1).with(Arg.RESUME, resume));
        return new Race(prefix, timed, observation, readBack, unchecked);
    }

    /**
     * Returns this race with the second call suspended in its {@code nth} TLB flush, while the first thread continues.
     */
    public Race suspendedInFlush(int nth) {
        List<Call> timed = new ArrayList<>(calls);
        timed.set(1, calls.get(1).with(Arg.RESUME_FLUSH, nth));
        return new Race(prefix, timed, observation, readBack, unchecked);
    }

    public int cpus() {
        return prefix.setup().get(Arg.CPUS);
    }

    /** The number of the interrupted call, counted from 1. */
    public int firstCallNumber() {
        return prefix.calls().size() + 1;
    }

    public Program programWithoutReadBack() {
        return new Program(prefix.setup().with(Arg.UNCHECKED, unchecked), prefix.calls())
                .followedBy(calls)
                .followedBy(observation);
    }

    public Program program() {
        return programWithoutReadBack().followedBy(readBack);
    }
}
