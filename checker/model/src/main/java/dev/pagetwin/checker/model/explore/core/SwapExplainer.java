package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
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
 * Checks that an operation of the full specification is allowed by {@link TaggedSwap}, the small specification of swap,
 * here called the <em>core</em>. There is one explainer for each operation with its arguments. Thread-safe.
 *
 * <p>{@link SwapTable} lists the sequences of core steps that the operation may take. For example, a fault may take
 * {@code fault} and then {@code initTags}. The table gives only the names of the steps, so the explainer tries all
 * arguments that agree with those of the operation. A sequence <em>explains</em> the operation if it leads from the
 * state before the operation to the state after it.
 *
 * <p>A <em>call</em> is a system call or page fault that consists of several operations. For example, munmap zaps its
 * PTEs one operation at a time.
 */
public final class SwapExplainer {
    /** The result of {@link #explain} if no sequence of core steps fits. */
    public static final int UNEXPLAINED = -1;

    /** The sequences of core steps that the operation may take, as lists of step names. */
    private final List<List<String>> sequences;

    /** The operation's argument {@code mm}, or null if it has none. */
    private final @Nullable MmId mm;

    /**
     * Whether the operation has an address among its arguments. If not, its core steps must stay within the address
     * range of the call that the process has in progress.
     */
    private final boolean hasAddress;

    /** The core steps that fit the operation's arguments. */
    private final Map<String, List<CoreStep>> stepsByName;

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
        this.stepsByName = candidates.stream()
                .filter(step -> agreesWithOperation(step, arguments))
                .collect(Collectors.groupingBy(CoreStep::name));
    }

    /** An explainer for each of these operations, in their order. */
    public static List<SwapExplainer> forOperations(List<Op> ops, Bounds bounds) {
        List<CoreStep> candidates = CoreSizes.swapSteps(bounds);
        return ops.stream().map(op -> new SwapExplainer(op, candidates)).toList();
    }

    /**
     * Whether a core step has the same process, address, page, slot and tag as the operation. An argument that only one
     * of the two has is ignored.
     */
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
     * Finds a sequence of core steps that explains a successful run of the operation. Returns the index of the sequence
     * in {@link SwapTable#sequencesOf}, or {@link #UNEXPLAINED}.
     *
     * @param taken the operation as it ran in the full specification
     * @param before the state before the operation, mapped to the core
     * @param after the state after the operation, mapped to the core
     */
    public int explain(TakenStep taken, TaggedSwap before, TaggedSwap after) {
        // The call that the operation is part of, or null.
        Call call = mm == null ? null : taken.call(mm);
        Machine machineAfter = taken.after();
        boolean callHasEnded =
                mm != null && machineAfter.alive(mm) && machineAfter.mm(mm).call() == null;
        // A call that has just ended must have handled every PTE in its range.
        if (mm != null && callHasEnded && !CallRanges.isComplete(call, mm, machineAfter, after)) {
            return UNEXPLAINED;
        }
        // An operation that has its own address is not limited to the range of the call.
        Call limitingCall = hasAddress ? null : call;
        for (int i = 0; i < sequences.size(); i++) {
            if (leadsTo(before, sequences.get(i), limitingCall, after)) {
                return i;
            }
        }
        return UNEXPLAINED;
    }

    /**
     * Whether the steps named in {@code sequence} lead from the state to the goal, for some choice of their arguments.
     *
     * @param call the call within whose address range the steps must stay, or null for no limit
     */
    private boolean leadsTo(TaggedSwap state, List<String> sequence, @Nullable Call call, TaggedSwap goal) {
        if (sequence.isEmpty()) {
            return state.equals(goal);
        }
        for (CoreStep step : stepsByName.getOrDefault(sequence.get(0), List.of())) {
            TaggedSwap next = CallRanges.allows(call, step) ? step.stateAfter(state) : null;
            if (next != null && leadsTo(next, sequence.subList(1, sequence.size()), call, goal)) {
                return true;
            }
        }
        return false;
    }
}
