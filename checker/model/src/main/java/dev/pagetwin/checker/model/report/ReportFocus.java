package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.code.CallTracer;
import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The part of a failing run that a report shows. A run may have thousands of steps and pages, of which only a few have
 * to do with the failure.
 *
 * @param suspectSymbols the symbols of the objects that the failure is about: virtual pages ({@code v0}), page frames
 *     ({@code p0}), swap slots ({@code s0}) and file offsets ({@code o0})
 * @param steps the numbers of the steps to show, in order
 */
public record ReportFocus(List<String> suspectSymbols, List<Integer> steps) {
    /** A run of up to this many steps is shown whole. */
    private static final int SHORT_RUN = 40;

    /** How many steps at the end of a longer run are always shown. */
    private static final int LAST_STEPS = 4;

    /** How many steps are shown for each object of the failure. */
    private static final int STEPS_PER_ID = 7;

    private static final int MAX_IDS = 4;

    /** A number in the key of a leaked entry, as in {@code saved[37]} or {@code Entry(slot=37)}. */
    private static final Pattern NUMBER_IN_KEY = Pattern.compile("(?<=[\\[{=:,])[0-9]+\\b");

    private static final Pattern NUMBER = Pattern.compile("\\b[0-9]+\\b");

    /** All steps of a run. */
    static ReportFocus ofAllSteps(int steps) {
        return new ReportFocus(
                /* ids= */ List.of(), IntStream.rangeClosed(1, steps).boxed().toList());
    }

    /**
     * Chooses the objects from the failure's differences and, in a long run, from its last step. A short run is shown
     * whole. For a long run, keeps the last few steps, and for each chosen object the last few steps that touch it.
     */
    static ReportFocus ofFailure(Bounds bounds, Design design, List<Op> ops, Divergence failure) {
        Set<String> suspects = new LinkedHashSet<>();
        for (Difference difference : failure.differences()) {
            suspects.addAll(difference.symbols());
            suspects.addAll(idsInKeys(difference.impl(), bounds));
        }
        if (ops.size() <= SHORT_RUN) {
            return new ReportFocus(
                    suspects.stream().limit(MAX_IDS).toList(),
                    ofAllSteps(ops.size()).steps());
        }
        List<Set<String>> idsByStep = idsByStep(bounds, design, ops);
        suspects.addAll(idsByStep.get(ops.size() - 1));
        List<String> ids = suspects.stream().limit(MAX_IDS).toList();
        Set<Integer> steps = new TreeSet<>();
        stepsBackwardsFrom(ops.size()).limit(LAST_STEPS).forEach(steps::add);
        for (String id : ids) {
            stepsBackwardsFrom(ops.size())
                    .filter(step -> idsByStep.get(step - 1).contains(id))
                    .limit(STEPS_PER_ID)
                    .forEach(steps::add);
        }
        return new ReportFocus(ids, List.copyOf(steps));
    }

    /**
     * Guesses the objects behind a design's own description of a leak: {@code saved[37]} is about {@code s37}. A design
     * that saves tags at unmap keeps them by address instead of by slot. For that design the guess is {@code v37}.
     */
    private static List<String> idsInKeys(String description, Bounds bounds) {
        String prefix = bounds.profile().save() == Profile.SaveAt.UNMAP ? "v" : "s";
        return NUMBER_IN_KEY
                .matcher(description)
                .results()
                .map(key -> prefix + key.group())
                .toList();
    }

    private static IntStream stepsBackwardsFrom(int lastStep) {
        return IntStream.iterate(lastStep, step -> step > 0, step -> step - 1);
    }

    /**
     * The objects that each step touches. A step such as {@code reclaim.writeback} has no slot among its arguments, so
     * for a user's design the run is replayed, and the arguments of its hook calls count too.
     */
    private static List<Set<String>> idsByStep(Bounds bounds, Design design, List<Op> ops) {
        // The twin replays the run and records the hook calls. It is null if the design's calls cannot be recorded.
        TracedTwin twin = design.probe().tracesCalls() ? new TracedTwin(bounds, design, Compare.RESULTS) : null;
        List<Set<String>> idsByStep = new ArrayList<>();
        for (Op op : ops) {
            Set<String> ids = symbolsOf(op);
            TracedStep calls = twin == null ? TracedStep.EMPTY : twin.stepUnchecked(op, CallTracer.Level.CALLS);
            for (TracedCall hook : calls.hooks()) {
                ids.addAll(hook.operands().symbols());
                hook.services().forEach(service -> ids.addAll(service.operands().symbols()));
            }
            idsByStep.add(ids);
        }
        return idsByStep;
    }

    /** The symbols of the pages, addresses and slots among the arguments of a step. */
    private static Set<String> symbolsOf(Op op) {
        Set<String> symbols = new LinkedHashSet<>();
        for (Id id : OpText.ids(op)) {
            if (id instanceof Va || id instanceof Pfn || id instanceof SlotId || id instanceof Offset) {
                symbols.add(id.symbol());
            }
        }
        PteRace race = Raced.accessDuring(op);
        if (race != null) {
            symbols.add(race.va().symbol());
        }
        return symbols;
    }

    /**
     * Whether a changed field of the design seems to concern a slot or address of the failure. That is a guess from the
     * numbers in the design's own keys and values: {@code saved[37]} may concern {@code s37} or {@code v37}.
     */
    boolean isAboutField(FieldChange change) {
        return NUMBER.matcher(change.text())
                .results()
                .anyMatch(number ->
                        suspectSymbols.contains("s" + number.group()) || suspectSymbols.contains("v" + number.group()));
    }

    /** Whether any of these symbols names an object that the failure is about. */
    public boolean isAbout(Collection<String> symbols) {
        return symbols.stream().anyMatch(suspectSymbols::contains);
    }
}
