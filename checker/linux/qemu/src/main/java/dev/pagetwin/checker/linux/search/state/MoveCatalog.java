package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.CallTable.Part;
import dev.pagetwin.checker.linux.search.state.Move.Destination;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Lists every {@link Move} that the search knows, generated from the {@link CallTable}. {@link AvailableMoves} selects
 * from this catalog the moves that are possible in one state.
 *
 * <p>Each type of call appears with its default arguments, and in <em>variants</em> that differ from these in one flag
 * or mode. For example, mremap appears as {@code mremap} and as {@code mremap dontunmap=yes}, on the whole folio and on
 * parts of it, and with several destinations.
 */
final class MoveCatalog {
    /**
     * If a call has at most this many variants, each variant is made on each part of the folio. With more variants,
     * only the default call is made on each part, and the other variants use only the first of the {@link #parts}.
     */
    private static final int FEW_VARIANTS = 4;

    /** The arguments that make no variants of a call. */
    private static final Set<Arg> NOT_VARIED = EnumSet.of(Arg.MM, Arg.CHILD, Arg.ERROR, Arg.KILL, Arg.VARY, Arg.MOVE);

    /** The few moves that put pages into other states. */
    static final List<Move> STATE_CHANGING = CallTable.builders().stream()
            .map(builder -> new Move(
                    builder.call(),
                    builder.part(),
                    destinations(builder.call().type()).get(0)))
            .toList();

    /** All moves, beginning with those that put pages into other states. */
    static final List<Move> ALL = Stream.concat(
                    STATE_CHANGING.stream(), Stream.of(CallType.values()).flatMap(MoveCatalog::movesOfType))
            .filter(move -> !move.equals(Move.NO_CALL))
            .toList();

    private MoveCatalog() {}

    /** Returns the moves of one type of call: its variants, on parts of the folio, with each destination. */
    private static Stream<Move> movesOfType(CallType type) {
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

    /** Returns the default call, followed by its variants. */
    private static List<Call> variants(CallType type) {
        Call defaultCall = Call.of(type);
        Set<Call> variants = new LinkedHashSet<>(List.of(defaultCall));
        for (Arg arg : type.args()) {
            if (!NOT_VARIED.contains(arg)) {
                arg.words().forEach(valueName -> variants.add(defaultCall.with(arg, valueName)));
            }
        }
        // No move makes a mapping executable. The start states with file=text test executable mappings.
        variants.removeIf(call -> call.is(Arg.PROT, "rx"));
        if (type == CallType.PUNCH || type == CallType.TRUNCATE) {
            // This variant cuts the file in the middle of a page.
            variants.add(defaultCall.with(Arg.GRANULE, Content.GRANULES / 2));
        }
        return List.copyOf(variants);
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
}
