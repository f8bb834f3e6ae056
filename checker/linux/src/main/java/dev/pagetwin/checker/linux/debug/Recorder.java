package dev.pagetwin.checker.linux.debug;

import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.vm.Hooks;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Runs programs from the initial state with {@link Hooks}, and judges nothing. It may throw what a {@link Runner} throws. */
public final class Recorder {
    /** printk calls these in another file, so they are never inlined. */
    private static final Map<String, Hooks.Kind> PRINTK = Map.of(
            "prb_reserve", Hooks.Kind.RESERVE,
            "prb_reserve_in_last", Hooks.Kind.RESERVE,
            "prb_commit", Hooks.Kind.COMMIT,
            "prb_final_commit", Hooks.Kind.COMMIT);

    private static final Set<String> INTERRUPTS = Set.of("el1h_64_irq_handler", "el0t_64_irq_handler");

    /** Context switches, and page faults on the executor's code. */
    private static final Set<String> HIDDEN = Set.of("__switch_to", "el0_ia");

    private final Runner runner;
    private final NavigableMap<Integer, String> names = new TreeMap<>();

    public Recorder(Runner runner) {
        this.runner = runner;
        runner.functions().forEach(function -> names.put(function.start(), function.name()));
    }

    /** Whether kallsyms has the functions that the log is read at. If not, recordings have none. */
    public boolean readsLog() {
        return names.values().containsAll(PRINTK.keySet());
    }

    Map<Integer, Hooks.Kind> points(Map<String, Hooks.Kind> byName) {
        Map<Integer, Hooks.Kind> points = new HashMap<>();
        names.forEach((start, name) -> points.put(start, byName.getOrDefault(name, Hooks.Kind.NONE)));
        points.values().removeIf(Hooks.Kind.NONE::equals);
        return points;
    }

    /** The first instructions of the functions that run in the last of these programs, after its setup. */
    public Set<Integer> functions(List<Program> programs) {
        Program last = programs.get(programs.size() - 1);
        BitSet ran = new BitSet();
        if (prepare(runner, programs) && runner.vm().runTo(last, 0, false).end() == Trace.End.PAUSED) {
            runner.vm().run(last, false).addCoverageTo(ran);
        }
        return names.keySet().stream().filter(ran::get).collect(Collectors.toSet());
    }

    /** Runs all programs but the last, and returns whether the kernel can go on. */
    static boolean prepare(Runner runner, List<Program> programs) {
        runner.reset(programs.get(0).setup());
        return programs.stream()
                .limit(programs.size() - 1)
                .noneMatch(one -> runner.next(one, false).crashed());
    }

    /** Records the last of these programs. {@code traced} are some of its {@link #functions}. */
    public Recording record(List<Program> programs, Set<Integer> traced) {
        return record(programs, traced, Set.of());
    }

    /** The same, without the {@code hidden} functions and all that they call. */
    public Recording record(List<Program> programs, Set<Integer> traced, Set<Integer> hidden) {
        Program last = programs.get(programs.size() - 1);
        if (!prepare(runner, programs)) {
            return new Recording(last, List.of(), Map.of());
        }
        Map<Integer, Hooks.Kind> points = points(readsLog() ? PRINTK : Map.of());
        traced.forEach(start -> points.putIfAbsent(start, Hooks.Kind.ENTRY));
        Trace trace = runner.vm().run(last, new Hooks(points));
        Map<Integer, List<List<String>>> stacks = new HashMap<>();
        for (Hooks.Entry entry : trace.entries()) {
            List<String> stack = stack(
                    entry, traced, hidden, last.calls().get(entry.call() - 1).type());
            stacks.computeIfAbsent(entry.call(), any -> new ArrayList<>()).add(stack);
        }
        return new Recording(last, trace.log(), stacks);
    }

    /** Empty if the entry says nothing about the call. */
    private List<String> stack(Hooks.Entry entry, Set<Integer> traced, Set<Integer> hidden, CallType call) {
        List<String> stack = new ArrayList<>();
        boolean interrupt = false;
        for (int i = 0; i < entry.stack().length && !interrupt; i++) {
            // After a call that never returns, the return address may lie in the next function.
            Map.Entry<Integer, String> function = names.floorEntry(entry.stack()[i] - Math.min(i, 1));
            String name = function == null ? "" : function.getValue();
            // A system call's faults from user mode are on the executor's own pages.
            if (HIDDEN.contains(name) || name.equals("el0_da") && !call.access() && call != CallType.MEMORY_HOG) {
                return List.of();
            }
            if (function != null && hidden.contains(function.getKey())) {
                return List.of();
            }
            interrupt = INTERRUPTS.contains(name);
            if (function != null && traced.contains(function.getKey())) {
                stack.add(0, name);
            }
        }
        if (interrupt || !entry.own()) {
            stack.add(0, CallTree.ELSEWHERE);
        }
        return stack;
    }
}
