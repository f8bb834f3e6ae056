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
 * Lists every {@link Move} that the search for kernel bugs can try. A move is a call on a part of the folio under test,
 * such as "mprotect the head page". The list is generated from the {@link CallTable}, which describes each type of
 * call. {@link AvailableMoves} then selects the moves that are possible at a given point of a test.
 *
 * <p>Each type of call appears with its default arguments, and in <em>variants</em> that differ from these in one flag
 * or mode. For example, mremap appears as {@code mremap} and as {@code mremap dontunmap=yes}, on the whole folio and on
 * parts of it, and with several destinations.
 */
final class MoveCatalog {
    /**
     * If a type of call has at most this many variants, the default included, then each variant is made on each part of
     * the folio. If it has more, only the default call is made on each part. The other variants then use one part only.
     */
    private static final int FEW_VARIANTS = 4;

    /** The arguments that keep their default in all variants. */
    private static final Set<Arg> NOT_VARIED = EnumSet.of(Arg.MM, Arg.CHILD, Arg.ERROR, Arg.KILL, Arg.VARY, Arg.MOVE);

    /**
     * The few moves with which the search brings pages into new states. {@code calls.txt} marks them with "builds".
     */
    static final List<Move> STATE_CHANGING = CallTable.stateChangingCalls().stream()
            .map(builder -> new Move(
                    builder.call(),
                    builder.part(),
                    destinations(builder.call().type()).get(0)))
            .toList();

    /** All moves, beginning with {@link #STATE_CHANGING}. */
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

    /** Returns the default call, followed by its variants. */
    private static List<Call> variants(CallType type) {
        Call defaultCall = Call.of(type);
        Set<Call> variants = new LinkedHashSet<>(List.of(defaultCall));
        for (Arg arg : type.args()) {
            if (!NOT_VARIED.contains(arg)) {
                // words() lists the named values of a flag or mode. It is empty for a numeric argument.
                arg.words().forEach(valueName -> variants.add(defaultCall.with(arg, valueName)));
            }
        }
        // No move makes a mapping executable. Some tests begin with an executable mapping instead.
        variants.removeIf(call -> call.is(Arg.PROT, "rx"));
        if (type == CallType.PUNCH || type == CallType.TRUNCATE) {
            // This variant cuts the file in the middle of a page. GRANULE is a position within the page.
            variants.add(defaultCall.with(Arg.GRANULE, Content.GRANULES / 2));
        }
        return List.copyOf(variants);
    }

    /**
     * Returns the parts of the folio that a type of call can act on. Every variant is made on the first of these parts.
     */
    private static List<Part> parts(CallType type) {
        boolean namesPages = type.takes(Arg.VA) || type.takes(Arg.OFF);
        if (!namesPages) {
            return List.of(Part.WHOLE);
        }
        // A call without a length acts on a single page.
        return type.takes(Arg.LEN)
                ? List.of(Part.WHOLE, Part.HEAD, Part.INNER, Part.TAIL)
                : List.of(Part.HEAD, Part.INNER, Part.TAIL);
    }

    /** Returns where a type of call may put the pages. A call that relocates no pages gets one dummy destination. */
    private static List<Destination> destinations(CallType type) {
        if (type == CallType.MREMAP) {
            return List.of(Destination.FAR, Destination.BESIDE, Destination.WITHIN);
        }
        return type.takes(Arg.TO) ? List.of(Destination.BESIDE, Destination.WITHIN) : List.of(Destination.BESIDE);
    }
}
