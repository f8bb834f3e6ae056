package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Rearranges a race of a litmus test so that another of its calls is the preempted one. Take a race in which the second
 * thread's calls B and C preempt A. Role 0 is that race. In role 1, A preempts B, and C follows. In role 2, B runs
 * first, and then A preempts C. Each variant also drains the LRU batches before the race.
 */
final class RaceVariants {
    private RaceVariants() {}

    /**
     * Arranges a race for a sweep. Returns null if the executor cannot run it.
     *
     * @param first the index of the race's first call
     * @param role 0 for the race as written; n if its first call preempts the n-th of the second thread
     */
    static @Nullable Variant of(Program written, int first, int role, int cpus, Capabilities kernel) {
        List<Call> calls = new ArrayList<>(written.calls());
        // For each of those calls, its index in the file.
        List<Integer> writtenIndexes =
                new ArrayList<>(IntStream.range(0, calls.size()).boxed().toList());
        if (role > 0) {
            Call preempting = calls.remove(first).with(Arg.RACE, 0).with(Arg.DELAY, 0);
            int victim = first + role - 1;
            calls.set(
                    victim,
                    calls.get(victim).with(Arg.RACE, 1).with(Arg.RESUME, 0).with(Arg.RESUME_FLUSH, 0));
            calls.add(victim + 1, preempting);
            writtenIndexes.add(first + role, writtenIndexes.remove(first));
        }
        calls.add(first, drain(written, calls.get(first).mm(), kernel));
        writtenIndexes.add(first, Program.NO_CALL);
        int addedCalls = written.uses(Arg.RACE) ? Race.FIRST_RACE.size() : 0;
        Program program = Variant.runnable(
                new Program(written.setup().with(Arg.CPUS, cpus), Race.FIRST_RACE.subList(0, addedCalls)).then(calls));
        List<Integer> numbers = IntStream.range(0, written.calls().size())
                .mapToObj(i -> addedCalls + writtenIndexes.indexOf(i) + 1)
                .toList();
        return program == null ? null : new Variant(program, numbers, numbers.get(first + role) - 1);
    }

    /**
     * A call that drains the LRU batches, whose pages reclaim and migration do not see. move_pages() drains them even
     * for a hole.
     */
    private static Call drain(Program program, int mm, Capabilities kernel) {
        int last = program.setup().get(Arg.PAGES) - 1;
        Call migrate = Call.of(CallType.MIGRATE).with(Arg.VA, last);
        boolean lastPageIsUnused =
                !program.uses(Arg.WIDE) && program.calls().stream().allMatch(call -> call.pagesNeeded() <= last);
        if (lastPageIsUnused && kernel.lacks(program.setup(), migrate) == null) {
            return migrate.with(Arg.MM, mm);
        }
        return Call.of(CallType.OBSERVE).with(Arg.VIEW, "system").with(Arg.MM, mm);
    }
}
