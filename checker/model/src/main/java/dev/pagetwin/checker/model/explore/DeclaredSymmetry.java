package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Observer;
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
 * Tests a design's declaration that it treats ids alike: takes random runs of a preset twice, once with the processes,
 * frames or slots renamed, and requires the same results.
 *
 * <p>A search cannot rename what the design itself stores. So the test also finds the kinds of id that show in the
 * design's saved state, and the search keeps those apart.
 */
final class DeclaredSymmetry {
    private static final int RUNS = 8;
    private static final int STEPS = 40;

    private final Question question;
    private final Bounds bounds;
    private final Design design;
    private final ActionTable moves;
    private final Random random = new Random(1);

    private DeclaredSymmetry(Question question, Design design, ActionTable moves) {
        this.question = question;
        this.bounds = question.preset().bounds();
        this.design = design;
        this.moves = moves;
    }

    /**
     * The {@link IdKinds} whose numbers the design stores.
     *
     * @throws BadInput if a renamed run ends otherwise
     */
    static BitSet storedIds(Question question, Design design, ActionTable moves) {
        DeclaredSymmetry test = new DeclaredSymmetry(question, design, moves);
        BitSet stored = new BitSet();
        for (int run = 0; run < RUNS; run++) {
            List<Op> ops = test.randomSteps();
            Trace original = test.trace(List.of(), ops);
            for (int kind = IdKinds.MM; kind <= IdKinds.SLOT; kind++) {
                if (test.storesIds(kind, ops, original)) {
                    stored.set(kind);
                }
            }
        }
        return stored;
    }

    /** What a design has shown after each step, up to its first failure. */
    private record Trace(List<String> answers, List<long[]> states) {}

    /** A kind of step is drawn first, and never one that changes nothing, so that pages get through swap. */
    private List<Op> randomSteps() {
        List<Op> ops = new ArrayList<>();
        Machine m = Machine.boot(bounds);
        for (int step = 0; step < STEPS; step++) {
            Map<Integer, List<Op>> byKind = new TreeMap<>();
            for (int action = 0; action < moves.size(); action++) {
                if (!moves.onlyObserves(action) && moves.op(action).guard(m) == null) {
                    byKind.computeIfAbsent(moves.kind(action), kind -> new ArrayList<>())
                            .add(moves.op(action));
                }
            }
            Op op = draw(new ArrayList<>(byKind.values()), m, ops);
            if (op == null) {
                break;
            }
            ops.add(op);
            m = op.step(m).machine();
        }
        return ops;
    }

    /** Prefers the kinds that the run has taken least often. */
    private @Nullable Op draw(List<List<Op>> kinds, Machine m, List<Op> earlier) {
        Collections.shuffle(kinds, random);
        kinds.sort(Comparator.comparingLong(kind ->
                earlier.stream().filter(kind.get(0).getClass()::isInstance).count()));
        for (List<Op> kind : kinds) {
            Collections.shuffle(kind, random);
            for (Op op : kind) {
                if (!op.step(m).machine().equals(m)) {
                    return op;
                }
            }
        }
        return null;
    }

    private Trace trace(List<Op> prefix, List<Op> ops) {
        Kernel kernel = design.boot(bounds);
        LiveRun run = new LiveRun(new Twin(bounds, kernel, question.compare(), Observer.NONE)).withShortcuts();
        prefix.forEach(run::take);
        Trace trace = new Trace(new ArrayList<>(), new ArrayList<>());
        for (int step = 0; step < ops.size() && !run.hasFailed(); step++) {
            run.take(ops.get(step));
            Divergence failure = run.divergence();
            trace.answers().add(failure == null ? run.twin().result().text() : "a failure");
            trace.states().add(failure == null ? kernel.designState().save() : new long[0]);
        }
        return trace;
    }

    /** @throws BadInput if the renamed run ends otherwise */
    private boolean storesIds(int kind, List<Op> ops, Trace original) {
        int[] names = anyRenaming(kind);
        if (IntStream.range(0, names.length).allMatch(id -> names[id] == id)) {
            return false;
        }
        // The machine boots with the first process, which must hand over to its new name.
        MmId first = MmId.of(0);
        List<Op> prefix = kind == IdKinds.MM ? List.of(new Fork(first, MmId.of(names[0])), new Exit(first)) : List.of();
        Trace renamed =
                trace(prefix, ops.stream().map(op -> renamed(op, kind, names)).toList());
        boolean stores = false;
        for (int step = 0;
                step < Math.min(original.answers().size(), renamed.answers().size());
                step++) {
            String answer = original.answers().get(step);
            String other = renamed.answers().get(step);
            if (!answer.equals(other)) {
                throw new BadInput("design " + design.name() + ": found " + other + " from "
                        + OpText.of(renamed(ops.get(step), kind, names))
                        + " once the " + List.of("processes", "frames", "slots").get(kind) + " are renamed, expected "
                        + answer
                        + " as @Symmetric declares; remove that, or use --symmetry off");
            }
            stores |=
                    !Arrays.equals(original.states().get(step), renamed.states().get(step));
        }
        return stores;
    }

    /** The new number of each id. Folios and swap devices stay whole. */
    private int[] anyRenaming(int kind) {
        if (kind != IdKinds.MM && (bounds.order() > 0 || bounds.devices() > 1)) {
            List<int[]> orders =
                    kind == IdKinds.PAGE ? FolioPermutations.frames(bounds) : FolioPermutations.slots(bounds);
            return orders.get(orders.size() == 1 ? 0 : 1 + random.nextInt(orders.size() - 1));
        }
        int count = List.of(bounds.mms(), bounds.pages(), bounds.slots()).get(kind);
        int shift = count == 1 ? 0 : 1 + random.nextInt(count - 1);
        return IntStream.range(0, count).map(id -> (id + shift) % count).toArray();
    }

    private static Op renamed(Op op, int kind, int[] names) {
        List<@Nullable Object> values = new ArrayList<>();
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            Object value = arg.of(op);
            if (kind == IdKinds.MM && value instanceof MmId mm) {
                value = MmId.of(names[mm.index()]);
            } else if (kind == IdKinds.PAGE && value instanceof Pfn page) {
                value = Pfn.of(names[page.index()]);
            } else if (kind == IdKinds.SLOT && value instanceof SlotId slot) {
                value = SlotId.of(names[slot.index()]);
            }
            values.add(value);
        }
        return Ops.kindOf(op).make(values);
    }
}
