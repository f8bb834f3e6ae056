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
 * The {@link Move}s that a search may make in a state of memory. A move is a system call whose pages are given relative
 * to <em>the folio</em>, the range of pages under test: for example its head page, or the whole of it. The moves are
 * generated from the {@link CallTable}, and filtered by what the kernel supports and the state allows. {@link
 * AddressSpace#then} may still refuse a few.
 *
 * <p>The <em>plain</em> call has the default for each argument. A <em>variant</em> differs from the plain call in one
 * flag or mode. The call table gives each type of call a <em>weight</em>, which says how often random programs make it.
 * The weight depends on {@link Condition}s, which are properties of the program such as mapping a file.
 *
 * @param all each variant of each call, on the whole folio and on its parts, by each process
 * @param builders the few moves that put pages into other states. The search makes further moves after these.
 */
public record Alphabet(List<Move> all, List<Move> builders) {
    /**
     * If a call has at most this many variants, each variant is made on each part of the folio. With more variants,
     * only the plain call is made on each part, and the other variants use only the first of the {@link #parts}.
     */
    private static final int FEW_VARIANTS = 4;

    /**
     * The data and the tag that moves store. Both differ from the contents of a start state, so that a lost write
     * shows.
     */
    private static final int NEW_DATA = 40;

    private static final int NEW_TAG = 12;

    /** The arguments that make no variants of a call. */
    private static final Set<Arg> NOT_VARIED = EnumSet.of(Arg.MM, Arg.CHILD, Arg.ERROR, Arg.KILL, Arg.VARY, Arg.MOVE);

    private static final Map<Context, Alphabet> CACHE = new ConcurrentHashMap<>();

    /**
     * All that an alphabet depends on. Many states have the same context, so it is the key of the cache.
     *
     * @param conditions the properties of the program on which the weights in the call table depend
     * @param processes the numbers of the live processes
     * @param registered whether a range is registered with userfaultfd
     * @param pinned whether a page is pinned
     */
    private record Context(
            Capabilities kernel,
            Set<Condition> conditions,
            Set<Integer> processes,
            boolean registered,
            boolean pinned) {

        /**
         * Whether a move belongs to the alphabet. Its call must have a weight above 0 in the call table (sleep and read
         * always count), and the kernel must support it. A call on the file or the whole system has the same effect
         * from any process, so only the first process makes it.
         */
        boolean allows(Move move) {
            CallType type = move.type();
            CallRow row = CallTable.row(type);
            // A call without an address acts on the file if it takes an offset. It acts on the whole system if it is
            // "invisible", that is, if it changes no data and no VMA.
            boolean actsOnFileOrSystem = !type.takes(Arg.VA) && (type.invisible() || type.takes(Arg.OFF));
            boolean hasWeightOrIsAlwaysAllowed = type == CallType.SLEEP
                    || type == CallType.READ
                    || row.weight().in(conditions) > 0;
            boolean isRedundant = actsOnFileOrSystem && move.call().mm() != Collections.min(processes);
            if (!hasWeightOrIsAlwaysAllowed || isRedundant) {
                return false;
            }
            // If the call names a swap device, ask about a device that this kernel has.
            Call call = move.call().with(Arg.SWAP, kernel.anySwapDevice());
            return isPrepared(row) && kernelSupports(call);
        }

        private boolean kernelSupports(Call call) {
            return kernel.lacks(Call.of(CallType.SETUP), call) == null;
        }

        /** Whether earlier calls have made what a call works on: a pin, a second process or a userfaultfd range. */
        private boolean isPrepared(CallRow row) {
            return switch (row.type()) {
                case DMA, UNPIN -> pinned;
                case EXIT -> processes.size() > 1;
                case UFFD_REGISTER -> true;
                // The other userfaultfd calls need a registered range. All remaining calls need nothing.
                default -> registered || !row.family().equals("uffd");
            };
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
    }

    /** The candidates for {@link #builders}, before they are filtered for a state. */
    private static final List<Move> BUILDERS = CallTable.builders().stream()
            .map(builder -> new Move(
                    builder.call(),
                    builder.part(),
                    destinations(builder.call().type()).get(0)))
            .toList();

    /** The candidates for {@link #all}, before they are filtered for a state. */
    private static final List<Move> MOVES = Stream.concat(
                    BUILDERS.stream(), Stream.of(CallType.values()).flatMap(Alphabet::moves))
            // IDLE stands for making no call at all.
            .filter(move -> !move.equals(Move.IDLE))
            .toList();

    /** Returns the moves that apply in a state on a kernel. */
    public static Alphabet of(Capabilities kernel, State state) {
        // Find the context of the state: first from its start state, and then from the moves made since.
        StartState start = state.start();
        Mapping mapping = Mapping.of(kernel, start.values());
        // UNCHECKED and fewValues are set so that the calls which need these two conditions get a weight too.
        Set<Condition> conditions = Condition.of(
                mapping.setup().with(Arg.UNCHECKED, true),
                kernel.pmdOrder(),
                Mapping.mapsFile(mapping.mmap()),
                /* fewValues= */ true,
                mapping.mmap().has(Arg.WIDE));
        if (start.is("guest=tagging")) {
            conditions.add(Condition.GUEST);
        }
        // is() tests whether the start state has any of the listed values.
        boolean hasSecondProcess = start.is("sharing=forked,tail-forked,mapped-twice");
        Set<Integer> processes = new TreeSet<>(hasSecondProcess ? Set.of(0, 1) : Set.of(0));
        boolean registered = start.get("vma").name().startsWith("uffd") || start.is("neighbour=userfaultfd");
        boolean pinned = start.is("sharing=pinned");
        for (Move move : state.moves()) {
            registered |= move.type() == CallType.UFFD_REGISTER;
            pinned |= move.type() == CallType.PIN;
            if (move.type() == CallType.FORK) {
                // Only processes 0 and 1 make moves. A third process would add moves, but no new kind of sharing.
                processes.addAll(Set.of(0, 1));
            } else if (move.type() == CallType.EXIT && processes.size() > 1) {
                processes.remove(move.call().mm());
            }
        }
        return CACHE.computeIfAbsent(
                new Context(kernel, conditions, processes, registered, pinned),
                context -> new Alphabet(context.byEachProcess(MOVES), context.byEachProcess(BUILDERS)));
    }

    /** Returns the moves of one type of call: its variants, on parts of the folio, with each destination. */
    private static Stream<Move> moves(CallType type) {
        List<Call> variants = variants(type);
        List<Part> parts = parts(type);
        List<Move> moves = new ArrayList<>();
        for (Call call : variants) {
            boolean onEachPart = variants.size() <= FEW_VARIANTS || call.equals(variants.get(0));
            for (Part part : onEachPart ? parts : parts.subList(0, 1)) {
                for (Destination destination : destinations(type)) {
                    moves.add(new Move(call, part, destination));
                }
            }
        }
        return moves.stream();
    }

    /**
     * Returns the parts of the folio that a type of call can act on. Every variant is made on the first of these parts.
     */
    private static List<Part> parts(CallType type) {
        if (!type.takes(Arg.VA) && !type.takes(Arg.OFF)) {
            return List.of(Part.WHOLE);
        }
        return type.takes(Arg.LEN)
                ? List.of(Part.WHOLE, Part.HEAD, Part.INNER, Part.TAIL)
                : List.of(Part.HEAD, Part.INNER, Part.TAIL);
    }

    /** Returns where a type of call may move pages. A call that moves none gets one destination, which it ignores. */
    private static List<Destination> destinations(CallType type) {
        if (type == CallType.MREMAP) {
            return List.of(Destination.FAR, Destination.BESIDE, Destination.WITHIN);
        }
        return type.takes(Arg.TO) ? List.of(Destination.BESIDE, Destination.WITHIN) : List.of(Destination.BESIDE);
    }

    /** Returns the plain call, followed by its variants. */
    private static List<Call> variants(CallType type) {
        Call plain = Call.of(type);
        Set<Call> variants = new LinkedHashSet<>(List.of(plain));
        for (Arg arg : type.args()) {
            if (!NOT_VARIED.contains(arg)) {
                // words() lists the names of the values of a flag or a mode.
                arg.words().forEach(word -> variants.add(plain.with(arg, word)));
            }
        }
        // No move makes a mapping executable. The start states with file=text test executable mappings.
        variants.removeIf(call -> call.is(Arg.PROT, "rx"));
        if (type == CallType.PUNCH || type == CallType.TRUNCATE) {
            // This variant cuts the file in the middle of a page.
            variants.add(plain.with(Arg.GRANULE, Content.GRANULES / 2));
        }
        return List.copyOf(variants);
    }
}
