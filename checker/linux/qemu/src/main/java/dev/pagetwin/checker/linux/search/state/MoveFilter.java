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
 * Decides which moves are possible in a {@link State}. The decision depends only on the components, so
 * {@link AvailableMoves} caches the moves for each filter.
 */
record MoveFilter(
        Capabilities kernel,
        Set<Condition> conditions,
        Set<Integer> processes,
        boolean hasUserfaultfdRange,
        boolean hasPinnedPage) {
    /** The data and the tag differ from what most pages hold at first, so that a lost write shows. */
    private static final int NEW_DATA = 40;

    private static final int NEW_TAG = 12;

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
        // Some calls have a weight above 0 only in an unchecked program. Assume one, to keep these calls.
        Set<Condition> conditions = Condition.ofSetup(mapping.setup().with(Arg.UNCHECKED, true), kernel.pmdOrder());
        conditions.add(Condition.FEW_VALUES);
        if (Mapping.mapsFile(mapping.mmap())) {
            conditions.add(Condition.FILES);
        }
        if (mapping.mmap().has(Arg.WIDE)) {
            conditions.add(Condition.WIDE);
        }
        if (start.is("guest=tagging")) {
            conditions.add(Condition.GUEST);
        }
        return conditions;
    }

    List<Move> byEachProcess(List<Move> moves) {
        return processes.stream()
                .flatMap(mm -> moves.stream().map(move -> move.with(Arg.MM, mm)))
                .map(move -> move.with(Arg.DATA, NEW_DATA).with(Arg.TAG, NEW_TAG))
                .filter(this::allows)
                .distinct()
                .toList();
    }

    /** Only the first process makes a call on the file or on the whole system: any other would have the same effect. */
    private boolean allows(Move move) {
        CallType type = move.type();
        CallRow row = CallTable.row(type);
        // An invisible call changes no data and no VMA.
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

    private boolean kernelSupports(Call call) {
        Call defaultSetup = Call.of(CallType.SETUP);
        return kernel.missingFeatureFor(defaultSetup, call) == null;
    }

    private boolean isPrepared(CallRow row) {
        return switch (row.type()) {
            case DMA, UNPIN -> hasPinnedPage;
            case EXIT -> processes.size() > 1;
            case UFFD_REGISTER -> true;
            default -> hasUserfaultfdRange || !row.family().equals("uffd");
        };
    }
}
