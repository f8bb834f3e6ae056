package dev.pagetwin.checker.linux.triage.debug;

import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Hooks;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.KernelFunction;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Records which functions the kernel enters, what it logs, and where a race is preempted, without checking for
 * failures. The methods run their programs in order on a fresh kernel, and record only the last. They and the
 * constructor may throw {@link GuestException} and {@link Runner.Crash}.
 */
public final class Recorder {
    /**
     * The functions at which the plugin reads log messages. printk calls them from another file, so they are never
     * inlined.
     */
    private static final Map<String, Hooks.Kind> PRINTK = Map.ofEntries(
            Map.entry("prb_reserve", Hooks.Kind.RESERVE),
            Map.entry("prb_reserve_in_last", Hooks.Kind.RESERVE),
            Map.entry("prb_commit", Hooks.Kind.COMMIT),
            Map.entry("prb_final_commit", Hooks.Kind.COMMIT));

    /** The functions at which the plugin takes the stack of an interrupted call, for {@link #preemption}. */
    private static final Map<String, Hooks.Kind> INTERRUPT_HANDLERS =
            Map.of("el1h_64_irq_handler", Hooks.Kind.INTERRUPT, "el0t_64_irq_handler", Hooks.Kind.INTERRUPT);

    private final Runner runner;

    private final NavigableMap<Integer, String> functionByStart = new TreeMap<>();

    public Recorder(Runner runner) {
        this.runner = runner;
        for (KernelFunction function : runner.functions()) {
            functionByStart.put(function.start(), function.name());
        }
    }

    /** If not, recordings have no log. */
    public boolean readsLog() {
        return functionByStart.values().containsAll(PRINTK.keySet());
    }

    Map<Integer, Hooks.Kind> hookPoints(Map<String, Hooks.Kind> byName) {
        Map<Integer, Hooks.Kind> points = new HashMap<>();
        functionByStart.forEach((start, name) -> {
            Hooks.Kind kind = byName.get(name);
            if (kind != null) {
                points.put(start, kind);
            }
        });
        return points;
    }

    /** Each function is given as its first instruction. The program's setup is left out. */
    public Set<Integer> functionsRunBy(List<Program> programs) {
        Program last = last(programs);
        BitSet executed = new BitSet();
        if (runEarlierPrograms(runner, programs)) {
            // Pause after the setup. Then run() continues from there, and its coverage has only the calls.
            Trace setup = runner.vm().runTo(last, /* calls= */ 0, /* profile= */ false);
            if (setup.end() == Trace.End.PAUSED) {
                runner.vm().run(last, /* profile= */ false).addCoverageSincePauseTo(executed);
            }
        }
        return functionByStart.keySet().stream().filter(executed::get).collect(Collectors.toSet());
    }

    /** Runs all programs but the last, and returns whether the kernel can go on. */
    static boolean runEarlierPrograms(Runner runner, List<Program> programs) {
        runner.reset(programs.getFirst().setup());
        for (Program earlier : programs.subList(0, programs.size() - 1)) {
            if (runner.runNext(earlier, /* profile= */ false).hasCrashed()) {
                return false;
            }
        }
        return true;
    }

    /**
     * {@code call} is the race's first, counted from 1. Null if it was not seen in the kernel when the racing call
     * began.
     */
    public @Nullable Preemption preemption(List<Program> programs, int call) {
        Map<Integer, Hooks.Kind> handlers = hookPoints(INTERRUPT_HANDLERS);
        if (handlers.isEmpty() || !runEarlierPrograms(runner, programs)) {
            return null;
        }
        List<Hooks.InterruptedStack> stacks = runner.vm()
                .run(last(programs), new Hooks(handlers, call, /* onWaitForGdb= */ () -> {}))
                .interruptedStacks();
        return stacks.isEmpty() ? null : Preemption.of(stacks.get(0), functionByStart);
    }

    public Recording record(List<Program> programs) {
        Program last = last(programs);
        if (!runEarlierPrograms(runner, programs)) {
            return new Recording(last, List.of());
        }
        Trace trace = runner.vm().run(last, new Hooks(hookPoints(readsLog() ? PRINTK : Map.of())));
        return new Recording(last, trace.kernelLog());
    }

    private static Program last(List<Program> programs) {
        return programs.getLast();
    }
}
