package dev.pagetwin.checker.model.coverage;

import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.BlockChange;
import dev.pagetwin.spec.monitor.HardwareRules;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Bulk;
import java.io.Serializable;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Counts what a search has exercised: each operation's results, and how often each property's precondition held. A
 * property whose precondition never held was not tested.
 */
public final class Coverage implements RunObserver, Serializable {
    private static final long serialVersionUID = 1L;

    private final TreeMap<String, Counts> operations = new TreeMap<>();
    private final TreeMap<String, Long> preconditions = new TreeMap<>();
    private final EnumMap<BlockChange, Long> contpteBlockChanges = new EnumMap<>(BlockChange.class);

    private final RaceCoverage races = new RaceCoverage();

    private final TreeSet<String> operationsUnlikeReference = new TreeSet<>();

    /** Violated monitors that fail no step, but ask for a human's review. */
    private final TreeSet<String> monitorsForReview = new TreeSet<>();

    /** Whether each of the design's own conditions has ever held. */
    private final TreeMap<String, Boolean> conditions = new TreeMap<>();

    private long steps;

    public static final class Counts implements Serializable {
        private static final long serialVersionUID = 1L;

        private long completed;

        private long failed;
        private final TreeMap<Rejection, Long> rejected = new TreeMap<>();

        public long completed() {
            return completed;
        }

        public long failed() {
            return failed;
        }

        public Map<Rejection, Long> rejected() {
            return rejected;
        }

        public long rejections() {
            return rejected.values().stream().mapToLong(n -> n).sum();
        }
    }

    public Coverage() {
        for (OpKind kind : Ops.KINDS) {
            operations.put(kind.name(), new Counts());
        }
        for (Invariant invariant : Invariants.ALL) {
            preconditions.put(invariant.name(), 0L);
        }
        for (Monitor monitor : Monitors.ALL) {
            preconditions.put(monitor.name(), 0L);
        }
    }

    @Override
    public void onStep(Machine before, Op op, Result result) {
        steps++;
        Counts counts = counts(Ops.kindOf(op).name());
        // Finding the work in progress scans the state, which is too slow on a large machine.
        boolean countsRaces =
                !(result instanceof Result.Rejected) && !(op instanceof Bulk) && !ModelSize.isLarge(before.bounds());
        if (countsRaces) {
            races.count(before, Ops.kindOf(op));
        }
        switch (result) {
            case Result.Rejected(var reason) ->
                counts.rejected.put(reason, counts.rejected.getOrDefault(reason, 0L) + 1);
            case Result.Failed _ -> counts.failed++;
            case Result.Ok _, Result.Value _ -> counts.completed++;
        }
    }

    @Override
    public void onPreconditionHits(String property, long reached) {
        preconditions.put(property, preconditions.getOrDefault(property, 0L) + reached);
    }

    @Override
    public void onContpteBlockChanges(BlockChange change, long times) {
        contpteBlockChanges.merge(change, times, Long::sum);
    }

    @Override
    public void onDesignChoice(Op op) {
        operationsUnlikeReference.add(Ops.kindOf(op).name());
    }

    @Override
    public void onConditionChecked(String condition, boolean holds) {
        conditions.merge(condition, holds, Boolean::logicalOr);
    }

    @Override
    public void onReviewNeeded(String monitor) {
        monitorsForReview.add(monitor);
    }

    public List<String> reviewNotes() {
        return monitorsForReview.stream().map(HardwareRules::reviewNote).toList();
    }

    public List<String> monitorsForReview() {
        return List.copyOf(monitorsForReview);
    }

    /** The operations in which the design made another legal choice than the reference, sorted. */
    public List<String> operationsUnlikeReference() {
        return List.copyOf(operationsUnlikeReference);
    }

    public List<String> conditionsNeverMet() {
        return conditions.entrySet().stream()
                .filter(entry -> !entry.getValue())
                .map(Map.Entry::getKey)
                .toList();
    }

    public void addOperationCounts(String operation, long completed, long failed, Map<Rejection, Long> rejected) {
        Counts counts = counts(operation);
        counts.completed += completed;
        counts.failed += failed;
        rejected.forEach((reason, n) -> counts.rejected.merge(reason, n, Long::sum));
        steps += completed
                + failed
                + rejected.values().stream().mapToLong(n -> n).sum();
    }

    private Counts counts(String operation) {
        return operations.computeIfAbsent(operation, _ -> new Counts());
    }

    public void add(Coverage other) {
        other.operations.forEach(
                (name, added) -> addOperationCounts(name, added.completed, added.failed, added.rejected));
        other.preconditions.forEach(this::onPreconditionHits);
        other.contpteBlockChanges.forEach(this::onContpteBlockChanges);
        races.add(other.races);
        operationsUnlikeReference.addAll(other.operationsUnlikeReference);
        monitorsForReview.addAll(other.monitorsForReview);
        other.conditions.forEach(this::onConditionChecked);
    }

    public RaceCoverage races() {
        return races;
    }

    public Map<BlockChange, Long> contpteBlockChanges() {
        return contpteBlockChanges;
    }

    public long steps() {
        return steps;
    }

    public Map<String, Counts> operations() {
        return operations;
    }

    public Map<String, Long> preconditions() {
        return preconditions;
    }
}
