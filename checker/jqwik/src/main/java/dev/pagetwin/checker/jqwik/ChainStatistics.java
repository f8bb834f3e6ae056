package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.coverage.Coverage;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.jqwik.api.lifecycle.Lifespan;
import net.jqwik.api.lifecycle.Store;
import net.jqwik.api.statistics.Statistics;
import net.jqwik.api.statistics.StatisticsCollector;
import net.jqwik.api.statistics.StatisticsCoverage;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tells jqwik's statistics what the chains of one property have tested, and its coverage check what they should have.
 *
 * <p>A label is created only with its first value. If one stays empty, jqwik throws while it prints the statistics, and
 * that replaces the property's own failure.
 */
final class ChainStatistics implements Observer {
    /**
     * The statistics of the property that this thread runs. A chain from {@code sample()} may run outside a property.
     */
    static final ThreadLocal<@Nullable ChainStatistics> CURRENT = new ThreadLocal<>();

    private static final String REJECTED = "(rejected)";

    private final Set<String> presets = new LinkedHashSet<>();
    private final Set<String> operations = new LinkedHashSet<>();
    private final Set<String> notes = new LinkedHashSet<>();
    private final Coverage design = new Coverage();
    private final Map<List<Object>, Tries> tries = new LinkedHashMap<>();
    private final List<String> stepsOfChain = new ArrayList<>();
    private boolean started;
    private @Nullable StatisticsCollector steps;

    /** The statistics of the running property, which its hooks share. */
    static ChainStatistics ofProperty() {
        return Store.getOrCreate(ChainStatistics.class, Lifespan.PROPERTY, ChainStatistics::new)
                .get();
    }

    /** Requires a chain in each preset, and an effect of each kind of operation. */
    void require(List<Preset> requiredPresets, List<OpKind> kinds) {
        requiredPresets.forEach(preset -> presets.add(preset.name()));
        kinds.forEach(kind -> operations.add(kind.name()));
    }

    /** The property's tries of a design in these presets. A provider may load the design anew for each try, so its name identifies it. */
    Tries triesOf(Design tested, List<Preset> asked, RunSchedule schedule) {
        String name = tested instanceof UserDesign own ? own.fullName() : tested.name();
        Tries ofDesign = tries.computeIfAbsent(
                List.of(name, asked.stream().map(Preset::name).toList()), key -> new Tries(tested, asked, schedule));
        ofDesign.addLoaded(tested);
        return ofDesign;
    }

    /** Notes that a chain runs, drawn or shrunk. */
    void chainRuns() {
        tries.values().forEach(Tries::rewind);
    }

    void addNote(String line) {
        notes.add(line);
    }

    @Override
    public void differed(Op op) {
        design.differed(op);
    }

    @Override
    public void needsReview(String monitor) {
        design.needsReview(monitor);
    }

    @Override
    public void sometimes(String condition, boolean holds) {
        design.sometimes(condition, holds);
    }

    /** Why the designs cannot pass, though no chain has failed. */
    List<String> gaps() {
        List<String> gaps = new ArrayList<>();
        tries.values().forEach(ofDesign -> gaps.addAll(ofDesign.design().untested()));
        if (!design.conditionsNeverMet().isEmpty()) {
            gaps.add("no chain met @Sometimes " + String.join(", ", design.conditionsNeverMet()));
        }
        return gaps;
    }

    /** The notes on the design that a passing property prints. */
    List<String> notes() {
        List<String> lines = new ArrayList<>();
        tries.values().forEach(ofDesign -> lines.addAll(ofDesign.notes()));
        lines.addAll(notes);
        lines.addAll(design.reviewNotes());
        if (!design.differing().isEmpty()) {
            lines.add("chooses otherwise than the reference in " + Phrases.first(3, design.differing())
                    + "; see strict()");
        }

        return lines;
    }

    /** Whether the property has run a chain. */
    boolean hasStarted() {
        return started;
    }

    /** Whether the property got chains and ran none. */
    boolean ranNoChain() {
        return !started && tries.values().stream().anyMatch(ofDesign -> ofDesign.drawn() > 0);
    }

    /** Counts a chain, and returns the observer that counts its steps. */
    Observer start(Preset preset) {
        StatisticsCollector chains = Statistics.label(LockstepChains.PRESETS).collect(preset.name());
        if (!started) {
            started = true;
            chains.coverage(coverage -> check(coverage, presets, "presets in which no chain ran"));
        }
        return this;
    }

    @Override
    public void stepped(Machine before, Op op, Result result) {
        stepsOfChain.add(
                result instanceof Result.Rejected ? REJECTED : Ops.kindOf(op).name());
    }

    /** Gives jqwik the steps of the chain that has run. Only the property's thread may do that, and a watched chain runs on another. */
    void chainEnds() {
        if (stepsOfChain.isEmpty()) {
            return;
        }
        StatisticsCollector collector = steps;
        if (collector == null) {
            collector = Statistics.label(LockstepChains.OPERATIONS);
            collector.coverage(this::checkOperations);
            steps = collector;
        }
        for (String step : stepsOfChain) {
            collector.collect(step);
        }
        stepsOfChain.clear();
    }

    private void checkOperations(StatisticsCoverage coverage) {
        coverage.check(REJECTED).count((rejected, total) -> {
            if (rejected.equals(total)) {
                throw new AssertionError("the specification rejected every step; allow more operations");
            }
        });
        check(coverage, operations, "operations that never took effect");
    }

    private static void check(StatisticsCoverage coverage, Set<String> names, String problem) {
        List<String> missing = new ArrayList<>();
        names.forEach(name -> coverage.check(name).count(count -> {
            if (count == 0) {
                missing.add(name);
            }
        }));
        if (!missing.isEmpty()) {
            throw new AssertionError(problem + ": " + String.join(", ", missing));
        }
    }
}
