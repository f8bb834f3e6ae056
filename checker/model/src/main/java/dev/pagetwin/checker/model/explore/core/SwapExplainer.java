package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.core.TaggedSwap.Address;
import dev.pagetwin.spec.invariant.MoveRanges;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that the core {@link TaggedSwap} allows an operation. {@link SwapTable} gives only the names of the steps, so
 * this tries all arguments that agree with the operation's. Thread-safe.
 */
public final class SwapExplainer {
    public static final int UNEXPLAINED = -1;

    private final List<List<String>> sequences;

    /** Null for an operation such as writeback, which names no process. */
    private final @Nullable MmId mm;

    private final boolean namesAddress;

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

    public static List<SwapExplainer> forOperations(List<Op> ops, Bounds bounds) {
        List<CoreStep> candidates = CoreSizes.swapSteps(bounds);
        return ops.stream().map(op -> new SwapExplainer(op, candidates)).toList();
    }

    /** The index in {@link SwapTable#sequencesOf} that explains a successful operation, or {@link #UNEXPLAINED}. */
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

    private static boolean endedWithPtesLeft(@Nullable Call call, MmId mm, Machine machineAfter, TaggedSwap coreAfter) {
        boolean hasEnded = machineAfter.alive(mm) && machineAfter.mm(mm).call() == null;
        return hasEnded && !CallRanges.hasReachedEveryPte(call, mm, machineAfter, coreAfter);
    }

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

    /**
     * {@link TaggedSwap} knows no calls, so this adds two rules: an operation without an address acts only within its
     * call's range, and a call that ends has covered its whole range. A null {@code call} means that none is in
     * progress.
     */
    static final class CallRanges {
        private CallRanges() {}

        static boolean allows(@Nullable Call call, CoreStep step) {
            if (!(step.arguments().get(0) instanceof Address address)) {
                return true;
            }
            Va va = address.va();
            return switch (call) {
                // munmap, exit or MADV_DONTNEED clears only the PTEs of its range.
                case Call.Zapping zap -> va.isBetween(zap.first(), zap.last());
                case Call.Forking fork ->
                    !step.name().equals("fork") || step.arguments().contains(fork.child());
                // mremap moves a PTE of the old range to the same position in the new range.
                case Call.Moving move
                when step.name().equals("mremap") ->
                    MoveRanges.isMoved(move, va)
                            && step.arguments().contains(new Va(va.index() + MoveRanges.distance(move)));
                // The other steps of mremap unmap the destination, or the tail that is cut off the old range.
                case Call.Moving move -> MoveRanges.isUnmapped(move, va);
                case Call.SwappingIn fault -> va.equals(fault.va());
                case Call.Copying fault -> va.equals(fault.va());
                case null, default -> true;
            };
        }

        static boolean hasReachedEveryPte(@Nullable Call call, MmId mm, Machine after, TaggedSwap core) {
            for (Address address : core.ptes().keySet()) {
                if (address.mm().equals(mm) && isLeftOut(call, address, after, core)) {
                    return false;
                }
            }
            return true;
        }

        private static boolean isLeftOut(@Nullable Call call, Address address, Machine after, TaggedSwap core) {
            Va va = address.va();
            if (call instanceof Call.Forking fork) {
                // The child must have a copy of the parent's PTE, unless the VMA says that fork does not copy it.
                Vma vma = after.mm(address.mm()).vmas().at(va);
                return !vma.dontCopy() && !vma.wipeOnFork() && !core.ptes().containsKey(new Address(fork.child(), va));
            }
            if (call instanceof Call.Zapping zap) {
                return va.isBetween(zap.first(), zap.last());
            }
            // Any other call has missed the PTE if its VMA is gone. For example, mremap removes the VMA of the old
            // range.
            return !after.mm(address.mm()).vmas().has(va);
        }
    }
}
