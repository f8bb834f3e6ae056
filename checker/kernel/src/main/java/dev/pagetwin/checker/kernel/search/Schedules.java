package dev.pagetwin.checker.kernel.search;

import dev.pagetwin.checker.kernel.calls.CallRow;
import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Memory;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Step;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Adds races and injected failures to a program. A profiled run of it tells which calls entered the kernel, and when each
 * of them dropped a lock or ran marked code.
 */
final class Schedules {
    /** A call that took fewer instructions did not enter the kernel. */
    private static final int SHORTEST_CALL = 600;
    /** A longer call mostly sleeps. */
    private static final int LONGEST_DELAY = 3_000_000;

    private static final int TOURNAMENT = 6;

    private final Dice dice;
    /** How often each type of call has run at each preemption point. */
    private final Map<List<Integer>, Integer> tried = new HashMap<>();

    Schedules(Dice dice) {
        this.dice = dice;
    }

    /** Lets calls be interrupted by the ones that follow them, from this index on. */
    Program withRaces(Outcome profile, int from) {
        List<Call> calls = new ArrayList<>(profile.program().calls());
        Memory memory = Memory.initial(profile.program().setup());
        for (int i = 0;
                i < calls.size() && memory != null;
                i += 1 + calls.get(i).get(Arg.RACE)) {
            Call first = calls.get(i);
            boolean stays = i < from
                    || first.has(Arg.RACE)
                    || duration(profile, i) < SHORTEST_CALL
                    || i > from && dice.oneIn(3);
            for (int others = stays ? 0 : Math.min(dice.of(1, 1, 2, 3, 4), calls.size() - 1 - i);
                    others > 0;
                    others--) {
                calls.set(i, first.with(Arg.RACE, others));
                if (step(calls, i).predict(memory) != null) {
                    calls.set(
                            i,
                            calls.get(i)
                                    .with(
                                            Arg.DELAY,
                                            delay(profile, i, calls.get(i + 1).type())));
                    break;
                }
                calls.set(i, first);
            }
            memory = step(calls, i).predict(memory);
        }
        return new Program(profile.program().setup(), calls).defined();
    }

    private static Step step(List<Call> calls, int first) {
        return new Step(calls.subList(first, first + 1 + calls.get(first).get(Arg.RACE)));
    }

    /** Makes allocations fail, if the kernel can, and now and then kills a process in a call. */
    Program withFailures(Outcome profile, int from, boolean allocations) {
        List<Call> calls = new ArrayList<>(profile.program().calls());
        for (int i = from; i < calls.size(); i++) {
            Call call = calls.get(i);
            int duration = duration(profile, i);
            if (duration < SHORTEST_CALL || !mayFail(call)) {
                continue;
            }
            if (dice.oneIn(call.mm() > 0 || i == from ? 16 : 200)) {
                calls.set(i, call.with(Arg.KILL, true).with(Arg.DELAY, delay(profile, i, CallType.EXIT)));
            } else if (allocations && dice.oneIn(2)) {
                int most = Math.min(2 + duration / 2000, 64);
                calls.set(
                        i,
                        call.with(
                                Arg.FAIL_NTH,
                                dice.oneIn(2) ? dice.logarithmic(most) : 1 + dice.below(Math.min(most, 12))));
            }
        }
        return new Program(profile.program().setup(), calls).defined();
    }

    static boolean mayFail(Call call) {
        return !CallTable.row(call.type()).has(CallRow.Flag.NO_INJECTION);
    }

    private static int duration(Outcome profile, int index) {
        Trace.Completion done = profile.trace().completion(index + 1);
        boolean exits = profile.program().calls().get(index).type() == CallType.EXIT;
        // An exit cannot report its own duration.
        return exits ? 40_000 : done == null ? 0 : (int) Math.min(done.end() - done.start(), LONGEST_DELAY);
    }

    /** Prefers a point at which the other call has seldom run. The window may lie a little before or after it. */
    private int delay(Outcome profile, int index, CallType other) {
        List<Trace.Point> all = profile.trace().points(index + 1);
        if (all.isEmpty() || dice.oneIn(6)) {
            return dice.below(duration(profile, index));
        }
        List<Trace.Point> marked = all.stream().filter(Trace.Point::marked).toList();
        List<Trace.Point> points = marked.isEmpty() || dice.oneIn(3) ? all : marked;
        Function<Trace.Point, List<Integer>> pair = point -> List.of(point.context(), other.ordinal());
        Trace.Point chosen = Stream.generate(() -> dice.of(points))
                .limit(TOURNAMENT)
                .min(Comparator.comparing(point -> tried.getOrDefault(pair.apply(point), 0)))
                .orElseThrow();
        tried.merge(pair.apply(chosen), 1, Integer::sum);
        return Math.max(0, Math.min(chosen.delay() + dice.below(400) - 100, LONGEST_DELAY));
    }
}
