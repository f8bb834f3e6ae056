package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.observe.Usage;
import dev.pagetwin.checker.linux.vm.GuestException;
import dev.pagetwin.checker.linux.vm.MmuTrace;
import dev.pagetwin.checker.linux.vm.Protocol;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.spec.monitor.Breach;
import dev.pagetwin.spec.monitor.Exemption;
import dev.pagetwin.spec.monitor.MmuChecks;
import dev.pagetwin.spec.monitor.MmuEvent;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Makes one {@link Execution}. It judges the run slice by slice, so its memory does not grow with the run. */
public final class ProgramMonitor {
    private static final int MAX_OUTPUT = 4 << 20;

    /** Between two start times, in microseconds. It is no multiple of a tick. */
    private static final int START_DISTANCE = 412_300;

    private final Runner runner;
    private final long budget;
    private final LongPredicate goesOn;
    private final MmuChecks.Feed rules;

    /** The events whose stacks are kept. */
    private final List<MmuEvent> wanted;

    private final Map<MmuEvent, MmuTrace.Origin> origins = new IdentityHashMap<>();
    private final StringBuilder output = new StringBuilder();
    private final StringBuilder log = new StringBuilder();
    private final List<Failure> failures = new ArrayList<>();
    private @Nullable Breach breach;
    private String console = "";
    private String unfinished = "";
    private long instructions;
    private long events;
    private long states;

    private ProgramMonitor(Runner runner, long budget, LongPredicate goesOn, List<MmuEvent> wanted) {
        this.runner = runner;
        this.budget = budget;
        this.goesOn = goesOn;
        this.wanted = wanted;
        rules = new MmuChecks.Feed(runner.vm().bootTrace().mmu().bbmLevel(), EnumSet.allOf(Exemption.class));
    }

    /**
     * Runs the program of a guest from the initial state, and adds to the runner's coverage.
     *
     * @param start selects the start time, from 0
     * @param leaks whether to repeat it for as long as a leak counter grows
     * @param budget the instructions that each repetition may take
     * @param goesOn gets the instructions so far, and returns false to interrupt
     * @throws GuestException if QEMU fails, or the run is interrupted
     */
    public static Execution run(Runner runner, int start, boolean leaks, long budget, LongPredicate goesOn) {
        ProgramMonitor first = new ProgramMonitor(runner, budget, goesOn, List.of());
        Execution execution = first.run(start, leaks);
        Breach breach = first.breach;
        if (breach == null) {
            return execution;
        }
        // Runs repeat exactly, so a second one can collect the stacks of the events that turned out to matter.
        List<MmuEvent> wanted = new ArrayList<>(List.of(breach.store()));
        Optional.ofNullable(breach.flush()).ifPresent(wanted::add);
        Optional.ofNullable(breach.other()).ifPresent(wanted::add);
        return new ProgramMonitor(runner, budget, goesOn, wanted).run(start, leaks);
    }

    private Execution run(int start, boolean leaks) {
        runner.vm().reset();
        Usage initial = leaks ? Usage.read(runner.vm()) : Usage.NONE;
        runner.vm().reset();
        long status = once(start * START_DISTANCE);
        String text = output.toString();
        String printed = log.toString();
        String checked = String.format(
                Locale.ROOT, "%,d instructions, %,d MMU events, %,d states", instructions, events, states);
        checked += leaks && passes() ? "; " + findLeaks(initial) : "";
        return new Execution(text, printed, status, failures, unfinished, checked);
    }

    private boolean passes() {
        return failures.isEmpty() && breach == null && unfinished.isEmpty();
    }

    /** Returns the wait status, or a negative number. */
    private long once(int delay) {
        long limit = instructions + budget;
        output.setLength(0);
        Trace.Completion end = judge(runner.vm().execute(delay), false);
        while (end == null && passes()) {
            if (instructions > limit) {
                unfinished = String.format(Locale.ROOT, "%,d instructions", budget);
            } else if (output.length() > MAX_OUTPUT) {
                unfinished = (MAX_OUTPUT >> 20) + " MB of output";
            } else {
                end = judge(runner.vm().proceed(), false);
            }
        }
        if (end != null && end.seen().result() < 0) {
            unfinished = Protocol.COMMAND_SECONDS + " seconds of guest time";
        }
        if (passes()) {
            judge(runner.vm().settle(), true);
        }
        return end == null ? -1 : end.seen().result();
    }

    /** As for system calls, growth that stops is taken for a cache. */
    private String findLeaks(Usage initial) {
        if (Pattern.compile("HardwareCorrupted: +[1-9]")
                .matcher(runner.vm().read("/proc/meminfo").text())
                .find()) {
            return "no leak check, since it poisons pages";
        }
        Usage usage = Usage.read(runner.vm());
        Map<String, Long> least = usage.growthSince(initial);
        int runs = 1;
        for (; runs <= Runner.LEAK_READINGS && !least.isEmpty(); runs++) {
            once(0);
            Usage before = usage;
            usage = passes() ? Usage.read(runner.vm()) : Usage.NONE;
            Map<String, Long> more = usage.growthSince(before);
            // The second run frees some of what the first has left, which would hide a small leak.
            if (runs > 1 || !passes()) {
                least.keySet().retainAll(more.keySet());
            }
            least.replaceAll((counter, amount) -> Math.min(amount, more.getOrDefault(counter, amount)));
        }
        failures.addAll(runner.leaks(least));
        return "leak check over " + Phrases.count(runs, "run");
    }

    /** Returns the end of the program, if this slice has it. */
    private Trace.@Nullable Completion judge(Trace slice, boolean last) {
        instructions += slice.instructions();
        states += slice.states().size();
        output.append(slice.text());
        slice.addCoverageTo(runner.coverage());
        if (!goesOn.test(instructions)) {
            throw new GuestException("interrupted");
        }
        // The end of a slice may cut a report, so the console is read once it has fallen silent.
        console += slice.console();
        Failure failure = null;
        if (last || slice.console().isEmpty() || slice.end() != Trace.End.DONE || console.length() > MAX_OUTPUT) {
            failure = Crashes.find(slice, console, 0, stack -> runner.symbols().stack(stack));
            if (failure == null && log.length() < MAX_OUTPUT) {
                log.append(console);
            }
            console = "";
        }
        failure = failure == null ? applyRules(slice.mmu()) : failure;
        failure = failure == null ? StateChecks.of(slice.states()).failure() : failure;
        if (failure != null) {
            failures.add(failure.at(0));
        }
        return slice.completion(0);
    }

    private @Nullable Failure applyRules(MmuTrace mmu) {
        events += mmu.events().size();
        for (int i = 0; !wanted.isEmpty() && i < mmu.events().size(); i++) {
            if (wanted.contains(mmu.events().get(i))) {
                origins.put(mmu.events().get(i), mmu.origin(i));
            }
        }
        Breach first = rules.apply(mmu.events()).breaches().stream().findFirst().orElse(null);
        breach = first;
        return first == null || wanted.isEmpty() ? null : BreachReport.of(first, this::origin, runner.symbols());
    }

    private MmuTrace.Origin origin(MmuEvent event) {
        return Optional.ofNullable(origins.get(event))
                .orElseThrow(() -> new GuestException("two runs of the program differ"));
    }
}
