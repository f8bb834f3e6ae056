package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.model.script.steps.StepCandidates;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lists the steps on or near the selected page, for {@link NextSteps}. A machine has far too many possible steps to
 * offer, and one free frame is as good as the next, so each argument gets only a few values.
 */
final class NearbySteps {
    private final SelectedPage page;
    private final Machine machine;
    private final NearbyFramesAndSlots framesAndSlots;

    /** Many operations have an argument in common, such as {@code va}. Its values are computed only once. */
    private final Map<String, List<@Nullable Object>> valuesByArgument = new HashMap<>();

    NearbySteps(SelectedPage page) {
        this.page = page;
        this.machine = page.machine();
        this.framesAndSlots = new NearbyFramesAndSlots(page);
    }

    /**
     * The possible steps near the page. If an operation, such as mremap, has no possible step, the list holds the
     * rejected step that best explains why, so that the browser can show the reason.
     */
    List<Op> list() {
        List<Op> steps = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            StepCandidates candidates = StepCandidates.forKind(kind, this::cachedValuesOf);
            steps.addAll(candidates.possibleOrBestRejected(machine));
        }
        return steps;
    }

    private List<@Nullable Object> cachedValuesOf(OpKind.Arg arg) {
        String key = arg.name() + arg.type() + arg.nullable();
        return valuesByArgument.computeIfAbsent(key, _ -> valuesOf(arg));
    }

    /**
     * The values to try for an argument, the most usual first. These are the {@link #preferredValues} that are legal on
     * this machine, and null if the argument is optional. An argument without preferred values gets all legal values.
     */
    private List<@Nullable Object> valuesOf(OpKind.Arg arg) {
        List<@Nullable Object> legalValues = arg.domain(machine.bounds());
        List<? extends Object> preferred = preferredValues(arg);
        if (preferred.isEmpty()) {
            return legalValues;
        }
        List<@Nullable Object> values = new ArrayList<>();
        for (Object value : new LinkedHashSet<Object>(preferred)) {
            if (legalValues.contains(value)) {
                values.add(value);
            }
        }
        if (arg.nullable()) {
            values.add(null);
        }
        return values;
    }

    /** The few values that are worth trying for an argument. An empty list means that all its values are tried. */
    private List<? extends Object> preferredValues(OpKind.Arg arg) {
        if (arg.type() == Va.class) {
            return page.nearbyAddresses();
        }
        if (arg.type() == Pfn.class) {
            return framesAndSlots.frames();
        }
        return switch (arg.name()) {
            case "slot" -> framesAndSlots.slots();
            case "off" -> List.of(shmemOffset());
            case "len", "size" -> List.of(1, page.folioPages());
            case "order" -> List.of(machine.bounds().order());
            // 1 comes first, since a new page already holds 0.
            case "tag", "data" -> List.of(1, 0);
            // A granule is the part of a page that one memory tag covers.
            case "granule" -> List.of(0);
            // "objects" is the number of heap objects in a page, when a step tags the page as a heap.
            case "objects", "at" -> List.of(1);
            case "write", "mte" -> List.of(true, false);
            case "prot" -> List.of(Prot.RW, Prot.RO, Prot.NONE);
            default -> List.of();
        };
    }

    /** The offset in the shmem file that the page maps, or else offset 0. */
    private Offset shmemOffset() {
        Offset mapped = machine.alive(page.mm()) ? machine.offset(page.mm(), page.va()) : null;
        return mapped == null ? Offset.of(0) : mapped;
    }
}
