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
 * Counts what a search for bugs has exercised. The main counts are:
 *
 * <ul>
 *   <li>For each operation, such as {@code mmap}: how many of its steps completed, failed with an errno, or were
 *       rejected by the specification as impossible.
 *   <li>For each property: how often its precondition held. A property whose precondition never held was not tested. A
 *       property is an invariant or a <em>monitor</em>, which is a rule about the PTE writes, TLB flushes and other
 *       hardware events of a step.
 * </ul>
 *
 * <p>The <em>design</em> is the code under test, which manages memory tags. Where the specification leaves a choice, a
 * design may choose differently from pagetwin's own implementation, the <em>reference</em>.
 */
public final class Coverage implements RunObserver, Serializable {
    private static final long serialVersionUID = 1L;

    /** The counts of each operation, by its name. */
    private final TreeMap<String, Counts> operations = new TreeMap<>();
    /** How often the precondition of each property held, by the property's name. */
    private final TreeMap<String, Long> preconditions = new TreeMap<>();
    /** How often contpte blocks were folded, unfolded or otherwise changed. */
    private final EnumMap<BlockChange, Long> contpteBlockChanges = new EnumMap<>(BlockChange.class);

    private final RaceCoverage races = new RaceCoverage();

    /** The operations in which the design made another legal choice than the reference. */
    private final TreeSet<String> operationsUnlikeReference = new TreeSet<>();

    /** The names of the violated monitors that are only warnings: they fail no step, but ask for a human's review. */
    private final TreeSet<String> monitorsForReview = new TreeSet<>();

    /**
     * The design's author can declare conditions that a search should reach at least once. This map says for each
     * condition whether it has ever held.
     */
    private final TreeMap<String, Boolean> conditions = new TreeMap<>();

    private long steps;

    /** How often an operation completed, failed or was rejected. */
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

        /** Rejections by reason, in the order of the reasons. */
        public Map<Rejection, Long> rejected() {
            return rejected;
        }

        public long rejections() {
            return rejected.values().stream().mapToLong(n -> n).sum();
        }
    }

    /** Empty coverage, with a zero count for every operation and property. */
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
        // RaceCoverage counts the steps that run while other work is in progress. Finding that work scans the
        // state, which is too slow on a large machine. A Bulk step, a whole call on many pages, is left out too.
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

    /** A note for the user about each monitor in {@link #monitorsForReview()}. */
    public List<String> reviewNotes() {
        return monitorsForReview.stream().map(HardwareRules::reviewNote).toList();
    }

    /** The names of the violated monitors that are only warnings. */
    public List<String> monitorsForReview() {
        return List.copyOf(monitorsForReview);
    }

    /** The operations in which the design made another legal choice than the reference, sorted. */
    public List<String> operationsUnlikeReference() {
        return List.copyOf(operationsUnlikeReference);
    }

    /** The design's own conditions that never held, sorted. */
    public List<String> conditionsNeverMet() {
        return conditions.entrySet().stream()
                .filter(entry -> !entry.getValue())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Adds to an operation's completed, failed and rejected counts. */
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

    /** Merges the coverage of another search. */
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

    /** Race coverage: the operations that ran while another was in progress. */
    public RaceCoverage races() {
        return races;
    }

    /** How often contpte blocks changed in each way; empty if no block was ever formed. */
    public Map<BlockChange, Long> contpteBlockChanges() {
        return contpteBlockChanges;
    }

    public long steps() {
        return steps;
    }

    /** Counts per operation, sorted by name. */
    public Map<String, Counts> operations() {
        return operations;
    }

    /** How often each property's precondition held, sorted by name. */
    public Map<String, Long> preconditions() {
        return preconditions;
    }
}
