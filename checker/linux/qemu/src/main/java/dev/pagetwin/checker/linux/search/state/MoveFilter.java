package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallRow.Condition;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides which moves are possible at one point of a kernel test. A {@link Move} is a call on a part of the folio under
 * test, such as "mprotect the head page". The point of the test is a {@link State}: a start state, which describes how
 * the folio was prepared, and the moves made since.
 *
 * <p>The decision depends only on this record's components. Many states have equal filters, so {@link AvailableMoves}
 * caches the moves for each filter.
 *
 * @param conditions the properties of the test's program, such as mapping a file. From these, the {@link CallTable}
 *     computes a <em>weight</em> for each type of call. A weight of 0 means that the call is not tried in this program
 * @param processes the numbers of the live processes that make moves: 0, 1 or both
 */
record MoveFilter(
        Capabilities kernel,
        Set<Condition> conditions,
        Set<Integer> processes,
        boolean hasUserfaultfdRange,
        boolean hasPinnedPage) {
    /**
     * The data and the tag that moves store. Both differ from what most pages hold at first, so that a lost write
     * shows.
     */
    private static final int NEW_DATA = 40;

    private static final int NEW_TAG = 12;

    /** Derives the filter of a state: first from its start state, and then from the moves made since. */
    static MoveFilter of(Capabilities kernel, State state) {
        StartState start = state.start();
        Set<Condition> conditions = conditionsOf(kernel, start);
        boolean hasSecondProcess = start.is("sharing=forked,tail-forked,mapped-twice");
        Set<Integer> processes = new TreeSet<>(hasSecondProcess ? Set.of(0, 1) : Set.of(0));
        boolean hasUserfaultfdRange = start.get("vma").name().startsWith("uffd") || start.is("neighbour=userfaultfd");
        boolean hasPinnedPage = start.is("sharing=pinned");
        for (Move move : state.moves()) {
            hasUserfaultfdRange |= move.type() == CallType.UFFD_REGISTER;
            hasPinnedPage |= move.type() == CallType.PIN;
            if (move.type() == CallType.FORK) {
                // Only processes 0 and 1 make moves. A third process would add moves, but no new kind of sharing.
                processes.addAll(Set.of(0, 1));
            } else if (move.type() == CallType.EXIT && processes.size() > 1) {
                processes.remove(move.call().mm());
            }
        }
        return new MoveFilter(kernel, conditions, processes, hasUserfaultfdRange, hasPinnedPage);
    }

    private static Set<Condition> conditionsOf(Capabilities kernel, StartState start) {
        Mapping mapping = Mapping.of(kernel, start.values());
        // Some calls have a weight above 0 only if the program is unchecked (the specification does not judge its
        // reads). Assume that it is, to keep these calls.
        Set<Condition> conditions = Condition.ofSetup(mapping.setup().with(Arg.UNCHECKED, true), kernel.pmdOrder());
        conditions.add(Condition.FEW_VALUES);
        if (Mapping.mapsFile(mapping.mmap())) {
            conditions.add(Condition.FILES);
        }
        if (mapping.mmap().has(Arg.WIDE)) {
            conditions.add(Condition.WIDE);
        }
        // In these start states, a KVM guest stores tags.
        if (start.is("guest=tagging")) {
            conditions.add(Condition.GUEST);
        }
        return conditions;
    }

    /** Returns a copy of each move for each of the processes, without the copies that {@link #allows} refuses. */
    List<Move> byEachProcess(List<Move> moves) {
        return processes.stream()
                .flatMap(mm -> moves.stream().map(move -> move.with(Arg.MM, mm)))
                // Set the values that the move stores, if it stores any.
                .map(move -> move.with(Arg.DATA, NEW_DATA).with(Arg.TAG, NEW_TAG))
                .filter(this::allows)
                .distinct()
                .toList();
    }

    /**
     * Whether a move is possible. That requires all of the following:
     *
     * <ul>
     *   <li>Its call has a weight above 0, or is a sleep or a read.
     *   <li>If the call acts on the file or on the whole system, the first process makes it. Any other process would
     *       have the same effect.
     *   <li>Earlier calls have prepared what the call works on.
     *   <li>The kernel supports the call.
     * </ul>
     */
    private boolean allows(Move move) {
        CallType type = move.type();
        CallRow row = CallTable.row(type);
        // A call without an address acts on the file if it takes an offset. It acts on the whole system if it is
        // "invisible", that is, if it changes no data and no VMA.
        boolean actsOnFileOrSystem = !type.takes(Arg.VA) && (type.isInvisibleToProcess() || type.takes(Arg.OFF));
        boolean isWorthTrying =
                type == CallType.SLEEP || type == CallType.READ || row.weight().forConditions(conditions) > 0;
        boolean isRedundant = actsOnFileOrSystem && move.call().mm() != Collections.min(processes);
        if (!isWorthTrying || isRedundant) {
            return false;
        }
        // If the call names a swap device, ask about a device that this kernel has.
        Call call = move.call().with(Arg.SWAP, kernel.anySwapDevice());
        return isPrepared(row) && kernelSupports(call);
    }

    /** Whether the kernel can make a call in a program with default settings. */
    private boolean kernelSupports(Call call) {
        Call defaultSetup = Call.of(CallType.SETUP);
        return kernel.missingFeatureFor(defaultSetup, call) == null;
    }

    /** Whether earlier calls have made what a call works on: a pin, a second process or a userfaultfd range. */
    private boolean isPrepared(CallRow row) {
        return switch (row.type()) {
            case DMA, UNPIN -> hasPinnedPage;
            case EXIT -> processes.size() > 1;
            case UFFD_REGISTER -> true;
            // The other userfaultfd calls need a registered range. All remaining calls need nothing.
            default -> hasUserfaultfdRange || !row.family().equals("uffd");
        };
    }
}
