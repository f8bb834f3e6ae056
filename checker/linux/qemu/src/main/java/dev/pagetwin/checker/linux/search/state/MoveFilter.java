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
 * Decides which moves of the {@link MoveCatalog} are possible in a state. The components are all that this depends on.
 * Many states have equal filters, so {@link AvailableMoves} caches the moves for each filter.
 *
 * @param conditions the properties of the program, such as mapping a file, on which the {@link CallTable}'s weights of
 *     calls depend
 * @param processes the numbers of the live processes
 */
record MoveFilter(
        Capabilities kernel,
        Set<Condition> conditions,
        Set<Integer> processes,
        boolean hasUserfaultfdRange,
        boolean hasPinnedPage) {
    /**
     * The data and the tag that moves store. Both differ from the contents of a start state, so that a lost write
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
        // Some calls have a weight only in a program that is unchecked, or that stores few different values. Both
        // conditions are assumed here, so that these calls are not filtered out.
        Set<Condition> conditions = Condition.of(
                mapping.setup().with(Arg.UNCHECKED, true),
                kernel.pmdOrder(),
                Mapping.mapsFile(mapping.mmap()),
                /* fewValues= */ true,
                mapping.mmap().has(Arg.WIDE));
        if (start.is("guest=tagging")) {
            conditions.add(Condition.GUEST);
        }
        return conditions;
    }

    /** Returns a copy of each move for each live process, without the copies that {@link #allows} refuses. */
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
     * Whether a move is possible. Its call must have a weight above 0 in the call table (sleep and read
     * always count), and the kernel must support it. A call on the file or the whole system has the same effect
     * from any process, so only the first process makes it.
     */
    private boolean allows(Move move) {
        CallType type = move.type();
        CallRow row = CallTable.row(type);
        // A call without an address acts on the file if it takes an offset. It acts on the whole system if it is
        // "invisible", that is, if it changes no data and no VMA.
        boolean actsOnFileOrSystem = !type.takes(Arg.VA) && (type.isInvisibleToProcess() || type.takes(Arg.OFF));
        boolean hasWeightOrIsAlwaysAllowed =
                type == CallType.SLEEP || type == CallType.READ || row.weight().forConditions(conditions) > 0;
        boolean isRedundant = actsOnFileOrSystem && move.call().mm() != Collections.min(processes);
        if (!hasWeightOrIsAlwaysAllowed || isRedundant) {
            return false;
        }
        // If the call names a swap device, ask about a device that this kernel has.
        Call call = move.call().with(Arg.SWAP, kernel.anySwapDevice());
        return isPrepared(row) && kernelSupports(call);
    }

    private boolean kernelSupports(Call call) {
        return kernel.missingFeatureFor(Call.of(CallType.SETUP), call) == null;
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
