package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.explore.encoding.FolioPermutations;
import dev.pagetwin.checker.model.explore.encoding.IdKinds;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tests a design's {@code @Symmetric} before the search relies on it: short random runs must give the same results with
 * the processes, frames or slots renumbered. If the design's own data then differs, it stores ids of that kind. The
 * search cannot renumber those, so it must keep apart the states that differ in them.
 */
final class DeclaredSymmetryCheck {
    private static final int RUNS = 8;

    private static final int[] ID_KINDS = {IdKinds.MM, IdKinds.FRAME, IdKinds.SLOT};

    private static final List<String> KIND_NAMES = List.of("processes", "frames", "slots");

    private static final int STEPS_PER_RUN = 40;

    private final ExplorationSettings settings;

    private final Bounds bounds;
    private final Design design;
    private final ActionTable actionTable;

    /** The seed is fixed, so that the test gives the same result each time. */
    private final Random random = new Random(1);

    private DeclaredSymmetryCheck(ExplorationSettings settings, Design design, ActionTable actionTable) {
        this.actionTable = actionTable;
        this.settings = settings;
        this.bounds = settings.preset().bounds();
        this.design = design;
    }

    /**
     * Returns the kinds of id that the design stores in its own state.
     *
     * @throws BadInput if a step of a renumbered run gives another result
     */
    static BitSet testAndFindStoredIds(ExplorationSettings settings, Design design, ActionTable actionTable) {
        DeclaredSymmetryCheck test = new DeclaredSymmetryCheck(settings, design, actionTable);
        BitSet stored = new BitSet();
        for (int run = 0; run < RUNS; run++) {
            List<Op> ops = test.drawSequence();
            List<RecordedStep> original = test.runAndRecord(/* prefix= */ List.of(), ops);
            for (int kind : ID_KINDS) {
                if (test.renumberingChangesDesignData(kind, ops, original)) {
                    stored.set(kind);
                }
            }
        }
        return stored;
    }

    private record RecordedStep(String result, long[] designState) {}

    private List<RecordedStep> runAndRecord(List<Op> prefix, List<Op> ops) {
        Kernel kernel = design.boot(bounds);
        Twin twin = new Twin(bounds, kernel, settings.compare(), RunObserver.NONE);
        // While the design is in the specification's state, the invariants would test only the specification.
        LiveRun run = new LiveRun(twin).skippingInvariantsWhileEqual();
        prefix.forEach(run::take);
        List<RecordedStep> recorded = new ArrayList<>();
        for (int step = 0; step < ops.size() && !run.hasFailed(); step++) {
            run.take(ops.get(step));
            if (run.divergence() == null) {
                String result = run.twin().result().text();
                recorded.add(new RecordedStep(result, kernel.designState().save()));
            } else {
                recorded.add(new RecordedStep("a failure", new long[0]));
            }
        }
        return recorded;
    }

    /** @throws BadInput if a step of the renumbered run gives another result */
    private boolean renumberingChangesDesignData(int kind, List<Op> ops, List<RecordedStep> original) {
        int[] newIds = randomRenumbering(kind);
        boolean isIdentity = IntStream.range(0, newIds.length).allMatch(id -> newIds[id] == id);
        if (isIdentity) {
            // There is only one valid numbering, so there is nothing to test.
            return false;
        }
        List<Op> prefix = kind == IdKinds.MM ? stepsToRenumberBootProcess(newIds[0]) : List.of();
        List<Op> renumberedOps =
                ops.stream().map(op -> renumber(op, kind, newIds)).toList();
        List<RecordedStep> renumbered = runAndRecord(prefix, renumberedOps);
        boolean statesDiffer = false;
        int commonSteps = Math.min(original.size(), renumbered.size());
        for (int step = 0; step < commonSteps; step++) {
            String result = original.get(step).result();
            String renumberedResult = renumbered.get(step).result();
            if (!result.equals(renumberedResult)) {
                throw new BadInput("design " + design.name() + ": found " + renumberedResult + " from "
                        + OpText.of(renumberedOps.get(step))
                        + " once the " + KIND_NAMES.get(kind) + " are renamed, expected "
                        + result
                        + " as @Symmetric declares; remove that, or use --symmetry off");
            }
            long[] designState = original.get(step).designState();
            if (!Arrays.equals(designState, renumbered.get(step).designState())) {
                statesDiffer = true;
            }
        }
        return statesDiffer;
    }

    /** The machine boots with process 0. To renumber it, process 0 forks a child with the new number and then exits. */
    private static List<Op> stepsToRenumberBootProcess(int newId) {
        MmId bootProcess = MmId.of(0);
        return List.of(new Fork(bootProcess, MmId.of(newId)), new Exit(bootProcess));
    }

    /** An array from old ids to new ids. */
    private int[] randomRenumbering(int kind) {
        boolean hasLargeFoliosOrSeveralDevices = bounds.order() > 0 || bounds.devices() > 1;
        if (kind != IdKinds.MM && hasLargeFoliosOrSeveralDevices) {
            // The frames or slots of a large folio must stay together, and so must the slots of a device.
            List<int[]> permutations =
                    kind == IdKinds.FRAME ? FolioPermutations.frames(bounds) : FolioPermutations.slots(bounds);
            // Avoid the first permutation, which is the identity and tests nothing.
            return permutations.get(randomNonZeroBelow(permutations.size()));
        }
        int count = switch (kind) {
            case IdKinds.MM -> bounds.mms();
            case IdKinds.FRAME -> bounds.pages();
            default -> bounds.slots();
        };
        int shift = randomNonZeroBelow(count);
        return IntStream.range(0, count).map(id -> (id + shift) % count).toArray();
    }

    /** From 1 to {@code count - 1}, or 0 if {@code count} is 1. */
    private int randomNonZeroBelow(int count) {
        return count == 1 ? 0 : 1 + random.nextInt(count - 1);
    }

    private static Op renumber(Op op, int kind, int[] newIds) {
        List<@Nullable Object> values = new ArrayList<>();
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            Object value = arg.of(op);
            if (kind == IdKinds.MM && value instanceof MmId mm) {
                value = MmId.of(newIds[mm.index()]);
            } else if (kind == IdKinds.FRAME && value instanceof Pfn page) {
                value = Pfn.of(newIds[page.index()]);
            } else if (kind == IdKinds.SLOT && value instanceof SlotId slot) {
                value = SlotId.of(newIds[slot.index()]);
            }
            values.add(value);
        }
        return Ops.kindOf(op).make(values);
    }

    /**
     * Even a short run should get pages through swap, so each draw prefers a kind of operation that was seldom taken,
     * and never picks a step that changes nothing.
     */
    private List<Op> drawSequence() {
        List<Op> ops = new ArrayList<>();
        Machine m = Machine.boot(bounds);
        for (int step = 0; step < STEPS_PER_RUN; step++) {
            Op op = drawStep(allowedByKind(m), m, ops);
            if (op == null) {
                break;
            }
            ops.add(op);
            m = op.step(m).machine();
        }
        return ops;
    }

    private List<List<Op>> allowedByKind(Machine m) {
        Map<Integer, List<Op>> byKind = new TreeMap<>();
        for (int action = 0; action < actionTable.size(); action++) {
            Op op = actionTable.op(action);
            if (!actionTable.onlyObserves(action) && op.guard(m) == null) {
                byKind.computeIfAbsent(actionTable.kind(action), _ -> new ArrayList<>())
                        .add(op);
            }
        }
        return new ArrayList<>(byKind.values());
    }

    private @Nullable Op drawStep(List<List<Op>> opsByKind, Machine m, List<Op> earlier) {
        // The sort is stable, so kinds that were taken equally often stay in their shuffled order.
        Collections.shuffle(opsByKind, random);
        opsByKind.sort(Comparator.comparingLong(opsOfKind -> countOfSameKind(opsOfKind.get(0), earlier)));
        for (List<Op> opsOfKind : opsByKind) {
            Collections.shuffle(opsOfKind, random);
            for (Op op : opsOfKind) {
                boolean changesState = !op.step(m).machine().equals(m);
                if (changesState) {
                    return op;
                }
            }
        }
        return null;
    }

    private static long countOfSameKind(Op op, List<Op> ops) {
        return ops.stream().filter(op.getClass()::isInstance).count();
    }
}
