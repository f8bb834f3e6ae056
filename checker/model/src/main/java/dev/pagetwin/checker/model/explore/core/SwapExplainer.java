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
 */
public final class SwapExplainer {
    /** The result of {@link #explain} if no sequence of core steps fits. */
    public static final int UNEXPLAINED = -1;

    /** The sequences of core steps that the operation may take, as lists of step names. */
    private final List<List<String>> sequences;

    /** The process that the operation names. Null for an operation such as writeback, which names none. */
    private final @Nullable MmId mm;

    /** Whether the operation names the address that it acts on. */
    private final boolean namesAddress;

    /** The core steps that agree with the operation's arguments. */
    private final Map<String, List<CoreStep>> stepsByName;

    private SwapExplainer(Op op, List<CoreStep> candidates) {
        this.sequences = SwapTable.sequencesOf(Ops.kindOf(op).name());
        Map<String, Object> arguments = argumentsByName(op);
        this.mm = arguments.get("mm") instanceof MmId id ? id : null;
        this.namesAddress = arguments.containsKey("va");
        this.stepsByName = candidates.stream()
                .filter(step -> agreeWhereBothHaveValues(argumentsByName(step), arguments))
                .collect(Collectors.groupingBy(CoreStep::name));
    }

    /** An explainer for each of these operations, in their order. */
    public static List<SwapExplainer> forOperations(List<Op> ops, Bounds bounds) {
        List<CoreStep> candidates = CoreSizes.swapSteps(bounds);
        return ops.stream().map(op -> new SwapExplainer(op, candidates)).toList();
    }

    /**
     * Finds a sequence of core steps that explains a successful run of the operation. Returns the index of the sequence
     * in {@link SwapTable#sequencesOf}, or {@link #UNEXPLAINED}.
     *
     * <p>A system call or fault may consist of several operations. For example, munmap zaps its PTEs one operation at
     * a time. An operation that is part of such a {@link Call} must also obey {@link CallRanges}.
     *
     * @param transition the operation as it ran in the full specification
     * @param before the state before the operation, mapped to the core
     * @param after the state after the operation, mapped to the core
     */
    public int explain(TakenStep transition, TaggedSwap before, TaggedSwap after) {
        Call enclosingCall = null;
        if (mm != null) {
            enclosingCall = transition.call(mm);
            if (endedWithPtesLeft(enclosingCall, mm, transition.after(), after)) {
                return UNEXPLAINED;
            }
        }
        // If the operation names an address, its steps are bound to that. If not, they must stay in the call's range.
        Call limitingCall = namesAddress ? null : enclosingCall;
        for (int i = 0; i < sequences.size(); i++) {
            if (leadsTo(before, sequences.get(i), limitingCall, after)) {
                return i;
            }
        }
        return UNEXPLAINED;
    }

    /** Whether the process is back from its call, although the call has missed a PTE in its range. */
    private static boolean endedWithPtesLeft(@Nullable Call call, MmId mm, Machine machineAfter, TaggedSwap coreAfter) {
        boolean hasEnded = machineAfter.alive(mm) && machineAfter.mm(mm).call() == null;
        return hasEnded && !CallRanges.hasReachedEveryPte(call, mm, machineAfter, coreAfter);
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

    /** The arguments of an operation, such as {@code {mm=A, va=v0}}. Those that are null are left out. */
    private static Map<String, Object> argumentsByName(Op op) {
        Map<String, Object> arguments = new HashMap<>();
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            Object value = arg.of(op);
            if (value != null) {
                arguments.put(arg.name(), value);
            }
        }
        return arguments;
    }

    /** The arguments of a core step, under the names that operations use for them. */
    private static Map<String, Object> argumentsByName(CoreStep step) {
        Map<String, Object> arguments = new HashMap<>();
        for (Object value : step.arguments()) {
            switch (value) {
                case Address address -> {
                    arguments.put("mm", address.mm());
                    arguments.put("va", address.va());
                }
                case Pfn page -> arguments.put("page", page);
                case SlotId slot -> arguments.put("slot", slot);
                // The core's only int parameter is the tag of stg.
                case Integer tag -> arguments.put("tag", tag);
                default -> {}
            }
        }
        return arguments;
    }

    /** For example, {@code {page=p0, slot=s1}} agrees with {@code {page=p0}}, but not with {@code {page=p1}}. */
    private static boolean agreeWhereBothHaveValues(
            Map<String, Object> stepArguments, Map<String, Object> operationArguments) {
        for (Map.Entry<String, Object> argument : stepArguments.entrySet()) {
            Object required = operationArguments.get(argument.getKey());
            if (required != null && !argument.getValue().equals(required)) {
                return false;
            }
        }
        return true;
    }
}
