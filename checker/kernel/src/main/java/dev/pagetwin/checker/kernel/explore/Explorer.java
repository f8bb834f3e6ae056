package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.checker.kernel.explore.Expander.Step;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.search.Statistics;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Bugs;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.text.Phrases;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Breadth-first search of a kernel. The early levels make the calls that build states, and the last makes every call in
 * every state. Threads make the transitions, and one takes their results in a fixed order. So the result does not
 * depend on their number.
 */
public final class Explorer {
    private final Kernels kernels;
    private final Triage triage;
    private final Monitor monitor;
    private final int threads;

    private final Set<State.Key> seen = new HashSet<>();
    private final List<State> states = new ArrayList<>();
    private final List<Transition> transitions = new ArrayList<>();
    private final Map<String, Finding> ofBase = new LinkedHashMap<>();
    private final BitSet coverage = new BitSet();
    private volatile boolean failed;

    /** The surroundings of a search. Several threads ask it whether to stop. */
    public interface Monitor extends Stop {
        /** A stage begins that takes about this share of the remaining time. */
        void stage(double share);

        void progress(String doing, long done, long all);
    }

    /** Takes the failures. {@code runner} is the judge's runner of the kernel under test. */
    public record Triage(Runner runner, Bugs bugs) {}

    /** The transitions from one state. */
    private record Expansion(List<Step> steps, BitSet coverage) {}

    public Explorer(Kernels kernels, Triage triage, Monitor monitor, int threads) {
        this.kernels = kernels;
        this.triage = triage;
        this.monitor = monitor;
        this.threads = threads;
    }

    /** Searches until a new failure, a stop, or the end of level {@code depth}, which is at least 1. Call it once. */
    public Exploration explore(List<Root> wanted, int depth) {
        Map<String, String> skipped = new LinkedHashMap<>();
        List<Root> roots = new ArrayList<>();
        for (Root root : wanted) {
            Feature missing = kernels.features().lacks(root.program());
            if (missing == null) {
                roots.add(root);
            } else {
                skipped.put(root.name(), "needs " + missing.text());
            }
        }
        int completed = levels(roots, depth);
        List<State> expanded = transitions.stream()
                .map(Transition::from)
                .distinct()
                .filter(from -> from.depth() >= 0)
                .toList();
        monitor.stage(0.8);
        Statistics statistics =
                ended() ? new Statistics() : new WholePrograms(kernels, triage, monitor).run(transitions);
        coverage.or(triage.runner().coverage());
        monitor.stage(1);
        monitor.progress("confirming differences", 0, 0);
        try (Expander expander = new Expander(kernels)) {
            Change.All changes =
                    Change.group(transitions, one -> monitor.requested() ? List.of() : expander.lasting(one));
            return new Exploration(
                    roots,
                    skipped,
                    seen.size(),
                    expanded,
                    completed,
                    transitions,
                    changes,
                    CostChange.of(transitions),
                    List.copyOf(ofBase.values()),
                    statistics,
                    coverage);
        }
    }

    /** Returns the last level that was completed. */
    private int levels(List<Root> roots, int depth) {
        monitor.stage(0.01);
        expand("roots", roots.stream().map(Explorer::beforeLastCall).toList(), false, from -> {
            List<Call> calls = from.root().program().calls();
            return List.of(calls.get(calls.size() - 1));
        });
        for (int level = 1; level < depth; level++) {
            int last = level - 1;
            monitor.stage(0.1 / (depth - level));
            expand(
                    "depth " + level,
                    states.stream().filter(state -> state.depth() == last).toList(),
                    false,
                    from -> alphabet(from).builders());
            if (ended()) {
                return last;
            }
        }
        monitor.stage(0.9);
        expand("depth " + depth, List.copyOf(states), !kernels.marks().isEmpty(), from -> {
            List<Call> calls = new ArrayList<>(alphabet(from).all());
            if (from.depth() < depth - 1) {
                calls.removeAll(alphabet(from).builders());
            }
            return calls;
        });
        return ended() ? depth - 1 : depth;
    }

    /** So a root is judged and observed like any other state. */
    private static State beforeLastCall(Root root) {
        List<Call> calls = root.program().calls();
        Program path = new Program(root.setup(), calls.subList(0, calls.size() - 1));
        return new State(root, path, -1, List.of(), null, null);
    }

    private Alphabet alphabet(State state) {
        return new Alphabet(kernels.features(), state.root(), state.path());
    }

    private boolean ended() {
        return failed || monitor.requested();
    }

    private void expand(String stage, List<State> frontier, boolean aimed, Function<State, List<Call>> calls) {
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        Deque<CompletableFuture<Expansion>> running = new ArrayDeque<>();
        try {
            Iterator<State> next = frontier.iterator();
            for (int done = 0; done < frontier.size() && !ended(); done++) {
                monitor.progress(
                        stage + ", " + Phrases.count(seen.size(), "state") + ", "
                                + Phrases.count(transitions.size(), "transition"),
                        done,
                        frontier.size());
                while (next.hasNext() && running.size() < 4 * threads) {
                    State from = next.next();
                    running.add(CompletableFuture.supplyAsync(() -> expand(from, calls.apply(from), aimed), pool));
                }
                take(running.remove().join());
            }
        } catch (CompletionException e) {
            failed = true;
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        } finally {
            // The threads must have given their VMs back.
            running.forEach(rest -> rest.exceptionally(any -> new Expansion(List.of(), new BitSet()))
                    .join());
            pool.shutdown();
        }
    }

    private Expansion expand(State from, List<Call> calls, boolean aimed) {
        Alphabet alphabet = alphabet(from);
        List<Step> steps = new ArrayList<>();
        try (Expander expander = new Expander(kernels)) {
            for (Call call : calls) {
                Alphabet.Move move = alphabet.move(call);
                if (move != null && !ended()) {
                    steps.add(expander.make(from, move, aimed));
                }
            }
            return new Expansion(steps, expander.runner().coverage());
        }
    }

    private void take(Expansion expansion) {
        coverage.or(expansion.coverage());
        for (int i = 0; i < expansion.steps().size() && !ended(); i++) {
            Step step = expansion.steps().get(i);
            transitions.add(step.transition());
            State reached = step.reached();
            State.Key key = step.key();
            if (reached != null && key != null && seen.add(key)) {
                states.add(reached);
            }
            Outcome ours = step.failing();
            Finding theirs = finding(step.failingBase());
            if (ours != null) {
                judge(ours, theirs);
            } else if (theirs != null) {
                ofBase.putIfAbsent(theirs.failure().title(), theirs);
            }
        }
    }

    /** A bug of a released kernel fails thousands of transitions, and the judge needs to see only the first. */
    private void judge(Outcome failing, @Nullable Finding theirs) {
        Finding ours = finding(failing);
        boolean sameOnBase = ours != null
                && theirs != null
                && theirs.failure().sameAs(ours.failure())
                && theirs.failure().call() == ours.failure().call();
        if (ours != null
                && (kernels.base() == null || sameOnBase)
                && triage.bugs().all().stream()
                        .anyMatch(bug -> bug.known() && bug.signature().covers(ours.signature()))) {
            return;
        }
        Bug bug = triage.bugs().add(List.of(), failing);
        failed |= bug != null && bug.isNew();
    }

    private static @Nullable Finding finding(@Nullable Outcome outcome) {
        Failure failure = outcome == null ? null : outcome.failure();
        return outcome == null || failure == null ? null : new Finding(outcome.program(), failure);
    }
}
