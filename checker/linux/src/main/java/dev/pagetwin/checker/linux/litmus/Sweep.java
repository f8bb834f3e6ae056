package dev.pagetwin.checker.linux.litmus;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.calls.Feature;
import dev.pagetwin.checker.linux.observe.Answer;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.PreemptionPoints;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.triage.Disturbance;
import dev.pagetwin.checker.linux.triage.ProgramSlice;
import dev.pagetwin.checker.linux.vm.GuestException;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Makes the runs of a litmus test on one kernel, and keeps their outcomes. They do not depend on the {@link Engine}. */
public final class Sweep {
    private static final int SCHEDULES_PER_JOB = 100;
    private static final int JOBS_AHEAD = 16;

    /** The instructions that are tried in each variant by default, if all its accesses are known and if not. */
    private static final int SAMPLE = 25, BLIND_SAMPLE = 500;

    /** In instructions: how far around another kernel's schedule its outcome is looked for. */
    private static final int NEAR = 300;

    /** The surroundings of a sweep. {@link #requested} ends it. */
    public interface Listener extends Stop, Progress {
        /** Takes each result, to judge its failures. */
        void take(JobResult result);
    }

    /** The runs of a case that have one outcome; {@code program} is the first. */
    record Row(Variant variant, Program program, long count) {}

    private record Pending(Litmus.Case of, Job job) {}

    private record Planned(Litmus.Case of, Variant variant, PreemptionPoints points) {
        int sampleSize() {
            return points.complete() ? SAMPLE : BLIND_SAMPLE;
        }

        IntStream sample(boolean exhaustive) {
            return points.second(exhaustive ? Integer.MAX_VALUE : sampleSize());
        }
    }

    /** As a job, so that a journal spares its boots too. */
    record Profiling(Variant variant) implements Job {
        @Override
        public void run(Worker worker) {
            Stream.ofNullable(PreemptionPoints.of(worker.tested().runner(), variant.program(), variant.preempted()))
                    .forEach(worker.result().points()::add);
            worker.tested().runner().coverage().clear();
        }
    }

    private final Runner runner;
    private final Capabilities kernel;
    private final Engine engine;
    private final Listener listener;
    private final boolean checksLeaks;
    private final Deque<Pending> pending = new ArrayDeque<>();
    private final Map<Litmus.Case, Map<Answer, Row>> rows = new LinkedHashMap<>();
    private final Map<Litmus.Case, Long> failed = new LinkedHashMap<>();
    private final Set<Litmus.Case> cutShort = new HashSet<>();
    private final Set<Litmus.Case> timed = new HashSet<>();
    private final Set<String> notes = new LinkedHashSet<>();
    private final Statistics statistics = new Statistics();
    private final BitSet coverage = new BitSet();
    private final BitSet ranByCalls = new BitSet();
    private final List<Program> samples = new ArrayList<>();
    private final List<Planned> races = new ArrayList<>();
    private String finished = "";
    private long planned;

    /** {@code runner} has the engine's kernel, and counts the failures to inject. */
    public Sweep(Runner runner, Capabilities kernel, Engine engine, Listener listener, boolean checksLeaks) {
        this.runner = runner;
        this.kernel = kernel;
        this.engine = engine;
        this.listener = listener;
        this.checksLeaks = checksLeaks;
    }

    /** Preempts at shared accesses first. Then it tries every instruction if {@code exhaustive}, and else a sample. */
    public void run(List<Litmus.Case> cases, boolean exhaustive) {
        List<Pending> plain = new ArrayList<>();
        for (int i = 0; i < cases.size() && !listener.requested(); i++) {
            listener.at("preparing case " + (i + 1) + " of " + cases.size(), 0, 0);
            Litmus.Case one = cases.get(i);
            injections(one).forEach(program -> plan(one, program, plain));
        }
        runner.close();
        planned = plain.size();
        races.forEach(race ->
                planned += race.points.first().count() + race.sample(exhaustive).count());
        plain.forEach(this::submit);
        races.forEach(race -> submit(race.of, race.variant, race.points.first()));
        finished = "no sweep finished";
        if (drain()) {
            finished = races.stream().allMatch(race -> race.points.complete())
                    ? "swept every shared access"
                    : runner.image().recording() == null
                            ? "swept the unlocks; shared accesses need --linux"
                            : "swept only some shared accesses, since a call sleeps or makes too many";
        }
        races.forEach(race -> submit(race.of, race.variant, race.sample(exhaustive)));
        if (drain()) {
            long instructions =
                    races.stream().mapToLong(race -> race.points.end()).sum();
            finished = exhaustive || races.stream().allMatch(race -> race.points.end() <= race.sampleSize())
                    ? "swept every instruction"
                    : finished + "; sampled the " + Phrases.count(instructions, "instruction")
                            + ", which --exhaustive sweeps";
        }
    }

    /** A case with each value of fail-nth, up to the first that injects nothing. */
    private List<Program> injections(Litmus.Case one) {
        if (one.injected() == Litmus.NO_CALL) {
            return List.of(one.program());
        }
        List<Program> programs = new ArrayList<>();
        while (programs.size() < Arg.FAIL_NTH.max()) {
            Program program = one.program().with(one.injected(), call -> call.with(Arg.FAIL_NTH, programs.size() + 1));
            programs.add(program);
            Trace trace = runner.run(Variant.inSequence(ProgramSlice.through(program, one.injected() + 1)))
                    .trace();
            Trace.Completion done = trace.completion(one.injected() + 1);
            if (done == null) {
                notes.add("fail-nth=* ended where the call did not return");
            }
            if (done == null || !done.injected() || listener.requested()) {
                return programs;
            }
        }
        notes.add("left out: fail-nth above " + Arg.FAIL_NTH.max());
        return programs;
    }

    private void plan(Litmus.Case one, Program program, List<Pending> jobs) {
        Consumer<Variant> plain = variant -> jobs.add(new Pending(one, new Schedules(variant, List.of())));
        List<Variant> variants = one.preempted() == Litmus.NO_CALL
                ? List.of(Variant.asWritten(program))
                : variants(program, one.preempted());
        boolean open = variants.stream().anyMatch(variant -> variant.program().uses(Arg.UNCHECKED));
        if (open) {
            notes.add("unchecked: the specification does not judge the results, data and tags of "
                    + (program.uses(Arg.UNCHECKED)
                            ? "this program"
                            : "this race, only those of its calls in sequence"));
        }
        if (program.calls().stream()
                .anyMatch(call -> Variant.repeats(program, call) && !call.type().access())) {
            notes.add("a call that fail-nth has failed is repeated, and has the second result");
        }
        if (program.calls().stream().anyMatch(call -> call.is(Arg.VIEW, "system"))) {
            notes.add("left out: the counters of view=system");
        }
        // Only this run is judged in full, and compared with the base call by call.
        if (program.uses(Arg.RACE) && (open || one.preempted() != Litmus.NO_CALL)) {
            plain.accept(new Variant(Variant.inSequence(program), List.of(), Litmus.NO_CALL));
        }
        for (Variant variant : variants) {
            PreemptionPoints points =
                    variant.preempted() == Litmus.NO_CALL || listener.requested() ? null : points(variant);
            if (points != null) {
                races.add(new Planned(one, variant, points));
                continue;
            }
            plain.accept(variant);
            if (variant.preempted() != Litmus.NO_CALL) {
                cutShort.add(one);
                notes.add("left out: the preemption points of a call that did not return when it ran alone");
            }
        }
    }

    /** No other job is running yet. */
    private @Nullable PreemptionPoints points(Variant variant) {
        runner.close();
        engine.submit(new Profiling(variant));
        return engine.take().points().stream().findFirst().orElse(null);
    }

    private List<Variant> variants(Program program, int first) {
        int racing = program.calls().get(first).get(Arg.RACE);
        boolean two = racing > 0 && kernel.has(Feature.TWO_CPUS);
        if (racing > 0 && !two) {
            notes.add("left out: " + Feature.TWO_CPUS + ": " + kernel.missing().get(Feature.TWO_CPUS));
        }
        List<Variant> variants = new ArrayList<>();
        int least = program.setup().get(Arg.CPUS);
        for (int cpus = least; cpus <= (two ? 2 : least); cpus++) {
            for (int role = 0; role <= racing; role++) {
                Variant variant = Variant.of(program, first, role, cpus, kernel);
                if (variant == null) {
                    notes.add("left out: preempting "
                            + program.calls().get(first + role).type().text()
                            + ", which the executor cannot do in this race");
                } else {
                    variants.add(variant);
                }
            }
        }
        return variants;
    }

    /** Looks harder for the outcomes that only another kernel's sweep has, since a sample may have missed them. */
    public void lookFor(Sweep other) {
        for (Planned race : races) {
            for (Map.Entry<Answer, Row> theirs : other.rows(race.of).entrySet()) {
                if (theirs.getValue().variant.equals(race.variant)
                        && !rows(race.of).containsKey(theirs.getKey())) {
                    int delay = theirs.getValue()
                            .program
                            .calls()
                            .get(race.variant.preempted())
                            .get(Arg.DELAY);
                    planned += 2 * NEAR;
                    submit(
                            race.of,
                            race.variant,
                            IntStream.range(Math.max(0, delay - NEAR), Math.min(Arg.DELAY.max(), delay + NEAR)));
                    drain();
                }
            }
        }
    }

    /** Finds the cases that differ from another kernel's only in facts that a disturbance changes too. */
    public void confirmAgainst(Sweep other) {
        for (Litmus.Case one : List.copyOf(rows.keySet())) {
            if (one.comparable()
                    && whole(one)
                    && other.whole(one)
                    && !answers(one, Set.of()).equals(other.answers(one, Set.of()))) {
                listener.at("confirming differences", 0, 0);
                Set<String> unsteady = unsteady(one);
                unsteady.addAll(other.unsteady(one));
                if (answers(one, unsteady).equals(other.answers(one, unsteady))) {
                    timed.add(one);
                }
            }
        }
    }

    private Set<Map<String, List<String>>> answers(Litmus.Case one, Set<String> without) {
        return rows(one).keySet().stream()
                .map(answer -> answer.without(without))
                .collect(Collectors.toSet());
    }

    /** A disturbance would move a race or an injected failure, so the case runs without them. */
    private Set<String> unsteady(Litmus.Case one) {
        Program plain = Variant.inSequence(one.program().map(call -> call.with(Arg.FAIL_NTH, 0)));
        List<Outcome> outcomes = new ArrayList<>(List.of(runner.run(plain)));
        Disturbance.FEW.forEach(
                by -> outcomes.add(runner.run(List.of(by.earlier(plain.setup())), by.delay(plain), false)));
        outcomes.removeIf(outcome -> outcome.failure() != null || outcome.abandoned() != null);
        List<Map<String, List<String>>> seen = new ArrayList<>();
        for (Outcome outcome : outcomes) {
            int last = outcome.program().calls().size();
            List<Integer> numbers = IntStream.rangeClosed(last - plain.calls().size() + 1, last)
                    .boxed()
                    .toList();
            seen.add(Answer.of(outcome.program(), outcome.trace(), numbers).without(Set.of()));
        }
        Set<String> names = new HashSet<>();
        seen.forEach(facts -> names.addAll(facts.keySet()));
        names.removeIf(name -> seen.stream()
                .allMatch(facts -> Objects.equals(facts.get(name), seen.get(0).get(name))));
        return names;
    }

    /** Whether {@link #confirmAgainst} has found this case. */
    boolean timed(Litmus.Case one) {
        return timed.contains(one);
    }

    private void submit(Litmus.Case one, Variant variant, IntStream delays) {
        for (Iterator<Integer> rest = delays.iterator(); rest.hasNext() && !listener.requested(); ) {
            List<Integer> some = new ArrayList<>();
            while (rest.hasNext() && some.size() < SCHEDULES_PER_JOB) {
                some.add(rest.next());
            }
            submit(new Pending(one, new Schedules(variant, some)));
        }
    }

    private void submit(Pending next) {
        while (pending.size() >= JOBS_AHEAD && !listener.requested()) {
            take();
        }
        start(next);
    }

    private void start(Pending next) {
        if (!listener.requested()) {
            pending.add(next);
            engine.submit(next.job);
        }
    }

    /** Returns whether all jobs have run. */
    private boolean drain() {
        while (!pending.isEmpty() && !listener.requested()) {
            take();
        }
        return !listener.requested();
    }

    private void take() {
        listener.at(Phrases.count(runs(), "run"), runs(), planned);
        Pending done = pending.remove();
        JobResult result = engine.take();
        statistics.add(result.statistics());
        coverage.or(result.coverage());
        listener.take(result);
        result.failures().stream()
                .filter(one -> !one.ours().isEmpty())
                .forEach(one -> failed.merge(done.of, 1L, Long::sum));
        if (!result.errors().isEmpty()) {
            throw new GuestException(result.errors().get(0));
        }
        if (!result.statistics().group(CounterGroup.NO_OUTCOME).isEmpty()) {
            cutShort.add(done.of);
        }
        if (done.job instanceof Schedules job) {
            result.answers().forEach(answered -> add(done.of, job, answered));
        }
    }

    private void add(Litmus.Case one, Schedules job, JobResult.Answered answered) {
        boolean newOutcome = !rows(one).containsKey(answered.answer());
        boolean newCode = answered.code().addTo(ranByCalls);
        if (!job.variant().numbers().isEmpty()) {
            rows(one)
                    .merge(
                            answered.answer(),
                            new Row(job.variant(), answered.program(), answered.count()),
                            (first, next) -> new Row(first.variant, first.program, first.count + next.count));
        }
        if (newCode) {
            samples.add(answered.program());
        }
        if (checksLeaks && (newOutcome || newCode || job.delays().isEmpty())) {
            start(new Pending(one, new LeakCheck(List.of(answered.program()), List.of())));
        }
    }

    Map<Answer, Row> rows(Litmus.Case one) {
        return rows.computeIfAbsent(one, any -> new LinkedHashMap<>());
    }

    /** How many runs of a case have failed a check. */
    long failed(Litmus.Case one) {
        return failed.getOrDefault(one, 0L);
    }

    /** Whether each run of a case was made, and has an outcome. */
    boolean whole(Litmus.Case one) {
        return !cutShort.contains(one) && !listener.requested();
    }

    public long runs() {
        return statistics.get(Counter.LITMUS_RUNS);
    }

    public Statistics statistics() {
        return statistics;
    }

    /** The kernel instructions that ran, also in setups and exits. */
    public BitSet coverage() {
        return coverage;
    }

    /** Those that the calls ran. */
    public BitSet ranByCalls() {
        return ranByCalls;
    }

    /** Programs that run all of those together. */
    public List<Program> samples() {
        return samples;
    }

    /** What ran and what did not, a statement each. */
    public List<String> extent() {
        List<String> lines = new ArrayList<>();
        if (statistics.get(Counter.SCHEDULES) > 0) {
            lines.add(String.format(
                    Locale.ROOT,
                    "%s, %,d on two CPUs; the calls overlapped in %,d",
                    Phrases.count(statistics.get(Counter.SCHEDULES), "schedule"),
                    statistics.get(Counter.ON_TWO_CPUS),
                    statistics.get(Counter.OVERLAPPED)));
        }
        if (!races.isEmpty()) {
            lines.add(finished);
        } else if (statistics.get(Counter.SCHEDULES) > 0 && statistics.get(Counter.OVERLAPPED) == 0) {
            lines.add("to make them overlap, put delay=* next to race=");
        }
        if (rows.keySet().stream().anyMatch(one -> one.program().uses(Arg.FAIL_NTH))) {
            lines.add(Phrases.count(statistics.get(Counter.INJECTED), "injected failure"));
        }
        lines.add(Phrases.count(statistics.get(Counter.CHECKED_FOR_LEAKS), "run") + " checked for leaks");
        lines.addAll(withoutOutcome());
        lines.addAll(notes);
        return lines;
    }

    /** The runs that have no outcome. Their cases are not named, since a failure may be a security bug. */
    public List<String> withoutOutcome() {
        return statistics.group(CounterGroup.NO_OUTCOME).entrySet().stream()
                .map(some -> Phrases.count(some.getValue(), "run") + " " + some.getKey())
                .toList();
    }
}
