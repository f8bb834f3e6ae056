package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result and coverage of an exhaustive search.
 *
 * <p>Most methods read the {@link CoverageCounters} of the search, so that a report can say what a pass has not tested:
 * operations that never ran, races that never occurred, and properties whose preconditions never held. A
 * <em>preset</em> is the named configuration that was searched: the size of the machine and the enabled operations.
 *
 * @param outcome the engine's result
 * @param failing a shortest operation sequence that fails, or null if none was found. Only failures selected by
 *     {@link Question#wanted} count.
 * @param bytes peak memory use of the tables and queue
 * @param nanos elapsed nanoseconds
 */
public record ExplorationResult(
        Question question, SearchResult outcome, @Nullable List<Op> failing, long bytes, long nanos) {
    /** Whether every reachable state was visited. */
    public boolean isExhausted() {
        return outcome.status() == SearchResult.Status.EXHAUSTED && statesAtDepthLimit() == 0;
    }

    /** The kind of comparison with which a replay of {@link #failing} shows the failure. */
    public Compare compare() {
        SearchResult.Violation violation = outcome.violation();
        return violation != null && violation.ofProgress() ? Compare.PROGRESS : question.compare();
    }

    /**
     * The number of states that have tested a progress property. A state with work in progress tests that its calls can
     * finish. A state without work in progress tests that all memory can be freed.
     */
    public long tested(Liveness property) {
        return counter(CoverageCounters.liveness(property));
    }

    /** The number of states for which {@link Descent} could not prove progress, so that it was checked directly. */
    public long progressSearched() {
        return counter(CoverageCounters.PROGRESS_SEARCHED);
    }

    /** The number of states whose progress check gave up at its limit. */
    public long progressUndecided() {
        return counter(CoverageCounters.PROGRESS_UNDECIDED);
    }

    /** Whether the {@link Liveness} properties are proven for every reachable state. */
    public boolean provesProgress() {
        return isExhausted() && unwanted() == 0 && progressUndecided() == 0;
    }

    /** The depth of the deepest state. */
    public int depth() {
        return outcome.levels().size() - 1;
    }

    /** The number of states in which no operation changes anything. */
    public long stuck() {
        return counter(CoverageCounters.STUCK);
    }

    /** The number of states left unexpanded at the depth limit. */
    public long statesAtDepthLimit() {
        return counter(CoverageCounters.CUT);
    }

    /** The number of diverging steps that {@link Question#wanted} filtered out. */
    public long unwanted() {
        return counter(CoverageCounters.UNWANTED);
    }

    /** The number of steps in which the design made a different choice than the reference implementation. */
    public long differing() {
        return counter(CoverageCounters.DIFFERING);
    }

    /** The names of the monitors (rules for hardware events) that were broken, but only ask for a human's review. */
    public List<String> forReview() {
        return IntStream.range(0, Monitors.FOR_REVIEW.size())
                .filter(i -> counter(CoverageCounters.REVIEWS + i) > 0)
                .mapToObj(i -> Monitors.FOR_REVIEW.get(i).name())
                .toList();
    }

    /** The number of states in which all features of a preset such as {@code swap+fork} act on the same page. */
    public long together() {
        return counter(CoverageCounters.TOGETHER);
    }

    /**
     * Whether the search of a preset such as {@code swap+fork} visited every state, and the features acted on the same
     * page in none of them.
     */
    public boolean featuresNeverTogether() {
        return isExhausted() && together() == 0 && !question.preset().features().isEmpty();
    }

    /** The number of states that use the extra room of a widened preset: two pages in swap, or three processes. */
    public long wideStates() {
        return counter(CoverageCounters.WIDE);
    }

    /** The conditions that the design declares with {@code @Sometimes}, and that hold in no state. */
    public List<String> conditionsNeverMet() {
        List<String> names = question.sometimes();
        return names.stream()
                .filter(name -> counter(CoverageCounters.SOMETIMES + names.indexOf(name)) == 0)
                .toList();
    }

    private long counter(int number) {
        return outcome.counters().get(number);
    }

    /** Coverage counts by name: property preconditions, races, and the rejections that were given. */
    public Map<String, Long> coverageCounts() {
        Map<String, Long> counts = new TreeMap<>();
        // The counters of preconditions and races come first, then those of rejections. STUCK is the first of the rest.
        for (int i = 0; i < CoverageCounters.STUCK; i++) {
            // Most pairs of an operation and a reason cannot occur, so rejections with a count of 0 are left out.
            boolean isRejection = i >= CoverageCounters.REJECTIONS;
            if (!isRejection || counter(i) > 0) {
                counts.put(CoverageCounters.NAMES.get(i), counter(i));
            }
        }
        return counts;
    }

    /** The execution count of each operation in the preset. */
    public Map<String, Long> taken() {
        Map<String, Long> taken = new TreeMap<>();
        eachAction((kind, op, count) -> taken.merge(kind.name(), count, Long::sum));
        return taken;
    }

    /** The preset's operations that never ran. */
    public List<String> operationsNeverTaken() {
        return withoutCount(taken());
    }

    /** Argument values never covered, such as {@code fault page=none}, for operations that did run. */
    public List<String> argumentsNeverTaken() {
        Set<String> neverTaken = Set.copyOf(operationsNeverTaken());
        Map<String, Long> taken = new TreeMap<>();
        eachAction((kind, op, count) -> {
            for (OpKind.Arg arg : kind.args()) {
                if (!neverTaken.contains(kind.name())) {
                    taken.merge(Preset.text(kind, arg, op), count, Long::sum);
                }
            }
        });
        return withoutCount(taken);
    }

    /** How often the precondition of each property held. */
    public Map<String, Long> preconditions() {
        return CoverageCounters.ofPreconditions(outcome.counters());
    }

    /** Properties whose precondition never held, so that they passed vacuously. */
    public List<String> preconditionsNeverMet() {
        Map<String, Long> counts = preconditions();
        if (question.design() == null) {
            // Hardware monitors need an implementation; the specification has no hardware.
            counts.keySet().removeAll(CoverageCounters.MONITORED);
        }
        return withoutCount(counts);
    }

    /** Races that never occurred. */
    public List<String> racesNeverReached() {
        return withoutCount(CoverageCounters.ofRaces(outcome.counters()));
    }

    /** The count of each declared rejection, keyed by operation and reason. */
    public Map<String, Long> rejections() {
        Set<String> enabled = taken().keySet();
        Map<String, Long> counts = new LinkedHashMap<>();
        for (int kind = 0; kind < Ops.KINDS.size(); kind++) {
            OpKind opKind = Ops.KINDS.get(kind);
            if (!enabled.contains(opKind.name())) {
                continue;
            }
            for (Rejection reason : opKind.rejections()) {
                counts.put(opKind.name() + " " + reason.text(), counter(CoverageCounters.rejection(kind, reason)));
            }
        }
        return counts;
    }

    /** Declared rejections that never occurred. */
    public List<String> rejectionsNeverGiven() {
        return withoutCount(rejections());
    }

    /** The names with a zero count. */
    public static List<String> withoutCount(Map<String, Long> counts) {
        List<String> neverCounted = new ArrayList<>();
        counts.forEach((name, count) -> {
            if (count == 0) {
                neverCounted.add(name);
            }
        });
        return neverCounted;
    }

    /** Receives an operation, its kind and its execution count. */
    private interface ActionVisitor {
        void visit(OpKind kind, Op op, long count);
    }

    /**
     * Visits each of the preset's operations, with each combination of arguments. The engine numbers them in this
     * order, and calls them actions.
     */
    private void eachAction(ActionVisitor visitor) {
        List<List<Op>> opsByKind = question.preset().alphabet();
        int action = 0;
        for (int kind = 0; kind < opsByKind.size(); kind++) {
            for (Op op : opsByKind.get(kind)) {
                visitor.visit(
                        Ops.KINDS.get(kind), op, outcome.actions().get(action).taken());
                action++;
            }
        }
    }
}
