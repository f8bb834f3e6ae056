package dev.pagetwin.checker.model.report;

import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.compound.PteRace;
import java.util.Collection;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.checker.model.code.CallTracer;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The part of a run that a report shows.
 *
 * @param ids the pages, addresses and slots that the failure is about, such as {@code s4095}
 * @param steps the numbers of the steps that matter, in order: all of a short run
 */
public record Focus(List<String> ids, List<Integer> steps) {
    private static final int SHORT_RUN = 40;
    private static final int LAST_STEPS = 4;
    private static final int STEPS_PER_ID = 7;
    private static final int MAX_IDS = 4;

    /** A number in the key of a leaked entry, as in {@code saved[37]} or {@code Entry(slot=37)}. */
    private static final Pattern KEY = Pattern.compile("(?<=[\\[{=:,])[0-9]+\\b");

    private static final Pattern NUMBER = Pattern.compile("\\b[0-9]+\\b");

    /** All steps of a run. */
    static Focus whole(int steps) {
        return new Focus(List.of(), IntStream.rangeClosed(1, steps).boxed().toList());
    }

    /** Chooses the last steps, and the last few that have to do with each object of the failure. */
    static Focus of(Bounds bounds, Design design, List<Op> ops, Divergence failure) {
        Set<String> suspects = new LinkedHashSet<>();
        for (Difference difference : failure.differences()) {
            suspects.addAll(difference.symbols());
            // A design keeps tags by slot or by address, depending on when it saves them.
            String kind = bounds.profile().save() == Profile.SaveAt.UNMAP ? "v" : "s";
            KEY.matcher(difference.impl()).results().forEach(key -> suspects.add(kind + key.group()));
        }
        if (ops.size() <= SHORT_RUN) {
            return new Focus(
                    suspects.stream().limit(MAX_IDS).toList(), whole(ops.size()).steps());
        }
        List<Set<String>> idsByStep = idsByStep(bounds, design, ops);
        suspects.addAll(idsByStep.get(ops.size() - 1));
        List<String> ids = suspects.stream().limit(MAX_IDS).toList();
        Set<Integer> steps = new TreeSet<>();
        backwards(ops.size()).limit(LAST_STEPS).forEach(steps::add);
        for (String id : ids) {
            backwards(ops.size())
                    .filter(step -> idsByStep.get(step - 1).contains(id))
                    .limit(STEPS_PER_ID)
                    .forEach(steps::add);
        }
        return new Focus(ids, List.copyOf(steps));
    }

    private static IntStream backwards(int lastStep) {
        return IntStream.iterate(lastStep, step -> step > 0, step -> step - 1);
    }

    /** A step such as {@code reclaim.writeback} does not name its slot, but its hooks do. */
    private static List<Set<String>> idsByStep(Bounds bounds, Design design, List<Op> ops) {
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
     * Whether a changed field, such as {@code saved[37]}, has the number of a slot or address of the failure in its key
     * or value.
     */
    boolean isAboutField(FieldChange change) {
        return NUMBER.matcher(change.text())
                .results()
                .anyMatch(number -> ids.contains("s" + number.group()) || ids.contains("v" + number.group()));
    }

    /** Whether one of these symbols is that of an object of the failure. */
    public boolean isAbout(Collection<String> symbols) {
        return symbols.stream().anyMatch(ids::contains);
    }
}
