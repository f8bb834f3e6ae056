package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.vm.Footprint;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.checker.kernel.vm.Vm;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Records the footprints of calls, in a VM that boots when it is first used. Not thread-safe. */
final class Recorder implements AutoCloseable {
    /** Recording makes an instruction about so many times as dear. */
    private static final int SLOWDOWN = 3;

    /** In instructions: fewer than it takes to drop a lock. */
    private static final int ADJACENT = 12;

    /** Its mmap takes longer than the delay. */
    private static final Program TIMED =
            Program.parse("setup pages=64" + "; mmap len=64 populate=yes race=1 delay=3000; sleep".repeat(5));

    private final Runner runner;
    private final Vm.Image plain;
    private final BitSet marks;
    private final BitSet functions;
    private KernelCode.@Nullable Instructions code;
    private int latency;
    private long instructions;

    /**
     * @param landmarks the moments at which the call dropped a lock or ran changed lines
     * @param changed the times at which it ran changed lines, or without any, their functions; ascending
     */
    record Profile(Conflicts conflicts, List<Trace.Point> landmarks, int[] changed, long instructions) {
        /** From the nearest of those, in instructions. */
        int distance(int time) {
            int at = Arrays.binarySearch(changed, time);
            return IntStream.of(at, ~at, ~at - 1)
                    .filter(i -> 0 <= i && i < changed.length)
                    .map(i -> Math.abs(changed[i] - time))
                    .min()
                    .orElse(Integer.MAX_VALUE);
        }

        /** The moments around the first run of the first changed line, and of the last one if that is not next to it. */
        List<Conflicts.Point> windows() {
            Set<Integer> lines = new HashSet<>();
            List<Trace.Point> marked = landmarks.stream()
                    .filter(point -> point.marked() && lines.add(point.mark()))
                    .toList();
            Set<Integer> times = new HashSet<>();
            return IntStream.range(0, marked.size())
                    .filter(i -> i == 0
                            || i == marked.size() - 1
                                    && marked.get(i).delay() - marked.get(0).delay() > ADJACENT)
                    .mapToObj(marked::get)
                    .flatMap(point -> conflicts.pointsAround(point.delay() - 1, 2L * point.mark()).stream())
                    .filter(point -> times.add(point.time()))
                    .toList();
        }

        /** The same moment in another run of the call on the same kernel, by the nearest landmark that both have. */
        int timeIn(List<Trace.Point> other, int time) {
            Map<List<Integer>, Integer> theirs = byTurn(other);
            int shift = 0;
            int nearest = Integer.MAX_VALUE;
            for (Map.Entry<List<Integer>, Integer> ours : byTurn(landmarks).entrySet()) {
                Integer same = theirs.get(ours.getKey());
                if (same != null && Math.abs(ours.getValue() - time) < nearest) {
                    nearest = Math.abs(ours.getValue() - time);
                    shift = same - ours.getValue();
                }
            }
            return time + shift;
        }

        private static Map<List<Integer>, Integer> byTurn(List<Trace.Point> points) {
            Map<Integer, Integer> turns = new HashMap<>();
            Map<List<Integer>, Integer> times = new LinkedHashMap<>();
            points.forEach(point ->
                    times.put(List.of(point.context(), Novelty.count(turns, point.context())), point.delay()));
            return times;
        }
    }

    private Recorder(Vm.Image image, Vm.Image plain, BitSet marks, BitSet functions) {
        this.runner = new Runner(image);
        this.plain = plain;
        this.marks = marks;
        this.functions = functions;
    }

    /** Null if the kernel's footprints cannot be recorded. {@code functions} are those that have the marks. */
    static @Nullable Recorder of(Subject.Image kernel, BitSet marks, BitSet functions) {
        Vm.Image image = kernel.vms().recording();
        return image == null ? null : new Recorder(image, kernel.vms(), marks, functions);
    }

    /** Of a call after a path that has a race. One that does not return has no conflicts. */
    Profile profile(Program path, Call call) {
        KernelCode.Instructions kinds = calibrated(path.setup());
        List<Call> calls = new ArrayList<>(path.calls());
        calls.add(call);
        if (!runner.pauseAfter(null, path).paused()) {
            return new Profile(new Conflicts(Footprint.NONE, kinds), List.of(), new int[0], 0);
        }
        Trace trace = runner.vm().runTo(new Program(path.setup(), calls), calls.size(), true);
        instructions += Subject.REQUEST_COST + SLOWDOWN * trace.instructionsSincePause();
        Footprint footprint = trace.end() == Trace.End.PAUSED ? trace.footprint(calls.size()) : Footprint.NONE;
        List<Trace.Point> landmarks = trace.points(calls.size());
        IntStream changed = landmarks.stream().anyMatch(Trace.Point::marked)
                ? landmarks.stream().filter(Trace.Point::marked).mapToInt(Trace.Point::delay)
                : footprint.touches().stream()
                        .filter(touch -> functions.get(touch.instruction()) && touch.time() != Footprint.NO_TIME)
                        .mapToInt(Footprint.Touch::time);
        return new Profile(
                new Conflicts(footprint, kinds), landmarks, changed.sorted().toArray(), trace.instructionsSincePause());
    }

    private KernelCode.Instructions calibrated(Call setup) {
        KernelCode.Instructions known = code;
        if (known == null) {
            Program timed = new Program(TIMED.setup().with(Arg.SWAP, setup.get(Arg.SWAP)), TIMED.calls());
            Trace trace = runner.run(List.of(), timed, true).trace();
            latency = latency(IntStream.iterate(1, call -> call < timed.calls().size(), call -> call + 2)
                    .map(trace::interrupt));
            try (Runner names = new Runner(plain)) {
                known = KernelCode.Instructions.of(kind -> {
                    BitSet instructions = names.instructionsOf(kind.names());
                    instructions.andNot(marks);
                    return instructions;
                });
            }
            code = known;
        }
        return known;
    }

    /**
     * From the times of the first interrupt in the races of {@link #TIMED}. It takes the median: a tick or a kernel
     * thread can delay one by more than most calls take, and then every schedule would miss its point.
     */
    static int latency(IntStream interrupts) {
        int[] times =
                interrupts.filter(time -> time != Trace.NO_INTERRUPT).sorted().toArray();
        return times.length == 0
                ? 0
                : times[times.length / 2] - TIMED.calls().get(0).get(Arg.DELAY);
    }

    /** By how many instructions this kernel's timer interrupt comes after the delay of a race. */
    int latency() {
        return latency;
    }

    /** In average calls. */
    long work() {
        return instructions / Subject.CALL_COST;
    }

    @Override
    public void close() {
        runner.close();
    }
}
