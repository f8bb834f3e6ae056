package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.CallRow;
import dev.pagetwin.checker.kernel.calls.CallRow.Condition;
import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.checker.kernel.calls.CallTable.Part;
import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Content;
import dev.pagetwin.spec.syscall.Errors;
import dev.pagetwin.spec.syscall.Memory;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Range;
import dev.pagetwin.spec.syscall.Step;
import dev.pagetwin.spec.syscall.Vma;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The calls that can follow a program, from the call table. */
final class Alphabet {
    /** A call with more variants makes only its plain one on parts of a folio. */
    private static final int FEW_VARIANTS = 4;

    private static final Set<Arg> FIXED = EnumSet.of(Arg.MM, Arg.CHILD, Arg.ERROR, Arg.KILL, Arg.VARY);

    private final Capabilities kernel;
    private final Root root;
    private final Memory memory;

    /** The same state in an unchecked program, which may make calls that the specification leaves open. */
    private final Memory unchecked;

    private final Map<Integer, Range> folios = new HashMap<>();

    /** A call, and the VMAs after it. {@code open} if the specification does not define it: they are then a guess. */
    record Move(Call call, Memory after, boolean open) {}

    Alphabet(Capabilities kernel, Root root, Program path) {
        this.kernel = kernel;
        this.root = root;
        this.memory = after(path);
        this.unchecked = after(new Program(path.setup().with(Arg.UNCHECKED, true), path.calls()));
    }

    static Memory after(Program path) {
        Memory memory = Memory.initial(path.setup());
        for (Call call : path.calls()) {
            Memory next = new Step(call).predict(memory);
            memory = next == null ? memory : next;
        }
        return memory;
    }

    /** The calls that build states. The specification defines them all. */
    List<Call> builders() {
        Set<Call> calls = new LinkedHashSet<>();
        for (int mm : Root.alive(memory)) {
            for (CallTable.Builder builder : CallTable.builders()) {
                if (applies(CallTable.row(builder.call().type()), mm)) {
                    calls.add(placed(filled(builder.call().with(Arg.MM, mm)), builder.part()));
                }
            }
        }
        calls.addAll(root.awaitIo(Root.alive(memory).get(0)));
        // A third process adds states, and no new kind of sharing.
        calls.removeIf(call -> !memory.defines(call) || call.is(Arg.CHILD, "C"));
        calls.removeIf(call ->
                call.has(Arg.ENDS_WP) && !memory.vma(call.mm(), call.va()).has(Vma.Flag.UFFD_WP));
        return usable(calls);
    }

    /** Every call with each of its flags and modes, on the whole folio and on its parts, by each process. */
    List<Call> all() {
        return all(any -> true);
    }

    /** Only the wanted ones of those. That is faster than to filter them. */
    List<Call> all(Predicate<Call> wanted) {
        Set<Call> calls = new LinkedHashSet<>(builders());
        for (int mm : Root.alive(memory)) {
            for (CallRow row : CallTable.rows()) {
                List<Call> variants = applies(row, mm) ? variants(row.type(), mm) : List.of();
                for (Call variant : variants) {
                    boolean everyPart = variants.size() <= FEW_VARIANTS || variant.equals(variants.get(0));
                    Stream.of(Part.values())
                            .filter(part -> everyPart || part == Part.WHOLE)
                            .forEach(part -> destinations(placed(variant, part))
                                    .forEach(call -> calls.add(Errors.expecting(memory, call))));
                }
            }
        }
        calls.removeIf(wanted.negate());
        return usable(calls);
    }

    private List<Call> usable(Set<Call> calls) {
        return calls.stream()
                .filter(call -> kernel.lacks(root.setup(), call) == null && move(call) != null)
                .toList();
    }

    /** Null if the executor cannot make the call, or no process would be left to observe its effect. */
    @Nullable
    Move move(Call call) {
        Memory defined = memory.defines(call) ? new Step(call).predict(memory) : null;
        Memory after = defined == null ? new Step(call).predict(unchecked) : defined;
        return after == null || Root.alive(after).isEmpty() ? null : new Move(call, after, defined == null);
    }

    /** A call applies where random programs would draw it. One on the file or the system needs only one caller. */
    private boolean applies(CallRow row, int mm) {
        CallType type = row.type();
        Set<Condition> conditions = Condition.of(
                root.setup(),
                kernel.pmdOrder(),
                usesFile(),
                true,
                false,
                root.mmap().has(Arg.WIDE));
        if (root.hasGuest()) {
            conditions.add(Condition.GUEST);
        }
        boolean drawn = row.weight().in(conditions) > 0;
        conditions.add(Condition.UNCHECKED);
        boolean global = !type.takes(Arg.VA) && (type.invisible() || type.takes(Arg.OFF));
        boolean needsUffd = row.family().equals("uffd") && type != CallType.UFFD_REGISTER;
        return (drawn || row.weight().in(conditions) > 0)
                && (!global || mm == Root.alive(memory).get(0))
                && (!needsUffd
                        || IntStream.range(0, memory.pages())
                                .anyMatch(va -> memory.vma(mm, va).registered()));
    }

    private boolean usesFile() {
        return mapsFile(root.mmap());
    }

    static boolean mapsFile(Call mmap) {
        return mmap.is(Arg.MAP, "shared") || mmap.is(Arg.MAP, "private");
    }

    /** The plain call, and those that differ from it in one choice. */
    private List<Call> variants(CallType type, int mm) {
        Call plain = filled((type == CallType.MMAP ? root.mmap() : Call.of(type)).with(Arg.MM, mm));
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

    /** With values that differ from the root's, so that a lost write shows. */
    private Call filled(Call call) {
        int child = IntStream.range(0, Memory.PROCESSES)
                .filter(mm -> !memory.alive(mm))
                .findFirst()
                .orElse(0);
        return call.with(Arg.DATA, 40)
                .with(Arg.TAG, 12)
                .with(Arg.NODE, 1)
                .with(Arg.CHILD, child)
                .with(Arg.SWAP, root.setup().get(Arg.SWAP));
    }

    /** The window that has most of a process's pages; after MREMAP_DONTUNMAP, the destination, but not the root's target. */
    private Range folio(int mm) {
        return folios.computeIfAbsent(
                mm,
                any -> root.windowsOf(memory, mm).stream()
                        .max(Comparator.comparingLong((Range window) -> Root.mappedPages(memory, window))
                                .thenComparingInt(window -> root.hasTarget() ? -window.va() : window.va()))
                        .orElseThrow());
    }

    private Call placed(Call call, Part part) {
        Range folio = folio(call.mm());
        int size = folio.len();
        int index = part == Part.TAIL ? size - 1 : part == Part.MIDDLE ? size / 2 : 0;
        int va = folio.va() + index;
        Vma vma = memory.vma(call.mm(), va);
        boolean anonymous = call.type() == CallType.MMAP && !mapsFile(call);
        int to = call.type() == CallType.UFFD_MOVE
                ? index == 0 ? folio.end() - 1 : folio.va()
                : root.windows().get(root.windows().size() - 1) + index;
        return call.with(Arg.VA, va)
                .with(
                        Arg.LEN,
                        part == Part.WHOLE
                                        || !call.type().takes(Arg.VA)
                                                && !call.type().takes(Arg.OFF)
                                ? size
                                : 1)
                .with(Arg.OFF, anonymous ? 0 : vma.fileBacked() ? vma.offset() : index)
                .with(Arg.TO, to);
    }

    /** Pages move to a misaligned place and to an aligned one. mremap also grows a VMA in place. */
    private List<Call> destinations(Call call) {
        List<Call> calls = new ArrayList<>(List.of(call));
        if (call.type() == CallType.MREMAP || call.type() == CallType.UFFD_MOVE && root.hasTarget()) {
            calls.add(
                    call.with(Arg.TO, root.size() + call.va() - folio(call.mm()).va()));
        }
        if (call.type() == CallType.MREMAP) {
            calls.add(call.with(Arg.TO, call.va()).with(Arg.GROW, 1).with(Arg.DONTUNMAP, false));
        }
        return calls;
    }
}
