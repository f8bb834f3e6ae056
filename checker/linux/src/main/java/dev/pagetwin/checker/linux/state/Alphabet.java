package dev.pagetwin.checker.linux.state;

import dev.pagetwin.checker.linux.calls.CallRow;
import dev.pagetwin.checker.linux.calls.CallRow.Condition;
import dev.pagetwin.checker.linux.calls.CallTable;
import dev.pagetwin.checker.linux.calls.CallTable.Part;
import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.state.Move.Destination;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Content;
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
 * The moves that can follow a state, from the call table. {@link AddressSpace#then} may still refuse a few.
 *
 * @param all each call with each of its flags and modes, on the whole folio and on its parts, by each process
 * @param builders those of them that lead to other page states
 */
public record Alphabet(List<Move> all, List<Move> builders) {
    /** A call with more variants makes only its plain one on parts of a folio. */
    private static final int FEW_VARIANTS = 4;

    private static final Set<Arg> FIXED = EnumSet.of(Arg.MM, Arg.CHILD, Arg.ERROR, Arg.KILL, Arg.VARY);
    private static final Map<Context, Alphabet> KNOWN = new ConcurrentHashMap<>();

    /** All that an alphabet depends on. */
    private record Context(
            Capabilities kernel,
            Set<Condition> conditions,
            Set<Integer> processes,
            boolean registered,
            boolean pinned) {

        /** A call applies where random programs would draw it. One on the file or the system needs only one caller. */
        boolean allows(Move move) {
            CallType type = move.type();
            CallRow row = CallTable.row(type);
            boolean global = !type.takes(Arg.VA) && (type.invisible() || type.takes(Arg.OFF));
            return (type == CallType.SLEEP
                            || type == CallType.READ
                            || row.weight().in(conditions) > 0)
                    && (!global || move.call().mm() == Collections.min(processes))
                    && (registered || !row.family().equals("uffd") || type == CallType.UFFD_REGISTER)
                    && (pinned || type != CallType.DMA && type != CallType.UNPIN)
                    && (type != CallType.EXIT || processes.size() > 1)
                    && kernel.lacks(Call.of(CallType.SETUP), move.call().with(Arg.SWAP, kernel.anySwapDevice()))
                            == null;
        }

        List<Move> byEachProcess(List<Move> moves) {
            // The data and the tag differ from those of the start state, so that a lost write shows.
            return processes.stream()
                    .flatMap(mm -> moves.stream().map(move -> move.with(Arg.MM, mm)))
                    .map(move -> move.with(Arg.DATA, 40).with(Arg.TAG, 12))
                    .filter(this::allows)
                    .distinct()
                    .toList();
        }
    }

    private static final List<Move> BUILDERS = CallTable.builders().stream()
            .map(builder -> new Move(
                    builder.call(),
                    builder.part(),
                    destinations(builder.call().type()).get(0)))
            .toList();

    private static final List<Move> MOVES = Stream.concat(
                    BUILDERS.stream(), Stream.of(CallType.values()).flatMap(Alphabet::moves))
            .filter(move -> !move.equals(Move.IDLE))
            .toList();

    public static Alphabet of(Capabilities kernel, State state) {
        StartState start = state.start();
        Mapping mapping = Mapping.of(kernel, start.values());
        Set<Condition> conditions = Condition.of(
                mapping.setup().with(Arg.UNCHECKED, true),
                kernel.pmdOrder(),
                Mapping.mapsFile(mapping.mmap()),
                true,
                mapping.mmap().has(Arg.WIDE));
        if (start.is("guest=tagging")) {
            conditions.add(Condition.GUEST);
        }
        Set<Integer> processes =
                new TreeSet<>(start.is("sharing=forked,tail-forked,mapped-twice") ? Set.of(0, 1) : Set.of(0));
        boolean registered = start.get("vma").name().startsWith("uffd") || start.is("neighbour=userfaultfd");
        boolean pinned = start.is("sharing=pinned");
        for (Move move : state.moves()) {
            registered |= move.type() == CallType.UFFD_REGISTER;
            pinned |= move.type() == CallType.PIN;
            if (move.type() == CallType.FORK) {
                // A third process would add calls, and no new kind of sharing.
                processes.addAll(Set.of(0, 1));
            } else if (move.type() == CallType.EXIT && processes.size() > 1) {
                processes.remove(move.call().mm());
            }
        }
        return KNOWN.computeIfAbsent(
                new Context(kernel, conditions, processes, registered, pinned),
                context -> new Alphabet(context.byEachProcess(MOVES), context.byEachProcess(BUILDERS)));
    }

    private static Stream<Move> moves(CallType type) {
        List<Call> variants = variants(type);
        List<Part> parts = !type.takes(Arg.VA) && !type.takes(Arg.OFF)
                ? List.of(Part.WHOLE)
                : type.takes(Arg.LEN)
                        ? List.of(Part.WHOLE, Part.HEAD, Part.INNER, Part.TAIL)
                        : List.of(Part.HEAD, Part.INNER, Part.TAIL);
        return variants.stream()
                .flatMap(call -> parts.stream()
                        .limit(variants.size() <= FEW_VARIANTS || call.equals(variants.get(0)) ? parts.size() : 1)
                        .flatMap(part -> destinations(type).stream().map(to -> new Move(call, part, to))));
    }

    private static List<Destination> destinations(CallType type) {
        return type == CallType.MREMAP
                ? List.of(Destination.FAR, Destination.BESIDE, Destination.WITHIN)
                : type.takes(Arg.TO) ? List.of(Destination.BESIDE, Destination.WITHIN) : List.of(Destination.BESIDE);
    }

    /** The plain call, and those that differ from it in one choice. */
    private static List<Call> variants(CallType type) {
        Call plain = Call.of(type);
        Set<Call> variants = new LinkedHashSet<>(List.of(plain));
        for (Arg arg : type.args()) {
            if (!FIXED.contains(arg)) {
                arg.words().forEach(word -> variants.add(plain.with(arg, word)));
            }
        }
        if (type == CallType.PUNCH || type == CallType.TRUNCATE) {
            variants.add(plain.with(Arg.GRANULE, Content.GRANULES / 2));
        }
        return List.copyOf(variants);
    }
}
