package dev.pagetwin.checker.litmus.syscall;

import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One call, or a race: a first call, and the calls that another thread makes while the first is in progress.
 *
 * <p>A race must be linearizable per page: for each page, the first call takes effect before, between or after the
 * others.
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
     * A state with the VMAs after this step, whatever the kernel will answer; its data and tags mean nothing.
     *
     * @return null if the specification does not define the step. A race must leave the same VMAs in every order.
     */
    public @Nullable Memory predict(Memory before) {
        if (first().get(Arg.RACE) != calls.size() - 1
                || !Limits.allow(before, this)
                || race() && !before.unchecked() && !linearizable()) {
            return null;
        }
        Memory after = null;
        for (List<Integer> order : orders()) {
            Memory memory = before;
            for (int index : order) {
                Call call = calls.get(index);
                if (memory.defines(call) || Limits.allowUndefined(memory, call) && call.has(Arg.KILL)) {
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

    static Memory effect(Memory memory, Call call) {
        return (call.has(Arg.KILL) ? Processes.EXIT : call.rule()).effect().apply(memory, call);
    }

    /** The orders in which the calls may take effect, as indexes. */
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
    private boolean linearizable() {
        return (first().type().access() || first().type().invisible() || orderedByOnePage())
                && calls.stream().allMatch(Step::atomicPerPage)
                && !seesHalfOfMunmap()
                && calls.stream()
                        .skip(1)
                        .noneMatch(call ->
                                exposesIntermediateState(first(), call) || exposesIntermediateState(call, first()));
    }

    /**
     * A call on a range reaches its pages in any order. An observation rules out orders for all pages at once, which is
     * right only if the other thread uses a single page. Without observations every order stays possible.
     */
    private boolean orderedByOnePage() {
        List<Call> others =
                calls.stream().skip(1).filter(call -> !call.type().invisible()).toList();
        return calls.stream()
                        .noneMatch(call -> call.type().access() || call.type().has(CallFlag.FILLS))
                || others.stream().allMatch(call -> call.type().access() && samePage(call, others.get(0)));
    }

    /**
     * munmap drops the VMA before its PTEs. In between, an access that needs the kernel fails and a later one may not.
     */
    private boolean seesHalfOfMunmap() {
        return (first().type() == CallType.MUNMAP || first().has(Arg.SHRINK))
                && calls.stream()
                                .filter(call -> call.type().access() && call.mm() == first().mm())
                                .count()
                        > 1;
    }

    private static boolean samePage(Call first, Call other) {
        return first.type().takes(Arg.VA) == other.type().takes(Arg.VA)
                && first.va() == other.va()
                && first.get(Arg.OFF) == other.get(Arg.OFF);
    }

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
            return call.mm() == other.mm();
        }
        if (call.type().has(CallFlag.HOLDS_PAGE)) {
            return true;
        }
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
        boolean piecewise = call.type() == CallType.MREMAP && call.len() > 1;
        return repeated
                || piecewise
                        && call.mm() == other.mm()
                        && (!other.type().access() || other.range().overlaps(call.destination()));
    }
}
