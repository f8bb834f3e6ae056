package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallRow.Condition;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.CallTable.Part;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.Move.Destination;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The {@link Move}s that the kernel supports and a state allows. {@link AddressSpace#then} may still refuse a few. The
 * search makes further moves after the {@code stateChanging} ones.
 */
public record AvailableMoves(List<Move> all, List<Move> stateChanging) {
    private static final Map<MoveFilter, AvailableMoves> CACHE = new ConcurrentHashMap<>();

    public static AvailableMoves of(Capabilities kernel, State state) {
        return CACHE.computeIfAbsent(
                MoveFilter.of(kernel, state),
                filter -> new AvailableMoves(
                        filter.byEachProcess(MoveCatalog.ALL), filter.byEachProcess(MoveCatalog.STATE_CHANGING)));
    }

    /**
     * Every {@link Move} that the search can try: each call of the {@link CallTable} with its defaults, and in variants
     * that differ in one flag or mode.
     */
    private static final class MoveCatalog {
        /** With more variants than this, the default included, only the default call is made on every part. */
        private static final int FEW_VARIANTS = 4;

        private static final Set<Arg> NOT_VARIED =
                EnumSet.of(Arg.MM, Arg.CHILD, Arg.ERROR, Arg.KILL, Arg.VARY, Arg.MOVE);

        /** The moves that {@code calls.txt} marks with "builds". */
        static final List<Move> STATE_CHANGING = CallTable.stateChangingCalls().stream()
                .map(builder -> new Move(
                        builder.call(),
                        builder.part(),
                        destinations(builder.call().type()).get(0)))
                .toList();

        static final List<Move> ALL = Stream.concat(
                        STATE_CHANGING.stream(), Stream.of(CallType.values()).flatMap(MoveCatalog::movesOfType))
                .filter(move -> !move.equals(Move.NO_CALL))
                .toList();

        private MoveCatalog() {}

        private static Stream<Move> movesOfType(CallType type) {
            List<Call> variants = variants(type);
            List<Part> parts = parts(type);
            List<Move> moves = new ArrayList<>();
            for (Call call : variants) {
                boolean isDefaultCall = call.equals(variants.get(0));
                boolean onEachPart = isDefaultCall || variants.size() <= FEW_VARIANTS;
                List<Part> partsOfCall = onEachPart ? parts : parts.subList(0, 1);
                for (Part part : partsOfCall) {
                    for (Destination destination : destinations(type)) {
                        moves.add(new Move(call, part, destination));
                    }
                }
            }
            return moves.stream();
        }

        private static List<Call> variants(CallType type) {
            Call defaultCall = Call.of(type);
            Set<Call> variants = new LinkedHashSet<>(List.of(defaultCall));
            for (Arg arg : type.args()) {
                if (!NOT_VARIED.contains(arg)) {
                    // words() is empty for a numeric argument.
                    arg.words().forEach(valueName -> variants.add(defaultCall.with(arg, valueName)));
                }
            }
            // No move makes a mapping executable. Some tests begin with an executable mapping instead.
            variants.removeIf(call -> call.is(Arg.PROT, "rx"));
            if (type == CallType.PUNCH || type == CallType.TRUNCATE) {
                // This variant cuts the file in the middle of a page.
                variants.add(defaultCall.with(Arg.GRANULE, Content.GRANULES / 2));
            }
            return List.copyOf(variants);
        }

        /** Every variant is made on the first of these parts. */
        private static List<Part> parts(CallType type) {
            boolean namesPages = type.takes(Arg.VA) || type.takes(Arg.OFF);
            if (!namesPages) {
                return List.of(Part.WHOLE);
            }
            return type.takes(Arg.LEN)
                    ? List.of(Part.WHOLE, Part.HEAD, Part.INNER, Part.TAIL)
                    : List.of(Part.HEAD, Part.INNER, Part.TAIL);
        }

        /** A call that relocates no pages gets one dummy destination. */
        private static List<Destination> destinations(CallType type) {
            if (type == CallType.MREMAP) {
                return List.of(Destination.FAR, Destination.BESIDE, Destination.WITHIN);
            }
            return type.takes(Arg.TO) ? List.of(Destination.BESIDE, Destination.WITHIN) : List.of(Destination.BESIDE);
        }
    }

    /**
     * Decides which moves are possible in a {@link State}. The decision depends only on the components, so
     * {@link AvailableMoves} caches the moves for each filter.
     */
    private record MoveFilter(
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
            boolean hasUserfaultfdRange =
                    start.get("vma").name().startsWith("uffd") || start.is("neighbour=userfaultfd");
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

        /**
         * Only the first process makes a call on the file or on the whole system: any other would have the same effect.
         */
        private boolean allows(Move move) {
            CallType type = move.type();
            CallRow row = CallTable.row(type);
            // An invisible call changes no data and no VMA.
            boolean actsOnFileOrSystem = !type.takes(Arg.VA) && (type.isInvisibleToProcess() || type.takes(Arg.OFF));
            boolean isWorthTrying = type == CallType.SLEEP
                    || type == CallType.READ
                    || row.weight().forConditions(conditions) > 0;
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
}
