// SPDX-License-Identifier: Apache-2.0
package dev.pagetwin.checker.kernel.strategy;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Regression;
import dev.pagetwin.checker.kernel.search.Agenda;
import dev.pagetwin.checker.kernel.search.Budget;
import dev.pagetwin.checker.kernel.search.Corpus;
import dev.pagetwin.checker.kernel.search.Job;
import dev.pagetwin.checker.kernel.search.JobResult;
import dev.pagetwin.checker.kernel.search.LeakCheck;
import dev.pagetwin.checker.kernel.search.Statistics;
import dev.pagetwin.checker.kernel.search.Strategy;
import dev.pagetwin.checker.kernel.search.Subject;
import dev.pagetwin.checker.kernel.search.Worker;
import dev.pagetwin.checker.kernel.state.AddressSpace;
import dev.pagetwin.checker.kernel.state.Dimension;
import dev.pagetwin.checker.kernel.state.StartState;
import dev.pagetwin.checker.kernel.state.State;
import dev.pagetwin.checker.kernel.vm.Code;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs what needs a larger guest, and costs as much as hundreds of calls. With a patch, a path is taken only if the
 * patch changes one of its files, or if one trial of it runs changed code that nothing else has.
 */
public final class SlowPaths implements Strategy {

    private static final Call HIBERNATE = Call.of(CallType.HIBERNATE);

    /** Hibernation saves the tags of page frames, so these dimensions matter, in this order. */
    private static final List<String> DIMENSIONS =
            List.of("folio", "guest", "place", "backing", "contents", "tags", "sharing", "vma");

    private enum Path {
        HIBERNATION(Feature.HIBERNATION, "^kernel/power/|^arch/arm64/.*(hibernate|suspend|sleep|trans_pgd|/mte\\.)"),
        GIGANTIC(Feature.GIGANTIC, "hugetlb");

        final Feature feature;
        final Pattern files;

        Path(Feature feature, String files) {
            this.feature = feature;
            this.files = Pattern.compile(files);
        }
    }

    private final Corpus corpus;
    private final Capabilities kernel;
    private final long start;
    private final Set<Path> reached = EnumSet.noneOf(Path.class);
    private final Deque<Path> untried = new ArrayDeque<>();
    private final Deque<Run> hibernations = new ArrayDeque<>();
    private final Agenda onHugetlb;
    private final long[] steps = new long[Path.values().length];
    private BitSet ranBefore = new BitSet();
    private @Nullable Path running;

    /**
     * @param files those that the patch changes, relative to the tree
     * @param asked whether the user wants all paths, whatever the patch
     */
    public SlowPaths(Corpus corpus, Collection<String> files, boolean asked) {
        this.corpus = corpus;
        this.kernel = corpus.kernels().features();
        this.start = asked ? 0 : Budget.BEFORE_SLOW_PATHS;
        this.onHugetlb = new Agenda(
                corpus, 1, one -> one.program().uses(Arg.HUGETLB) && !one.move().injected());
        for (Path path : Path.values()) {
            if (kernel.has(path.feature)) {
                boolean named = files.stream().anyMatch(path.files.asPredicate());
                (asked || named || files.isEmpty() ? reached : untried).add(path);
            }
        }
        planHibernations();
    }

    /** States that differ from the default in one value take turns with leak checks of each way to end. */
    private void planHibernations() {
        Deque<Call> endings = new ArrayDeque<>(
                List.of(HIBERNATE.with(Arg.FAIL_NTH, 8), HIBERNATE, HIBERNATE.with(Arg.NO_ROOM, true)));
        Set<StartState> starts = new LinkedHashSet<>();
        for (String name : DIMENSIONS) {
            List<Dimension.Value> values =
                    Dimension.ALL.get(StartState.DEFAULT.get(name).dimension()).values();
            // Few will run, so the least usual come first.
            for (int i = values.size() - 1; i > 0; i--) {
                Stream.ofNullable(corpus.valid().vary(StartState.DEFAULT, List.of(values.get(i))))
                        .filter(one -> !one.is("tags=none") || one.is("guest=tagging"))
                        .forEach(starts::add);
            }
        }
        StartState manyPages = StartState.parse("folio=contpte");
        for (StartState one : starts) {
            hibernation(one, HIBERNATE, false);
            Stream.ofNullable(endings.poll())
                    .forEach(
                            call -> hibernation(kernel.has(Feature.MTHP) ? manyPages : StartState.DEFAULT, call, true));
        }
    }

    private void hibernation(StartState in, Call call, boolean leaks) {
        Stream.ofNullable(program(new State(in), setup -> setup.with(Arg.RAM, "large"), List.of(call)))
                .forEach(program -> hibernations.add(new Run(program, leaks)));
    }

    /** Makes a transition on hugetlb again, with pages of contiguous PMDs. */
    private @Nullable Run gigantic() {
        for (Agenda.Turn turn; (turn = onHugetlb.next()) != null; ) {
            State after = turn.transition().after();
            StartState single = corpus.valid().vary(after.start(), List.of(Dimension.value("folio=hugetlb-pmd")));
            Program program = single == null
                    ? null
                    : program(
                            new State(single, after.moves()),
                            setup -> setup.with(Arg.RAM, "gigantic").with(Arg.HUGETLB, Arg.HUGETLB.max()),
                            List.of());
            if (program != null) {
                return new Run(program, false);
            }
        }
        return null;
    }

    private @Nullable Program program(State state, Function<Call, Call> resize, List<Call> more) {
        AddressSpace small = AddressSpace.of(kernel, state);
        AddressSpace large = small == null
                ? null
                : small.replaying(
                        resize.apply(small.program().setup()),
                        small.program(more).calls());
        return large == null ? null : large.program(large.readBack());
    }

    /** One job at a time, so that each path needs only one guest. */
    @Override
    public @Nullable Job next() {
        long spent = corpus.total().statistics().get(Statistics.STEPS);
        if (running != null || spent < start) {
            return null;
        }
        // The search has gone on beyond its usual budget, and a changed function has still not run.
        boolean tries = spent > Budget.FOR_PATCH.steps() && corpus.horizon() == Corpus.Distance.FAR;
        Stream<Path> due = reached.stream().sorted(Comparator.comparingLong(path -> steps[path.ordinal()]));
        for (Path path : Stream.concat(Stream.ofNullable(tries ? untried.poll() : null), due)
                .toList()) {
            Run job = path == Path.HIBERNATION ? hibernations.poll() : gigantic();
            if (job != null) {
                ranBefore = (BitSet) corpus.total().coverage().clone();
                running = path;
                return job;
            }
        }
        return null;
    }

    record Run(Program program, boolean leaks) implements Job {

        @Override
        public void run(Worker worker) {
            for (Outcome ours : leaks ? LeakCheck.test(worker, List.of(program)) : List.of(once(worker))) {
                Subject base = worker.base();
                if (base != null && Regression.possible(ours, 1)) {
                    worker.compare(ours, base.runner().run(program));
                }
                worker.count(Statistics.SLOW_PROGRAMS, ours.abandoned() == null ? 1 : 0);
                boolean hibernated = program.setup().is(Arg.RAM, "large")
                        && ours.judged() == program.calls().size();
                worker.count(Statistics.PROMISE + Feature.HIBERNATION, hibernated ? 1 : 0);
            }
        }

        private Outcome once(Worker worker) {
            Outcome outcome = worker.tested().runner().run(program);
            worker.result().statistics().addChecks(outcome);
            worker.report(List.of(), outcome, null);
            return outcome;
        }
    }

    @Override
    public void learn(Job job, JobResult result) {
        Path path = Optional.ofNullable(running).orElseThrow();
        Code changed = corpus.kernels().patch().changed();
        steps[path.ordinal()] += result.statistics().get(Statistics.STEPS);
        if (Code.of(result.coverage()).within(changed).missingIn(ranBefore) > 0) {
            reached.add(path);
        }
        running = null;
    }

    @Override
    public Map<String, Long> leftOut() {
        return new TreeMap<>(Map.of(
                "hibernations" + reason(Path.HIBERNATION),
                (long) hibernations.size(),
                "transitions with " + Feature.GIGANTIC + reason(Path.GIGANTIC),
                kernel.has(Feature.GIGANTIC) ? onHugetlb.waiting() : 0));
    }

    private String reason(Path path) {
        return reached.contains(path) ? "" : ", since the patch is elsewhere";
    }
}
