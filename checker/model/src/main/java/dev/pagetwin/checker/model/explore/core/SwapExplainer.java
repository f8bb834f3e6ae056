package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.core.TaggedSwap.Address;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that a transition of the full specification follows {@link TaggedSwap}, the small specification (core) of
 * swap. There is one explainer for each operation with its arguments.
 *
 * <p>The {@link SwapTable} lists the sequences of core steps that the operation may take, by name only. The explainer
 * tries each sequence, with every choice of arguments that agrees with the operation's arguments. It starts from the
 * core's view of the state before the operation, and must reach the core's view of the state after it. Thread-safe.
 */
public final class SwapExplainer {
    /** The result of {@link #explain} if no sequence of core steps fits. */
    public static final int UNEXPLAINED = -1;

    /** The sequences of core steps that the operation may take, as lists of step names. */
    private final List<List<String>> sequences;

    /** The process that the operation names, or null. */
    private final @Nullable MmId mm;

    /**
     * Whether the operation names its address. If not, it acts within the address range of the call that its process
     * has in progress.
     */
    private final boolean hasAddress;

    /** The core steps that fit the operation's arguments, by name. */
    private final Map<String, List<CoreStep>> steps;

    private SwapExplainer(Op op, List<CoreStep> candidates) {
        this.sequences = SwapTable.sequencesOf(Ops.kindOf(op).name());
        Map<String, Object> arguments = new HashMap<>();
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            Object value = arg.of(op);
            if (value != null) {
                arguments.put(arg.name(), value);
            }
        }
        this.mm = arguments.get("mm") instanceof MmId id ? id : null;
        this.hasAddress = arguments.containsKey("va");
        this.steps = candidates.stream()
                .filter(step -> agreesWithOperation(step, arguments))
                .collect(Collectors.groupingBy(CoreStep::name));
    }

    /** An explainer for each of these operations, in their order. */
    public static List<SwapExplainer> forOperations(List<Op> ops, Bounds bounds) {
        List<CoreStep> candidates = CoreSizes.swapSteps(bounds);
        return ops.stream().map(op -> new SwapExplainer(op, candidates)).toList();
    }

    /** Where the operation names a process, an address, a page, a slot or a tag, its core steps must name the same. */
    private static boolean agreesWithOperation(CoreStep step, Map<String, Object> operationArguments) {
        Map<String, Object> stepArguments = new HashMap<>();
        for (Object value : step.arguments()) {
            if (value instanceof Address address) {
                stepArguments.put("mm", address.mm());
                stepArguments.put("va", address.va());
            } else if (value instanceof Pfn) {
                stepArguments.put("page", value);
            } else if (value instanceof SlotId) {
                stepArguments.put("slot", value);
            } else if (value instanceof Integer) {
                stepArguments.put("tag", value);
            }
        }
        for (Map.Entry<String, Object> argument : stepArguments.entrySet()) {
            Object required = operationArguments.get(argument.getKey());
            if (required != null && !argument.getValue().equals(required)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Finds the sequence of core steps that explains a successful step. Returns its index among the operation's
     * {@link SwapTable#sequencesOf}, or {@link #UNEXPLAINED}.
     *
     * @param before the core's view of the state before the step
     * @param after its view of the state after the step
     */
    public int explain(TakenStep step, TaggedSwap before, TaggedSwap after) {
        Call call = mm == null ? null : step.call(mm);
        boolean callHasEnded =
                mm != null && step.after().alive(mm) && step.after().mm(mm).call() == null;
        // A call that has just ended must have reached every PTE in its range.
        if (mm != null && callHasEnded && !CallRanges.isComplete(call, mm, step.after(), after)) {
            return UNEXPLAINED;
        }
        for (int i = 0; i < sequences.size(); i++) {
            // An operation that names its address is not limited to the range of the call.
            Call limitingCall = hasAddress ? null : call;
            if (leadsTo(before, sequences.get(i), limitingCall, after)) {
                return i;
            }
        }
        return UNEXPLAINED;
    }

    /** Whether the named steps, with some choice of arguments within the range of the call, lead to the goal. */
    private boolean leadsTo(TaggedSwap state, List<String> sequence, @Nullable Call call, TaggedSwap goal) {
        if (sequence.isEmpty()) {
            return state.equals(goal);
        }
        for (CoreStep step : steps.getOrDefault(sequence.get(0), List.of())) {
            TaggedSwap next = CallRanges.allows(call, step) ? step.stateAfter(state) : null;
            if (next != null && leadsTo(next, sequence.subList(1, sequence.size()), call, goal)) {
                return true;
            }
        }
        return false;
    }
}
