package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.checker.kernel.explore.Expansion.Failed;
import dev.pagetwin.checker.kernel.explore.Expansion.Step;
import dev.pagetwin.checker.kernel.explore.Job.Checks;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.checker.text.Phrases;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The states and transitions that a search has made on the kernel under test, and their failures. Not thread-safe. */
final class Graph {
    private final Kernels kernels;
    private final Engine engine;
    private final Explorer.Triage triage;
    private final Explorer.Monitor monitor;
    private final WholePrograms whole;

    private final List<Root> roots = new ArrayList<>();
    private final Map<String, String> skippedRoots = new LinkedHashMap<>();
    private final Map<String, State> states = new LinkedHashMap<>();

    /** One that is made again with more checks keeps its place. */
    private final Map<Transition.Key, Transition> transitions = new LinkedHashMap<>();

    private final Set<Program> failedPrivately = new HashSet<>();

    private final Map<String, Finding> ofBase = new LinkedHashMap<>();
    private final Map<Change, State> inRaces = new LinkedHashMap<>();
    private final BitSet coverage = new BitSet();
    private final Set<Trace.Branch> branches = new HashSet<>();
    private long work;
    private boolean ended;

    Graph(Kernels kernels, Engine engine, Explorer.Triage triage, Explorer.Monitor monitor) {
        this.kernels = kernels;
        this.engine = engine;
        this.triage = triage;
        this.monitor = monitor;
        this.whole = new WholePrograms(kernels, triage, monitor);
    }

    /** Makes the last call of each root that the kernel can run, so that a root is judged like any other state. */
    void start(List<Root> wanted, Checks checks) {
        for (Root root : wanted) {
            Feature missing = kernels.features().lacks(root.program());
            if (missing != null) {
                skippedRoots.put(root.name(), "needs " + missing.text());
            } else if (!kernels.features().fitsDisk(root.setup())) {
                skippedRoots.put(root.name(), "its file is too large for the guest's disk");
            } else {
                roots.add(root);
            }
        }
        monitor.stage(0.01);
        progress("roots", 0, 0);
        run(roots.stream().map(root -> root.job(checks)).toList(), (job, expansion) -> true);
    }

    /** Runs jobs until a new failure or a stop, while {@code goOn} says so. It sees each after its result was added. */
    void run(List<Job> jobs, BiPredicate<Job, Expansion> goOn) {
        try (Engine.Results results = engine.run(jobs)) {
            for (int i = 0; i < jobs.size() && !ended(); i++) {
                Expansion expansion = results.next();
                add(jobs.get(i).from(), expansion);
                if (!goOn.test(jobs.get(i), expansion)) {
                    return;
                }
            }
        }
    }

    void progress(String stage, long done, long all) {
        monitor.progress(
                stage + ", " + Phrases.count(states.size(), "state") + ", "
                        + Phrases.count(transitions.size(), "transition"),
                done,
                all);
    }

    private void add(State from, Expansion expansion) {
        coverage.or(expansion.coverage());
        branches.addAll(expansion.branches());
        work += expansion.work();
        whole.statistics().add(expansion.statistics());
        for (Step step : expansion.steps()) {
            Transition transition = step.from(from);
            put(transition);
            State reached = step.after(from);
            if (reached != null) {
                states.putIfAbsent(reached.key(), reached);
            }
        }
        for (int i = 0; i < expansion.failures().size() && !ended(); i++) {
            judge(expansion.failures().get(i));
        }
    }

    /** Adds what has run outside of jobs. */
    void add(Subject subject) {
        coverage.or(subject.coverage());
        branches.addAll(subject.branches());
        whole.statistics().add(subject.statistics());
    }

    /** Returns whether one of these is new. */
    boolean addBranches(List<Trace.Branch> outcomes) {
        return branches.addAll(outcomes);
    }

    private void put(Transition transition) {
        transitions.put(transition.key(), transition);
        if (transition.result() == Transition.Result.FAILED_PRIVATELY) {
            failedPrivately.add(transition.program());
        }
    }

    boolean made(State from, Call call) {
        return transitions.containsKey(new Transition.Key(from, call));
    }

    int size() {
        return transitions.size();
    }

    /** A bug of a released kernel fails thousands of transitions, and the judge needs to see only the first. */
    void judge(Failed failure) {
        Finding theirs = failure.theirs();
        if (failure.ours().isEmpty()) {
            Stream.ofNullable(theirs).forEach(this::failsOnBase);
            return;
        }
        Finding ours = new Finding(failure.program(), failure.ours().get(0));
        boolean sameOnBase = theirs != null
                && theirs.failure().sameAs(ours.failure())
                && theirs.failure().call() == ours.failure().call()
                && (theirs.failure().crashed() || !ours.failure().crashed());
        if ((!kernels.compared() || sameOnBase)
                && triage.bugs().all().stream()
                        .anyMatch(bug -> bug.known() && bug.signature().covers(ours.signature()))) {
            return;
        }
        triage.bugs().add(List.of(), failure.program(), failure.ours());
    }

    /** Without a base, the map is of the kernel under test. */
    void failsInMap(Failed failure) {
        if (kernels.compared()) {
            failsOnBase(new Finding(failure.program(), failure.ours().get(0)));
        } else if (!ended()) {
            judge(failure);
        }
    }

    /** Whether a program starts with that of a transition that has failed privately. */
    boolean isPrivate(Program program) {
        return !failedPrivately.isEmpty()
                && IntStream.rangeClosed(1, program.calls().size())
                        .mapToObj(end ->
                                new Program(program.setup(), program.calls().subList(0, end)))
                        .anyMatch(failedPrivately::contains);
    }

    /** Also the transitions that go on from it, which were made before that was known. */
    private void hidePrivate() {
        whole.failedPrivately().forEach(one -> put(one.privately()));
        inRaces.values().removeIf(from -> isPrivate(from.path()));
        for (Transition one : transitions()) {
            if (isPrivate(one.program())) {
                put(one.privately());
            }
        }
    }

    void count(String name, long count) {
        whole.statistics().add(name, count);
    }

    private void failsOnBase(Finding finding) {
        ofBase.putIfAbsent(finding.failure().title(), finding);
    }

    /** Returns the work done. Like the budget it is in average calls. */
    long checkLeaks(long budget) {
        return whole.checkLeaks(promising().stream().filter(Transition::passed).toList(), budget);
    }

    /** See {@link WholePrograms#checkAlone}. */
    int checkAlone(List<Program> programs, long budget) {
        return whole.checkAlone(programs, budget, Exploration.WHOLE_RACES);
    }

    void end() {
        ended = true;
    }

    /** Also after a new failure or a stop. */
    boolean ended() {
        return ended || whole.enough();
    }

    List<Root> roots() {
        return roots;
    }

    /** In the order of their discovery. */
    List<State> states() {
        return List.copyOf(states.values());
    }

    /** Shortest first. */
    List<Transition> transitions() {
        return transitions.values().stream()
                .sorted(Comparator.comparingInt(one -> one.from().depth()))
                .toList();
    }

    Alphabet alphabet(State state) {
        return new Alphabet(kernels.features(), state.root(), state.path());
    }

    /** A copy of the instructions that have run. */
    BitSet coverage() {
        return (BitSet) coverage.clone();
    }

    /**
     * The transitions that are worth races and injected failures: those that ran the patch. Code that handles a race or
     * an error does not run without one. So while some has not run, it is enough that a call enters a changed function.
     */
    List<Transition> promising() {
        BitSet unrun = (BitSet) kernels.marks().clone();
        unrun.andNot(coverage);
        return transitions().stream()
                .filter(one -> one.result() == Transition.Result.MISSED_PATCH
                        ? !unrun.isEmpty() && one.way().context() != 0
                        : one.passed() && (one.ranPatch() || !kernels.marked() && !one.open()))
                .toList();
    }

    /** Adds a behaviour change that only a race shows. */
    void add(Change change, State from) {
        inRaces.put(change, from);
    }

    /** The guests' work so far, in average calls. */
    long work() {
        return work;
    }

    Exploration.Branches branches() {
        int ran = (int)
                branches.stream().map(Trace.Branch::instruction).distinct().count();
        return new Exploration.Branches(ran, branches.size() - ran);
    }

    /** Checks for leaks and error paths within the budgets of {@link WholePrograms#finish}, and confirms the differences from the base. */
    Exploration finish(List<Exploration.Level> levels, long budget, long screening) {
        monitor.stage(0.8);
        long spent = ended() ? 0 : whole.finish(promising(), budget, screening);
        add(whole.screener());
        hidePrivate();
        List<Transition> made = transitions();
        coverage.or(triage.runner().coverage());
        monitor.stage(0.2);
        monitor.progress("confirming differences", 0, 0);
        triage.runner().close();
        try (Expander expander = new Expander(kernels)) {
            Change.All changes = Change.group(made, one -> monitor.requested() ? List.of() : expander.lasting(one));
            return new Exploration(
                    roots,
                    skippedRoots,
                    states.size(),
                    ended() ? List.of() : levels,
                    made,
                    branches(),
                    new Change.All(
                            Change.withRaces(changes.changes(), new ArrayList<>(inRaces.keySet())),
                            monitor.requested() ? 0 : changes.timed()),
                    CostChange.of(made, one -> !monitor.requested() && expander.costLasts(one)),
                    List.copyOf(ofBase.values()),
                    whole.statistics(),
                    coverage,
                    Math.max(0, budget - spent));
        }
    }
}
