package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.CallRow;
import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.checker.kernel.observe.Behaviour;
import dev.pagetwin.checker.kernel.observe.Observable;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Compares what races leave behind with the base. The two kernels have different timing, so a value is a behaviour change
 * only if the base does not show it, wherever either call is preempted. Not thread-safe.
 */
final class RaceOutcomes implements AutoCloseable {
    /** A call with more sections is left undecided. */
    private static final int MAX_SECTIONS = 1500;

    /** The first call has ended by then. */
    private static final int NO_PREEMPTION = Arg.DELAY.max();

    private final Graph graph;
    private final BitSet marks;
    private final Subject tested;
    private final Subject base;
    private final @Nullable Recorder recorder;

    /** The outcome of each changed call alone in each state. Most rivals leave it as it is. */
    private final Map<List<Object>, Map<Observable, String>> usual = new HashMap<>();

    private final Set<List<Object>> compared = new HashSet<>();

    /** Each observable is reported once. */
    private final Set<String> changed = new HashSet<>();

    RaceOutcomes(Graph graph, Subject tested, Subject.Image base, BitSet marks) {
        this.marks = marks;
        this.graph = graph;
        this.tested = tested;
        this.base = new Subject(base);
        this.recorder = Recorder.of(base, new BitSet(), new BitSet());
    }

    /** What a call that works against the clock leaves depends on the speed of the kernel. */
    static boolean comparable(Race race) {
        return race.types().stream()
                        .map(CallTable::row)
                        .noneMatch(row ->
                                row.has(CallRow.Flag.NOT_COMPARED) || row.type().takes(Arg.WAIT))
                && Expander.comparable(race.from().path());
    }

    /** Takes the outcome of a race with one preemption, after which the occupancy was observed. It must run the patch. */
    void add(Race race, Call rival, int delay, Outcome outcome) {
        if (!outcome.trace().coverage().intersects(marks)) {
            return;
        }
        Map<Observable, String> ours = occupancy(race, outcome);
        Call own = rival.equals(race.first()) ? race.second() : race.first();
        List<Object> call = List.of(race.from().key(), own);
        if (usual.computeIfAbsent(call, any -> alone(race.from(), own)).equals(ours)
                || !compared.add(List.of(call, rival.type(), ours))) {
            return;
        }
        Map<Observable, String> theirs = run(base, race, delay);
        graph.count(theirs.isEmpty() ? Exploration.UNDECIDED : Exploration.OUTCOMES, 1);
        Map<Observable, String> unseen = new LinkedHashMap<>(ours);
        unseen.entrySet().removeAll(theirs.entrySet());
        unseen.keySet().removeIf(observable -> changed.contains(observable.name()));
        if (!theirs.isEmpty()
                && !unseen.isEmpty()
                && needsRace(race, unseen)
                && roles(race).stream().allMatch(role -> missingOnBase(role, delay, unseen))) {
            report(race, delay, unseen, theirs);
        }
    }

    private Map<Observable, String> alone(State from, Call call) {
        Race race = Race.of(from, call, Call.of(CallType.SLEEP).with(Arg.MM, call.mm()));
        return race == null ? Map.of() : run(tested, race, NO_PREEMPTION);
    }

    /** Drops the values that the two calls leave one after the other, on either kernel. Returns whether any is left. */
    private boolean needsRace(Race race, Map<Observable, String> unseen) {
        for (Race order : roles(race)) {
            unseen.entrySet().removeAll(run(tested, order, NO_PREEMPTION).entrySet());
            unseen.entrySet().removeAll(run(base, order, NO_PREEMPTION).entrySet());
        }
        return !unseen.isEmpty();
    }

    /** A patch that makes the second call sleep lets the first go on. On the base that takes the other order. */
    private static List<Race> roles(Race race) {
        Race swapped = Race.of(race.from(), race.second(), race.first());
        return swapped == null ? List.of(race) : List.of(race, swapped);
    }

    /**
     * Drops the values that the base shows when its first call is preempted in each section. Returns whether any is left
     * although all were tried.
     */
    private boolean missingOnBase(Race race, int delay, Map<Observable, String> unseen) {
        Recorder footprints = recorder;
        List<Integer> sections = footprints == null ? null : sections(footprints, race);
        List<Integer> delays = new ArrayList<>(List.of(0));
        boolean all = sections != null && sections.size() <= MAX_SECTIONS;
        if (footprints != null && sections != null && all) {
            sections.forEach(time -> delays.add(time - footprints.latency()));
        }
        delays.sort(Comparator.comparingInt(other -> Math.abs(other - delay)));
        for (int i = 0; i < delays.size() && all && !unseen.isEmpty(); i++) {
            graph.progress("looking for the outcome of a race on the base", 0, 0);
            Map<Observable, String> theirs = graph.ended() ? Map.of() : run(base, race, delays.get(i));
            all = !theirs.isEmpty();
            unseen.entrySet().removeAll(theirs.entrySet());
        }
        graph.count(Exploration.UNDECIDED, all ? 0 : 1);
        return all && !unseen.isEmpty();
    }

    /** A load or store that does not enter the kernel has none. */
    private static @Nullable List<Integer> sections(Recorder footprints, Race race) {
        Recorder.Profile profile = footprints.profile(Race.path(race.from(), 1), race.first());
        return race.first().type().access()
                        && profile.instructions() > 0
                        && profile.conflicts().isEmpty()
                ? List.of()
                : profile.conflicts().sections();
    }

    private void report(Race race, int delay, Map<Observable, String> unseen, Map<Observable, String> theirs) {
        List<Behaviour.Difference> differences = new ArrayList<>();
        unseen.forEach(
                (one, value) -> differences.add(new Behaviour.Difference(one, value, theirs.getOrDefault(one, "0"))));
        differences.sort(Comparator.comparing(one -> one.observable().category()));
        SortedSet<String> names = new TreeSet<>();
        differences.forEach(one -> names.add(one.observable().name()));
        changed.addAll(names);
        names.remove(differences.get(0).observable().name());
        Program program = race.program(1, delay, 0, List.of());
        State from = race.from();
        Program path = new Program(
                program.setup(), program.calls().subList(0, program.calls().size() - 1));
        Transition example = new Transition(
                new State(from.root(), path, 1, from.pages(), from.key()),
                race.second(),
                race.open(),
                new Transition.Way(1, 0),
                Transition.Result.COMPARED,
                differences,
                null);
        graph.add(new Change(differences.get(0), example, List.of(example), names), from);
    }

    /** Empty if the program does not get to its end. */
    private static Map<Observable, String> run(Subject subject, Race race, int delay) {
        if (!subject.pauseAfter(Race.path(race.from(), 1)).paused()) {
            return Map.of();
        }
        Outcome outcome =
                subject.resume(race.program(1, delay, 0, race.from().root().occupancy(race.after())), true);
        return outcome.paused() ? occupancy(race, outcome) : Map.of();
    }

    private static Map<Observable, String> occupancy(Race race, Outcome outcome) {
        int first = Race.path(race.from(), 1).calls().size() + 1;
        return Behaviour.of(outcome.program(), outcome.trace(), first, Map.of()).occupancy();
    }

    /** In average calls. */
    long work() {
        return base.work() + (recorder == null ? 0 : recorder.work());
    }

    /** Releases the VMs. The next use takes others. */
    @Override
    public void close() {
        base.close();
        if (recorder != null) {
            recorder.close();
        }
    }
}
