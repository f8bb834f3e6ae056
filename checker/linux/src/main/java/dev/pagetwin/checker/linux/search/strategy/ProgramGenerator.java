package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallRow.Condition;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dice;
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
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Builds one random program that the specification defines and the kernel supports.
 *
 * <p>This is swarm testing: each program leaves out many types of call and stresses a few, which reaches deep states that
 * a uniform mix keeps undoing. Calls tend to use the pages of the call before them.
 */
final class ProgramGenerator {
    private static final CallType[] TYPES = CallType.values();
    /** The most pages that one access uses. */
    private static final int MAX_ACCESS = 32;
    /** The limit in a range of PMDs, where longer accesses would only cost time. */
    private static final int MAX_ACCESS_IF_LARGE = 4;

    private static final int ATTEMPTS_PER_CALL = 20;
    private static final int FEW_FILES = 2, SOME_FILES = 6, MOSTLY_FILES = 40;

    private final Capabilities kernel;
    private final Dice dice;
    private final List<Call> calls = new ArrayList<>();
    /** The weight of each type of call, by its ordinal. */
    private final int[] weights;

    /** The weight of each value of {@link Arg#MAP}. */
    private final int[] backings;
    /** How many mappings in four have {@code PROT_MTE}. */
    private final int taggedInFour;
    /** Whether the program stores few different values, so that KSM can merge its pages. */
    private final boolean fewValues;

    /** How many ranges in eight have the size of a folio. */
    private final int wholeFoliosInEight;

    private final int maxAccess;
    private final boolean wide;
    private final boolean guests;

    private final BitSet touched = new BitSet();
    /** Whether pages may have become shared since the last mmap. */
    private boolean sharing;

    private Memory memory;
    /** The pages of the last call, which the next one tends to use. */
    private Range focus = new Range(0, 0, 1);

    /** Draws the traits of a program. The features that {@code model} uses become likely. */
    private ProgramGenerator(Capabilities kernel, Dice dice, Program model) {
        Call setup = model.setup();
        this.kernel = kernel;
        this.dice = dice;

        this.memory = Memory.initial(setup);
        this.maxAccess = setup.get(Arg.PAGES) > 8 * MAX_ACCESS ? MAX_ACCESS_IF_LARGE : MAX_ACCESS;

        this.wide = model.uses(Arg.WIDE) || !setup.has(Arg.LOW) && dice.oneIn(setup.has(Arg.HUGETLB) ? 4 : 10);
        int files = drawFileWeight(model, dice);
        this.backings = setup.is(Arg.FILE, "text")
                ? new int[] {1, 1, 12, 0}
                : new int[] {12, 2 * files, dice.of(0, 1, 3) * files, dice.oneIn(12) ? 6 : 0};
        this.guests = model.calls().stream().anyMatch(call -> call.type().byGuest());
        if (guests) {
            this.taggedInFour = dice.of(0, 0, 0, 2);
        } else if (maxAccess < MAX_ACCESS) {
            this.taggedInFour = dice.of(4, 2, 0, 0, 0);
        } else {
            this.taggedInFour = dice.of(4, 4, 4, 2, 1, 0, 0);
        }
        this.fewValues = dice.oneIn(taggedInFour < 4 ? 2 : 8);
        this.wholeFoliosInEight = setup.has(Arg.ORDER) ? dice.of(maxAccess < MAX_ACCESS ? 7 : 2, 5, 7) : 0;
        Set<CallRow.Condition> conditions = Condition.of(setup, kernel.pmdOrder(), files > 0, fewValues, wide);
        if (guests) {
            conditions.add(Condition.GUEST);
        }
        this.weights = CallWeights.draw(dice, conditions);
    }

    /** Draws how often the program maps its file; 0 for never. */
    private static int drawFileWeight(Program model, Dice dice) {
        if (model.setup().has(Arg.FILE)) {
            return MOSTLY_FILES;
        }
        return model.uses(Arg.MAP) ? SOME_FILES : dice.of(0, 0, 0, FEW_FILES, SOME_FILES, MOSTLY_FILES, MOSTLY_FILES);
    }

    /** The part of a range that accesses use. */
    private Range accessed(Range range) {
        return new Range(range.mm(), range.va(), Math.min(range.len(), maxAccess));
    }

    /** Makes a type of call a common one in this program, unless it is slow or the program has no guests for it. */
    private void favour(CallType type) {
        if (!CallTable.row(type).has(CallRow.Flag.SLOW) && (guests || !type.byGuest())) {
            weights[type.ordinal()] = Math.max(weights[type.ordinal()], CallWeights.COMMON);
        }
    }

    /** Reads pages back. Only a guest sees the tags of an untagged VMA. */
    private void readBack(Range range) {
        if (guests) {
            add(on(CallType.GUEST_LDG, range));
        }
        add(on(CallType.READ, range));
        if (memory.setup().has(Arg.TRACKING)) {
            add(on(CallType.UFFD_PROTECTED, range));
        }
    }

    /** Continues a program with about {@code count} calls, and then reads its pages back. */
    static Program after(Program start, int count, List<CallType> favoured, Capabilities kernel, Dice dice) {
        ProgramGenerator generator = new ProgramGenerator(kernel, dice, start);
        favoured.forEach(generator::favour);
        for (Call call : start.calls()) {
            generator.append(
                    call,
                    Optional.ofNullable(new Step(call).predict(generator.memory))
                            .orElseThrow());
        }
        for (int attempt = 0;
                attempt < ATTEMPTS_PER_CALL * count
                        && generator.calls.size() < start.calls().size() + count;
                attempt++) {
            generator.propose(generator.draw(TYPES[dice.weighted(generator.weights)]));
        }
        return generator.finish();
    }

    /** Swaps pages out. {@code MADV_PAGEOUT} sees only mapped pages, and skips those that are mapped twice. */
    private void evict(Range range) {
        if (memory.alive(range.mm()) && !memory.hugetlb()) {
            if (memory.vma(range.mm(), range.va()).fileBacked()) {
                add(on(CallType.POPULATE_READ, range));
            }
            add(on(CallType.PAGEOUT, range));
            if (sharing && range.len() <= MAX_ACCESS && dice.oneIn(2)) {
                add(on(CallType.RECLAIM, range));
            }
        }
    }

    /** Appends a call if it is defined and supported, and leaves a process alive. */
    private boolean add(Call call) {
        Memory after = kernel.lacks(memory.setup(), call) == null ? new Step(call).predict(memory) : null;
        if (after == null || IntStream.range(0, Memory.PROCESSES).noneMatch(after::alive)) {
            return false;
        }
        // Without PROT_MTE a checked load is only a slower load.
        if (call.type() == CallType.CHECKED_LOAD
                && !memory.unchecked()
                && !memory.vma(call.mm(), call.va()).has(Vma.Flag.MTE)) {
            return false;
        }
        // A wrong tag should show as that, and not as a wrong tag check.
        Call ldg = call.type() == CallType.CHECKED_LOAD ? call.as(CallType.LDG) : null;
        if (ldg != null && (calls.isEmpty() || !calls.get(calls.size() - 1).equals(ldg))) {
            calls.add(ldg);
        }
        append(call, after);
        return true;
    }

    private void append(Call call, Memory after) {
        memory = after;
        calls.add(call);
        sharing = CallTable.row(call.type()).has(CallRow.Flag.SHARES) || sharing && call.type() != CallType.MMAP;
        if (call.type().takes(Arg.VA)) {
            focus = call.type().takes(Arg.TO) && !dice.oneIn(4) ? call.destination() : call.range();
            touched.set(focus.va(), Math.min(focus.end(), focus.va() + maxAccess));
        }
    }

    /** The program, at whose end every process reads back what it has. */
    private Program finish() {
        if (memory.unchecked()) {
            touched.clear();
        } else if (dice.oneIn(maxAccess < MAX_ACCESS ? 6 : 2)) {
            evict(focus);
        }
        boolean counted = memory.hugetlb() || calls.stream().anyMatch(call -> call.type() == CallType.MLOCK);
        for (int mm = 0; mm < Memory.PROCESSES; mm++) {
            if (memory.alive(mm)) {
                readTouchedPages(mm);
            }
            if (counted) {
                add(Call.of(memory.unchecked() || memory.hugetlb() ? CallType.MUNMAP_ALL : CallType.VMLCK)
                        .with(Arg.MM, mm));
            }
        }
        return new Program(memory.setup(), calls);
    }

    private void readTouchedPages(int mm) {
        int first = 0;
        while (first < memory.pages()) {
            int end = first;
            while (end < memory.pages()
                    && touched.get(end)
                    && memory.vma(mm, end).permits(Vma.Flag.READ)) {
                end++;
            }
            readBack(new Range(mm, first, end - first));
            first = end + 1;
        }
    }

    /** Adds a call, mostly after the calls that it needs in order to do something. */
    private void propose(Call call) {
        Call refused = Errors.expecting(memory, call);
        if (refused.has(Arg.ERROR) && dice.oneIn(4) && add(refused)) {
            return;
        }
        Vma vma = memory.vma(call.mm(), call.va());
        boolean writes =
                call.type().takes(Arg.DATA) || call.type() == CallType.STG || call.type() == CallType.GUEST_STG;
        if (call.type().takes(Arg.VA) && call.type() != CallType.MMAP && !dice.oneIn(8)) {
            if (!vma.mapped()) {
                add(redraw(CallType.MMAP, call.range()));
                return;
            }
            if (call.type().access() && !vma.permits(writes ? Vma.Flag.WRITE : Vma.Flag.READ) && dice.oneIn(2)) {
                add(on(vma.has(Vma.Flag.GUARD) ? CallType.GUARD_REMOVE : CallType.MPROTECT, sameVma(call)));
            }
        }
        addWithPrerequisites(call, vma);
    }

    /** Adds a call after the calls that its type needs. {@code vma} has its first page. */
    private void addWithPrerequisites(Call call, Vma vma) {
        switch (call.type()) {
            case UFFD_MOVE -> {
                if (vma.anonymous() && !call.range().overlaps(call.destination())) {
                    userfault(call, call.destination(), dice.oneIn(2) ? "wp" : "missing");
                }
            }
            case UFFD_COPY, UFFD_ZERO, UFFD_POISON ->
                userfault(call, call.range(), call.has(Arg.WP) ? "missing+wp" : "missing");
            case UFFD_CONTINUE -> userfault(call, call.range(), "minor");
            case UFFD_PROTECT, UFFD_SCAN -> {
                if (!vma.has(Vma.Flag.UFFD_WP) || !add(call)) {
                    add(on(CallType.UFFD_REGISTER, dice.oneIn(3) ? sameVma(call) : call.range())
                            .with(Arg.MODE, "wp"));
                    add(call);
                }
            }
            case NUMA_SCAN -> {
                // A page on the caller's own node is mostly left alone.
                add(on(CallType.MIGRATE, accessed(focus)).with(Arg.NODE, 1));
                add(call);
            }
            case FORK -> {
                add(Call.of(CallType.EXIT).with(Arg.MM, call.get(Arg.CHILD)));
                add(call);
            }
            case DMA ->
                IntStream.range(0, memory.pages())
                        .filter(va -> memory.vma(call.mm(), va).has(Vma.Flag.PINNED))
                        .findFirst()
                        .ifPresent(va -> add(call.with(Arg.VA, va)));
            default -> {
                if (!add(call)) {
                    add(call.with(Arg.LEN, Math.min(call.len(), sameVma(call).end() - call.va())));
                }
            }
        }
    }

    /** Empties and registers the range that a call of userfaultfd fills. */
    private void userfault(Call call, Range range, String mode) {
        if (kernel.lacks(memory.setup(), call) != null) {
            return;
        }
        if (call.type() == CallType.UFFD_MOVE
                && (dice.oneIn(2) || !memory.vma(range.mm(), range.va()).anonymous())) {
            add(on(CallType.MMAP, range)
                    .with(Arg.MTE, memory.vma(call.mm(), call.va()).has(Vma.Flag.MTE)));
        } else if (!dice.oneIn(4) && (mode.equals("minor") || !add(on(CallType.REMOVE, range)))) {
            add(on(CallType.DONTNEED, range));
        }
        boolean registered = add(redraw(CallType.UFFD_REGISTER, range).with(Arg.MODE, mode));
        add(call);
        if (registered && !mode.equals("wp") && !dice.oneIn(3)) {
            add(on(CallType.UFFD_UNREGISTER, range));
        }
    }

    /** The whole VMA that has a call's first page. */
    private Range sameVma(Call call) {
        IntPredicate continues = va -> va > 0
                && va < memory.pages()
                && memory.vma(call.mm(), va)
                        .advanced(0)
                        .equals(memory.vma(call.mm(), va - 1).advanced(1));
        int first = call.va();
        int end = first + 1;
        while (continues.test(first)) {
            first--;
        }
        while (continues.test(end)) {
            end++;
        }
        return new Range(call.mm(), first, end - first);
    }

    private static Call on(CallType type, Range range) {
        return AddressSpace.on(Call.of(type), range);
    }

    /** The process of the last call, or one time in {@code odds} any. */
    private int process(int odds) {
        int mm = dice.oneIn(odds) ? dice.below(Memory.PROCESSES) : focus.mm();
        while (!memory.alive(mm)) {
            mm = dice.below(Memory.PROCESSES);
        }
        return mm;
    }

    /** Draws a call of a type, mostly near the pages of the last call. */
    private Call draw(CallType type) {
        int mm = process(8);
        int len = length(type);
        boolean near = dice.below(8) < 6;
        int va = near ? focus.va() + (len < focus.len() ? dice.below(Math.min(focus.len(), maxAccess)) : 0) : anyPage();
        Range range = new Range(mm, fit(va, len), len);
        boolean undoes = CallTable.row(type).has(CallRow.Flag.UNDOES);
        boolean wholeVma = !type.access() && type.takes(Arg.LEN) && dice.oneIn(undoes ? 2 : 8);
        return redraw(type, wholeVma ? sameVma(on(type, range)) : range);
    }

    /** A call on a range, with its other arguments at random. */
    private Call redraw(CallType type, Range range) {
        Call call = on(type, range);
        for (Arg arg : type.args()) {
            call = call.with(arg, value(arg, call, range));
        }
        if (type == CallType.MMAP && !call.is(Arg.MAP, "shared") && !call.is(Arg.MAP, "private")) {
            call = call.with(Arg.OFF, 0);
        }
        boolean untaggable = call.has(Arg.DEVICE)
                || call.has(Arg.MAP) && memory.setup().has(Arg.FILE)
                || kernel.lacks(memory.setup(), call) != null;
        return untaggable ? call.with(Arg.MTE, false) : call;
    }

    private int length(CallType type) {
        int pages = memory.pages();
        if (!type.takes(Arg.LEN)) {
            return 1;
        }
        int len = dice.of(1, 1, 1 + dice.below(4), Math.max(1, pages >> dice.below(3)));
        if (type == CallType.COLLAPSE || dice.below(type.access() ? 24 : 8) < wholeFoliosInEight) {
            len = 1 << memory.setup().get(Arg.ORDER);
        }
        return Math.min(len, type.access() || type == CallType.UFFD_COPY ? Math.min(pages, maxAccess) : pages);
    }

    /** Draws a page. In a large range it is near an end of one half, so that calls meet. */
    private int anyPage() {
        int pages = memory.pages();
        return pages <= 4 * MAX_ACCESS
                ? dice.below(pages)
                : Math.floorMod(dice.of(0, pages / 2) + dice.below(12) - 4, pages);
    }

    /** Draws where to move a range: often right beside it, where VMAs merge. */
    private int destination(Range source) {
        int to = source.va();
        for (int attempt = 0; attempt < 6 && Math.abs(to - source.va()) < source.len(); attempt++) {
            to = fit(
                    dice.of(anyPage(), anyPage(), source.end(), Math.max(0, source.va() - source.len())), source.len());
        }
        return to;
    }

    /** Moves a range into the test range, and mostly aligns it if its length is a power of two. Returns its first page. */
    private int fit(int va, int len) {
        int aligned = Integer.bitCount(len) == 1 && !dice.oneIn(6) ? va & -len : va;
        return Math.min(aligned, memory.pages() - len);
    }

    /** Draws one argument of a call whose earlier arguments are set. */
    private int value(Arg arg, Call call, Range range) {
        CallType type = call.type();
        Vma vma = memory.vma(range.mm(), range.va());
        return switch (arg) {
            case MM,
                    VA,
                    LEN,
                    SHRINK,
                    BEYOND,
                    WAIT,
                    FAIL_NTH,
                    ERROR,
                    VA_TAG,
                    TO_TAG,
                    RACE,
                    KILL,
                    DELAY,
                    RESUME,
                    RESUME_FLUSH -> call.get(arg);
            case IO -> memory.setup().has(Arg.FILE) ? dice.weighted(2, 1, 1) : 0;
            case OFF ->
                dice.oneIn(6)
                        ? fit(anyPage(), range.len())
                        : Math.min(vma.fileBacked() ? vma.offset() : range.va(), memory.pages() - range.len());
            case TO -> type == CallType.MREMAP && dice.oneIn(8) ? range.va() : destination(range);
            case CHILD -> (range.mm() + 1 + dice.below(Memory.PROCESSES - 1)) % Memory.PROCESSES;
            case GROW -> call.get(Arg.TO) == range.va() || dice.oneIn(5) ? dice.logarithmic(4) : 0;
            case DONTUNMAP -> call.has(Arg.GROW) || memory.hugetlb() ? 0 : dice.below(2);
            case ENDS_WP -> vma.has(Vma.Flag.UFFD_WP) && kernel.has(Feature.UFFD_ENDS_WP) ? 1 : 0;
            case NORESERVE -> dice.oneIn(memory.unchecked() ? 3 : 20) ? 1 : 0;
            case GROWSDOWN -> memory.unchecked() && !memory.hugetlb() && !call.has(Arg.MAP) && dice.oneIn(4) ? 1 : 0;
            case DEVICE -> mayMapDevice(call) && dice.oneIn(4) ? 1 : 0;
            case WIDE ->
                wide && range.end() == memory.pages() && !call.has(Arg.POPULATE) && !call.has(Arg.DEVICE) ? 1 : 0;
            case COUNT -> dice.oneIn(6) ? 70 : dice.logarithmic(3);
            case PROT ->
                type == CallType.MMAP || !vma.has(Vma.Flag.WRITE) ? dice.weighted(14, 1, 1) : dice.weighted(2, 4, 1);
            case MTE -> dice.below(type == CallType.MMAP ? 4 : 12) < taggedInFour ? 1 : 0;
            case MAP -> dice.weighted(backings);
            case POPULATE -> dice.oneIn(type == CallType.MMAP ? 8 : 2) ? 1 : 0;
            case GRANULE -> fewValues ? 0 : dice.of(0, 0, 0, 1, arg.max(), dice.below(Content.GRANULES));
            case GRANULES -> {
                int left = Content.GRANULES - call.get(Arg.GRANULE);
                yield fewValues ? 1 : dice.of(1, 1, left, dice.logarithmic(left));
            }
            case DATA, TAG -> {
                if (fewValues) {
                    yield dice.below(2);
                }
                yield dice.oneIn(10) ? 0 : dice.below(arg.max() + 1);
            }
            case VARY -> fewValues ? 0 : dice.of(1, 1, 2);
            case WP -> dice.below(4) < (type == CallType.UFFD_PROTECT ? 3 : 1) ? 1 : 0;
            case ORDER ->
                dice.of(
                        0,
                        type == CallType.THP ? memory.setup().get(arg) : 0,
                        dice.below(memory.setup().get(arg) + 1));
            case CUT -> dice.oneIn(4) ? 1 : 0;
            case NODE -> dice.oneIn(4) ? 0 : 1;
            case SMALLER -> memory.setup().get(arg);
            case VIA -> dice.weighted(24, 8, 1);
            case MOVE, PFN -> arg.min();
            case SWAP ->
                dice.oneIn(4)
                        ? dice.of(0, 1, 2, arg.parse("file"))
                        : memory.setup().get(arg);
            default -> dice.below(arg.max() + 1);
        };
    }

    private boolean mayMapDevice(Call mmap) {
        return memory.unchecked()
                && !memory.hugetlb()
                && mmap.has(Arg.MAP)
                && kernel.has(Feature.DEVICE)
                && memory.pages() <= 2 * MAX_ACCESS;
    }
}
