package dev.pagetwin.spec.syscall;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One call, or a race: a first call, and the calls that another thread makes while the first is in progress.
 *
 * <p>A race must be linearizable per page: for each page, the first call takes effect before, between or after the others.
 */
public record Step(List<Call> calls) {
    /** Calls that share a file descriptor or a global setting, so that two of a group cannot overlap. */
    private static final List<Set<CallType>> EXCLUSIVE = List.of(
            EnumSet.of(CallType.PIN, CallType.DMA, CallType.UNPIN),
            EnumSet.of(CallType.TRUNCATE, CallType.FILE_WRITE),
            EnumSet.of(CallType.TRUNCATE, CallType.PIN),
            EnumSet.of(CallType.SWAPOFF),
            EnumSet.of(CallType.THP),
            EnumSet.of(CallType.ZSWAP),
            EnumSet.of(CallType.NUMA_SCAN),
            EnumSet.of(CallType.TUNE, CallType.KSM),
            EnumSet.of(CallType.HOLD, CallType.RELEASE));

    /** Even an unchecked program cannot make these unless they are defined. */
    private static final Set<CallType> GUARDED =
            EnumSet.of(CallType.SETUP, CallType.FORK, CallType.DMA, CallType.SPLIT, CallType.MUNMAP_ALL);

    /** The calls whose result tells which pages were empty. */
    private static final Set<CallType> FILLS = EnumSet.of(CallType.UFFD_COPY, CallType.UFFD_ZERO, CallType.UFFD_MOVE);

    /** The kernel copies their granule with several instructions, so another access can tear it. */
    private static final Set<CallType> COPIES = EnumSet.of(
            CallType.VM_READ,
            CallType.VM_WRITE,
            CallType.MEM_READ,
            CallType.MEM_WRITE,
            CallType.FILE_READ,
            CallType.FILE_WRITE,
            CallType.DMA);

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
                || race() && !mayOverlap(before)
                || first().has(Arg.KILL) && !killable(before)
                || !Settings.consistent(before.setup())) {
            return null;
        }
        Memory after = null;
        for (List<Integer> order : orders()) {
            Memory memory = before;
            for (int index : order) {
                Call call = calls.get(index);
                if (memory.defines(call) || tolerated(memory, call) && call.has(Arg.KILL)) {
                    memory = effect(memory, call);
                } else if (!tolerated(memory, call)) {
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

    private static boolean tolerated(Memory memory, Call call) {
        return memory.unchecked()
                && memory.fits(call)
                && !GUARDED.contains(call.type())
                && !(call.has(Arg.WIDE) && call.has(Arg.POPULATE));
    }

    static Memory effect(Memory memory, Call call) {
        return (call.has(Arg.KILL) ? Processes.EXIT : call.type().rule())
                .effect()
                .apply(memory, call);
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

    /** A killed call reports nothing, so it must be one that other processes cannot notice. */
    private boolean killable(Memory before) {
        return !race()
                && switch (first().type()) {
                    case READ, MMAP, MUNMAP, MPROTECT, MREMAP, MLOCK, DONTNEED, FREE, GUARD_INSTALL, UFFD_MOVE, PIN ->
                        true;
                    case THP, ZSWAP, NUMA_SCAN, KSM, TUNE, FORK, FORK_IDLE, PTRACE_PEEK, PTRACE_POKE, MUNMAP_ALL ->
                        false;
                    default -> first().type().invisible() || before.unchecked();
                };
    }

    private boolean mayOverlap(Memory before) {
        int mm = calls.get(1).mm();
        return before.alive(mm)
                && calls.stream().noneMatch(call -> call.type() == CallType.MUNMAP_ALL)
                && calls.stream()
                        .skip(1)
                        .allMatch(call -> call.mm() == mm
                                && call.type() != CallType.EXIT
                                && !call.has(Arg.RACE)
                                && !call.has(Arg.KILL)
                                && !excludes(call))
                && (before.unchecked() || linearizable());
    }

    private boolean excludes(Call other) {
        return EXCLUSIVE.stream().anyMatch(group -> group.contains(first().type()) && group.contains(other.type()));
    }

    private boolean linearizable() {
        return (first().type().access() || first().type().invisible() || orderedByOnePage())
                && calls.stream().allMatch(Step::atomicPerPage)
                && !seesHalfOfMunmap()
                && calls.stream().skip(1).noneMatch(call -> disturbs(first(), call) || disturbs(call, first()));
    }

    /**
     * A call on a range reaches its pages in any order. An observation rules out orders for all pages at once, which is
     * right only if the other thread uses a single page. Without observations every order stays possible.
     */
    private boolean orderedByOnePage() {
        List<Call> others =
                calls.stream().skip(1).filter(call -> !call.type().invisible()).toList();
        return calls.stream().noneMatch(call -> call.type().access() || FILLS.contains(call.type()))
                || others.stream().allMatch(call -> call.type().access() && samePage(call, others.get(0)));
    }

    /** munmap drops the VMA before its PTEs. In between, an access that needs the kernel fails and a later one may not. */
    private boolean seesHalfOfMunmap() {
        return first().type() == CallType.MUNMAP
                && calls.stream()
                                .filter(call -> call.type().access() && call.mm() == first().mm())
                                .count()
                        > 1;
    }

    private static boolean samePage(Call one, Call other) {
        return one.type().takes(Arg.VA) == other.type().takes(Arg.VA)
                && one.va() == other.va()
                && one.get(Arg.OFF) == other.get(Arg.OFF);
    }

    private static boolean atomicPerPage(Call call) {
        boolean oneInstruction = call.len() == 1 && !call.has(Arg.GRANULES) && call.type() != CallType.READ;
        return call.type().access() ? oneInstruction : call.type() != CallType.VMLCK;
    }

    /** Whether one call passes through a state that the other could see, and that no order of the two explains. */
    private static boolean disturbs(Call call, Call other) {
        if (other.type().invisible()) {
            return false;
        }
        if (call.type() == CallType.DETOUR) {
            return call.mm() == other.mm();
        }
        // A pipe or dma-buf holds the page itself, so it shows what is written after the page has left the file.
        if (call.type() == CallType.FILE_SPLICE || call.type() == CallType.FILE_UDMABUF) {
            return true;
        }

        if (COPIES.contains(call.type())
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
