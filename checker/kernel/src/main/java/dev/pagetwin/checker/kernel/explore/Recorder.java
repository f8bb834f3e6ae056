package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.vm.Footprint;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.checker.kernel.vm.Vm;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Records the footprints of calls, in a VM that boots when it is first used. Not thread-safe. */
final class Recorder implements AutoCloseable {
    /** Recording makes an instruction about so many times as dear. */
    private static final int SLOWDOWN = 3;

    /** Its first call takes longer than the delay. */
    private static final Program TIMED =
            Program.parse("setup pages=64; mmap len=64 populate=yes race=1 delay=3000; sleep");

    private final Runner runner;
    private final BitSet marks;
    private KernelCode.@Nullable Instructions code;
    private int latency;
    private long instructions;

    /** @param marked the times at which the call ran changed lines */
    record Profile(Conflicts conflicts, List<Integer> marked, long instructions) {
        /** In instructions. */
        int distance(int time) {
            return marked.stream().mapToInt(mark -> Math.abs(mark - time)).min().orElse(Integer.MAX_VALUE);
        }
    }

    private Recorder(Vm.Image image, BitSet marks) {
        this.runner = new Runner(image);
        this.marks = marks;
    }

    /** Null if the kernel's footprints cannot be recorded. */
    static @Nullable Recorder of(Kernels kernels) {
        Vm.Image image = kernels.tested().vms().recording();
        return image == null ? null : new Recorder(image, kernels.marks());
    }

    /** Of a call after a path that has a race. One that does not return has no conflicts. */
    Profile profile(Program path, Call call) {
        KernelCode.Instructions kinds = calibrated(path.setup());
        List<Call> calls = new ArrayList<>(path.calls());
        calls.add(call);
        if (!runner.pauseAfter(null, path).paused()) {
            return new Profile(new Conflicts(Footprint.NONE, kinds), List.of(), 0);
        }
        Trace trace = runner.vm().runTo(new Program(path.setup(), calls), calls.size(), true);
        instructions += Subject.REQUEST_COST + SLOWDOWN * trace.instructionsSincePause();
        return new Profile(
                new Conflicts(trace.end() == Trace.End.PAUSED ? trace.footprint(calls.size()) : Footprint.NONE, kinds),
                trace.points(calls.size()).stream()
                        .filter(Trace.Point::marked)
                        .map(Trace.Point::delay)
                        .toList(),
                trace.instructionsSincePause());
    }

    private KernelCode.Instructions calibrated(Call setup) {
        KernelCode.Instructions known = code;
        if (known == null) {
            Program timed = new Program(TIMED.setup().with(Arg.SWAP, setup.get(Arg.SWAP)), TIMED.calls());
            int interrupt =
                    runner.run(List.of(), timed, true).trace().footprint(1).interrupt();
            latency = interrupt == Footprint.NO_TIME
                    ? 0
                    : interrupt - TIMED.calls().get(0).get(Arg.DELAY);
            known = KernelCode.Instructions.of(kind -> {
                BitSet instructions = runner.instructionsOf(kind.names());
                instructions.andNot(marks);
                return instructions;
            });
            code = known;
        }
        return known;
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
