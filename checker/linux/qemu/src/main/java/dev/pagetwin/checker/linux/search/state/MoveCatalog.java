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
 * Every {@link Move} that the search can try: each call of the {@link CallTable} with its defaults, and in variants
 * that differ in one flag or mode.
 */
final class MoveCatalog {
    /** With more variants than this, the default included, only the default call is made on every part. */
    private static final int FEW_VARIANTS = 4;

    private static final Set<Arg> NOT_VARIED = EnumSet.of(Arg.MM, Arg.CHILD, Arg.ERROR, Arg.KILL, Arg.VARY, Arg.MOVE);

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
