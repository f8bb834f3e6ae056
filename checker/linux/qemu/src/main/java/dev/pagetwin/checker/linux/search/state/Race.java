package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The program of one race. A first thread makes a call. After {@link Arg#DELAY} instructions it is interrupted, and a
 * second thread makes one or more calls. A race with its timing set is also called a <em>schedule</em>.
 *
 * @param path what runs before the race; the VM is saved there
 * @param calls the interrupted call, with its {@link Arg#DELAY}, followed by the calls of the second thread
 * @param observation the calls that report the outcome
 * @param readBack the calls that then swap the pages out and read them back
 * @param unchecked whether the specification does not define the race's results. The race can then fail only by a
 * crash, or by breaking a TLB rule or an invariant.
 */
public record Race(Program path, List<Call> calls, List<Call> observation, List<Call> readBack, boolean unchecked) {
    /**
     * An empty race of two sleeps, with which each path begins. The executor can continue a paused program with a race
     * only if the program has had a race before.
     */
    public static final List<Call> FIRST_RACE =
            List.of(Call.of(CallType.SLEEP).with(Arg.RACE, 1), Call.of(CallType.SLEEP));

    /**
     * Builds a race in a state. Returns null if the executor cannot run the calls at once, or if no process is alive
     * afterwards.
     */
    public static @Nullable Race of(AddressSpace from, int cpus, List<Call> calls) {
        List<Call> racing = new ArrayList<>(calls);
        // race=N on a call means that it races against the N calls that follow it.
        racing.set(0, calls.get(0).with(Arg.RACE, calls.size() - 1));
        AddressSpace after = from.then(racing);
        if (after == null) {
            return null;
        }
        List<Call> observation = new ArrayList<>(after.awaitIo());
        observation.addAll(after.observation(/* withCounters= */ false));
        observation.add(after.observe("file"));
        // The path ends by draining the LRU batches, since reclaim and migration do not see a page in a batch.
        Program path = new Program(onCpus(from.program().setup(), cpus), FIRST_RACE)
                .followedBy(from.program(List.of(from.helperCalls().drainLruBatches()))
                        .calls());
        return new Race(
                path, racing, observation, after.readBack(), after.program().uses(Arg.UNCHECKED));
    }

    /**
     * Adapts a setup to a number of CPUs. With two CPUs, kernel memory is charged to the cgroup too ({@link Arg#KMEM}).
     * Page tables and stacks would then use up a memory limit, so the limit is removed.
     */
    public static Call onCpus(Call setup, int cpus) {
        return cpus == 1
                ? setup
                : setup.with(Arg.CPUS, cpus).with(Arg.KMEM, true).with(Arg.LIMIT, 0);
    }

    /**
     * Returns this race with other timing.
     *
     * @param delay the instructions after which the first call is interrupted
     * @param resume the instructions of the second call after which the first thread continues, or 0 for no such second
     *     preemption
     */
    public Race withTiming(int delay, int resume) {
        List<Call> timed = new ArrayList<>(calls);
        timed.set(0, calls.get(0).with(Arg.DELAY, Math.max(0, delay)));
        timed.set(1, calls.get(1).with(Arg.RESUME, resume));
        return new Race(path, timed, observation, readBack, unchecked);
    }

    /**
     * Returns this race with {@link Arg#RESUME_FLUSH} set, so that the second call is suspended in its {@code nth} TLB
     * flush.
     */
    public Race suspendedInFlush(int nth) {
        List<Call> timed = new ArrayList<>(calls);
        timed.set(1, calls.get(1).with(Arg.RESUME_FLUSH, nth));
        return new Race(path, timed, observation, readBack, unchecked);
    }

    public int cpus() {
        return path.setup().get(Arg.CPUS);
    }

    /** The number of the interrupted call, counted from 1. */
    public int firstCallNumber() {
        return path.calls().size() + 1;
    }

    /** The path, the race and its observation. */
    public Program programWithoutReadBack() {
        return new Program(path.setup().with(Arg.UNCHECKED, unchecked), path.calls())
                .followedBy(calls)
                .followedBy(observation);
    }

    public Program program() {
        return programWithoutReadBack().followedBy(readBack);
    }
}
