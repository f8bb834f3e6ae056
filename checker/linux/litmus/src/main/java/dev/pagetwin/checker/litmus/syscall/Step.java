package dev.pagetwin.checker.litmus.syscall;

import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The unit in which a program is judged: one call, or a race. A race is a first call, and the calls that a second
 * thread makes while the first is in progress.
 *
 * <p>The specification defines only the races that are linearizable for each page: on each page, the first call must
 * seem to take effect before, between or after the other calls. Most of this class decides whether Linux gives that
 * guarantee for a race. An <em>invisible</em> call, such as a pageout, changes nothing that a process can see. An
 * <em>unchecked</em> program may also make calls that the specification does not define.
 */
public record Step(List<Call> calls) {
    public Step(Call call) {
        this(List.of(call));
    }

    public Call first() {
        return calls.get(0);
    }

    public boolean race() {
        return calls.size() > 1;
    }

    /**
     * Predicts the VMAs after this step, which do not depend on what the kernel answers. The data and tags of the
     * returned state mean nothing.
     *
     * @return null if the specification does not define the step. A race must leave the same VMAs in every order.
     */
    public @Nullable Memory predict(Memory before) {
        boolean hasAllRacingCalls = first().get(Arg.RACE) == calls.size() - 1;
        if (!hasAllRacingCalls || !Limits.allow(before, this)) {
            return null;
        }
        if (race() && !before.unchecked() && !isLinearizable()) {
            return null;
        }
        Memory after = null;
        for (List<Integer> order : orders()) {
            Memory memory = before;
            for (int index : order) {
                Call call = calls.get(index);
                // An undefined call of an unchecked program is taken to change nothing, unless it is killed.
                if (memory.defines(call) || (Limits.allowUndefined(memory, call) && call.has(Arg.KILL))) {
                    memory = effect(memory, call);
                } else if (!Limits.allowUndefined(memory, call)) {
                    return null;
                }
            }
            if (after != null && !before.unchecked() && !after.sameVmas(memory)) {
                return null;
            }
            after = memory;
        }
        return after;
    }

    /** Applies a call's effect. A killed call has the effect of an exit. */
    static Memory effect(Memory memory, Call call) {
        return (call.has(Arg.KILL) ? Processes.EXIT : call.rule()).effect().apply(memory, call);
    }

    /** The orders in which the calls may take effect, as lists of their indexes. For three calls: 012, 102 and 120. */
    List<List<Integer>> orders() {
        List<List<Integer>> orders = new ArrayList<>();
        for (int position = 0; position < calls.size(); position++) {
            List<Integer> order = new ArrayList<>();
            for (int index = 1; index < calls.size(); index++) {
                order.add(index);
            }
            order.add(position, 0);
            orders.add(order);
        }
        return orders;
    }

    /** Whether Linux makes these calls atomic per page. */
    private boolean isLinearizable() {
        return (first().type().access() || first().type().invisible() || orderedByOnePage())
                && calls.stream().allMatch(Step::atomicPerPage)
                && !seesHalfOfMunmap()
                && calls.stream()
                        .skip(1)
                        .noneMatch(call ->
                                exposesIntermediateState(first(), call) || exposesIntermediateState(call, first()));
    }

    /**
     * Whether a race can be judged if its first call works on a range. That call may reach its pages in any order, so
     * the other thread may come before it on one page and after it on another. But the checker assumes one order of the
     * calls for all pages. That assumption is safe only if the other thread uses a single page, or if no call observes
     * anything.
     */
    private boolean orderedByOnePage() {
        List<Call> others =
                calls.stream().skip(1).filter(call -> !call.type().invisible()).toList();
        boolean observesNothing = calls.stream()
                .noneMatch(call -> call.type().access() || call.type().has(CallFlag.FILLS));
        return observesNothing
                || others.stream().allMatch(call -> call.type().access() && samePage(call, others.get(0)));
    }

    /**
     * Whether two accesses could see an munmap half done. It removes the VMA before the PTEs. In between, an access
     * that needs the kernel fails, while a later one through a PTE still succeeds.
     */
    private boolean seesHalfOfMunmap() {
        if (first().type() != CallType.MUNMAP && !first().has(Arg.SHRINK)) {
            return false;
        }
        long accessesOfProcess = calls.stream()
                .filter(call -> call.type().access() && call.mm() == first().mm())
                .count();
        return accessesOfProcess > 1;
    }

    private static boolean samePage(Call first, Call other) {
        return first.type().takes(Arg.VA) == other.type().takes(Arg.VA)
                && first.va() == other.va()
                && first.get(Arg.OFF) == other.get(Arg.OFF);
    }

    /** An access is atomic if it is one instruction. Of the other calls, only {@code vmlck} is not. */
    private static boolean atomicPerPage(Call call) {
        boolean oneInstruction = call.len() == 1 && !call.has(Arg.GRANULES) && call.type() != CallType.READ;
        return call.type().access() ? oneInstruction : call.type() != CallType.VMLCK;
    }

    /** Whether one call passes through a state that the other could see, and that no order of the two explains. */
    private static boolean exposesIntermediateState(Call call, Call other) {
        // open(2) promises no coherence between O_DIRECT and a mapping that is used at the same time.
        if (call.type() == CallType.FILE_WRITE && call.is(Arg.IO, "direct")) {
            return true;
        }
        if (other.type().invisible()) {
            return false;
        }
        if (call.type() == CallType.MREMAP_FAR) {
            // The pages are away from their address for a moment.
            return call.mm() == other.mm();
        }
        // The call keeps a reference to a page, and uses it later, when it may no longer be mapped.
        if (call.type().has(CallFlag.HOLDS_PAGE)) {
            return true;
        }
        // The call copies a granule in pieces. If either call writes that granule, a read may see mixed bytes.
        if (call.type().has(CallFlag.TEARS)
                && call.get(Arg.GRANULE) == other.get(Arg.GRANULE)
                && other.type().access()
                && (call.type().takes(Arg.DATA) || other.type().takes(Arg.DATA))) {
            return true;
        }
        // A page is zapped before it gets its guard marker, and reads as new in between.
        if (call.type() == CallType.GUARD_INSTALL
                && call.mm() == other.mm()
                && other.type().access()) {
            return call.range().overlaps(other.range());
        }
        // An mmap or mremap that has to be repeated may already have unmapped its destination.
        boolean repeated =
                call.has(Arg.FAIL_NTH) && !call.type().access() && !call.type().invisible();
        boolean movesPiecewise = call.type() == CallType.MREMAP && call.len() > 1;
        boolean mayNoticeMove = !other.type().access() || other.range().overlaps(call.destination());
        return repeated || (movesPiecewise && call.mm() == other.mm() && mayNoticeMove);
    }
}
