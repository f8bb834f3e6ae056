package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errors;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds one random program that the specification defines and the kernel supports.
 *
 * <ol>
 *   <li>It draws a {@link ProgramShape}, the choices that hold for the whole program, and a weight for each type of
 *       call. This is swarm testing: each program leaves out many types and stresses a few. With a uniform mix, the
 *       calls would keep undoing each other, and rarely reach an unusual state.
 *   <li>It repeatedly draws a type, and has a {@link CallGenerator} draw the arguments, mostly on the pages of the
 *       previous call. A call that would do nothing is mostly preceded by calls that prepare for it, such as an mmap.
 *   <li>It ends the program with calls that read back the pages that were used.
 * </ol>
 *
 * <p>The generator runs the specification alongside, in {@link #memory}. {@link #add} drops each call that is undefined
 * at its place, so the other methods can offer calls without checking them first. {@code dice.oneIn(n)} is true one
 * time in n.
 *
 * <p>{@code va} is a page number, and {@code mm} is the number of a process. An <em>access</em> is a call that only
 * reads or writes memory. A program is <em>unchecked</em> if the specification does not judge what it reads.
 */
final class ProgramGenerator {
    private static final CallType[] TYPES = CallType.values();

    /** Many drawn calls are undefined and get dropped. The generator gives up after this many draws per wanted call. */
    private static final int ATTEMPTS_PER_CALL = 20;

    private final Capabilities kernel;
    private final Dice dice;
    private final List<Call> calls = new ArrayList<>();
    private final ProgramShape shape;

    /** The pages that the end of the program reads back. */
    private final BitSet touched = new BitSet();
    /** Whether a call since the last mmap, such as a fork, may have made pages shared. */
    private boolean mayShare;

    /** The specification's state after the calls so far. */
    private Memory memory;
    /** The pages of the last call. The next call tends to use the same pages. */
    private Range focus = new Range(/* mm= */ 0, /* va= */ 0, /* len= */ 1);

    private ProgramGenerator(Call setup, ProgramShape shape, Capabilities kernel, Dice dice) {
        this.kernel = kernel;
        this.dice = dice;
        this.shape = shape;
        this.memory = Memory.initial(setup);
    }

    /**
     * Continues a program with about {@code count} calls, and then reads its pages back.
     *
     * @param favoured the types of call that get more weight
     */
    static Program after(Program start, int count, List<CallType> favoured, Capabilities kernel, Dice dice) {
        ProgramShape shape = ProgramShape.draw(start, dice);
        int[] weights = shape.drawCallWeights(start.setup(), favoured, kernel, dice);
        ProgramGenerator generator = new ProgramGenerator(start.setup(), shape, kernel, dice);
        generator.beginWith(start);
        generator.addRandomCalls(count, weights);
        return generator.finish();
    }

    /** Takes over the calls of the program that is continued. */
    private void beginWith(Program start) {
        for (Call call : start.calls()) {
            Memory after = stateAfter(call);
            if (after == null) {
                throw new IllegalArgumentException("the start of a program has an undefined call: " + call);
            }
            append(call, after);
        }
    }

    /** Adds about {@code count} calls. {@code weights} tells how often each of the {@link #TYPES} is drawn. */
    private void addRandomCalls(int count, int[] weights) {
        int wantedSize = calls.size() + count;
        for (int attempt = 0; attempt < ATTEMPTS_PER_CALL * count && calls.size() < wantedSize; attempt++) {
            CallType type = TYPES[dice.weighted(weights)];
            propose(callGenerator().near(type, focus));
        }
    }

    private CallGenerator callGenerator() {
        return new CallGenerator(memory, shape, kernel, dice);
    }

    /**
     * Adds a drawn call, or other calls that are more useful in its place.
     *
     * <p>If the call must fail in this state, it is sometimes added with the error that it must return. If its first
     * page is unmapped, an mmap usually replaces it. If it is an access that the VMA forbids, it is often preceded by a
     * call that allows the access.
     */
    private void propose(Call call) {
        Call withExpectedError = Errors.expecting(memory, call);
        // Arg.ERROR is set only if the call must fail.
        if (withExpectedError.has(Arg.ERROR) && dice.oneIn(4)) {
            boolean added = add(withExpectedError);
            if (added) {
                return;
            }
        }
        Vma vma = memory.vma(call.mm(), call.va());
        boolean needsVma = call.type().takes(Arg.VA) && call.type() != CallType.MMAP;
        if (needsVma && !dice.oneIn(8)) {
            if (!vma.mapped()) {
                add(callGenerator().on(CallType.MMAP, call.range()));
                return;
            }
            if (forbids(vma, call.type()) && dice.oneIn(2)) {
                // With its default arguments, the mprotect makes the VMA readable and writable.
                CallType allowingCall = vma.has(Vma.Flag.GUARD) ? CallType.GUARD_REMOVE : CallType.MPROTECT;
                add(callOn(allowingCall, callGenerator().wholeVma(call)));
            }
        }
        addWithPrerequisites(call, vma);
    }

    /** Whether a type of call is an access that the VMA does not permit. */
    private static boolean forbids(Vma vma, CallType type) {
        // A call writes if it stores data, or if it stores an MTE tag with the instruction STG.
        boolean writes = type.takes(Arg.DATA) || type == CallType.STG || type == CallType.GUEST_STG;
        return type.access() && !vma.permits(writes ? Vma.Flag.WRITE : Vma.Flag.READ);
    }

    /** Adds a call after the calls that its type needs. {@code vma} is the VMA at the call's first page. */
    private void addWithPrerequisites(Call call, Vma vma) {
        switch (call.type()) {
            case UFFD_MOVE -> {
                // UFFDIO_MOVE needs anonymous pages, and a registered destination that does not overlap them.
                if (vma.anonymous() && !call.range().overlaps(call.destination())) {
                    addUserfaultCall(call, call.destination(), dice.oneIn(2) ? "wp" : "missing");
                }
            }
            case UFFD_COPY, UFFD_ZERO, UFFD_POISON ->
                addUserfaultCall(call, call.range(), call.has(Arg.WP) ? "missing+wp" : "missing");
            case UFFD_CONTINUE -> addUserfaultCall(call, call.range(), "minor");
            case UFFD_PROTECT, UFFD_SCAN -> addInWpMode(call, vma);
            case NUMA_SCAN -> {
                // NUMA balancing mostly skips a page on the caller's own node, so the pages are first migrated to the
                // other node.
                add(callOn(CallType.MIGRATE, accessiblePart(focus)).with(Arg.NODE, 1));
                add(call);
            }
            case FORK -> {
                // The child's process number must be free, so any process with that number exits first.
                add(Call.of(CallType.EXIT).with(Arg.MM, call.get(Arg.CHILD)));
                add(call);
            }
            // A DMA call writes to a page that an earlier call has pinned.
            case DMA -> addOnPinnedPage(call);
            default -> addOrShorten(call);
        }
    }

    /** Adds a call that needs userfaultfd's write-protect mode, and registers its range first if need be. */
    private void addInWpMode(Call call, Vma vma) {
        boolean added = vma.has(Vma.Flag.UFFD_WP) && add(call);
        if (!added) {
            Range registered = dice.oneIn(3) ? callGenerator().wholeVma(call) : call.range();
            add(callOn(CallType.UFFD_REGISTER, registered).with(Arg.MODE, "wp"));
            add(call);
        }
    }

    /** Adds a call on the first pinned page of its process. Adds nothing if no page is pinned. */
    private void addOnPinnedPage(Call call) {
        for (int va = 0; va < memory.pages(); va++) {
            if (memory.vma(call.mm(), va).has(Vma.Flag.PINNED)) {
                add(call.with(Arg.VA, va));
                return;
            }
        }
    }

    /** Adds a call. If it is undefined, perhaps because it spans VMAs, it is tried again on its first VMA alone. */
    private void addOrShorten(Call call) {
        if (!add(call)) {
            int restOfVma = callGenerator().wholeVma(call).end() - call.va();
            add(call.with(Arg.LEN, Math.min(call.len(), restOfVma)));
        }
    }

    /**
     * Adds a userfaultfd call that fills {@code range}. Before it come calls that empty the range and register it. The
     * {@code mode} of the registration is {@code missing}, {@code wp}, {@code missing+wp} or {@code minor}.
     */
    private void addUserfaultCall(Call call, Range range, String mode) {
        if (!isSupported(call)) {
            return;
        }
        addCallToEmpty(range, call, mode);
        boolean registered =
                add(callGenerator().on(CallType.UFFD_REGISTER, range).with(Arg.MODE, mode));
        add(call);
        // A range in write-protect mode stays registered. In the other modes, it is usually unregistered again.
        if (registered && !mode.equals("wp") && !dice.oneIn(3)) {
            add(callOn(CallType.UFFD_UNREGISTER, range));
        }
    }

    /** Usually adds a call that removes the pages from a range, so that {@code userfaultCall} can fill the range. */
    private void addCallToEmpty(Range range, Call userfaultCall, String mode) {
        boolean anonymous = memory.vma(range.mm(), range.va()).anonymous();
        if (userfaultCall.type() == CallType.UFFD_MOVE && (dice.oneIn(2) || !anonymous)) {
            // The destination becomes a new anonymous VMA, with PROT_MTE if the source has that flag.
            boolean sourceTagged =
                    memory.vma(userfaultCall.mm(), userfaultCall.va()).has(Vma.Flag.MTE);
            add(callOn(CallType.MMAP, range).with(Arg.MTE, sourceTagged));
        } else if (!dice.oneIn(4)) {
            // MADV_REMOVE also drops the pages from the page cache. A minor fault needs them there, so that mode uses
            // MADV_DONTNEED.
            boolean removed = !mode.equals("minor") && add(callOn(CallType.REMOVE, range));
            if (!removed) {
                add(callOn(CallType.DONTNEED, range));
            }
        }
    }

    /**
     * Ends the program, and returns it. Sometimes the last pages used are swapped out. Then each process reads back its
     * pages, if the specification judges this program's reads. Last, each process checks the accounting of mlock or
     * hugetlb, if the program has used them.
     */
    private Program finish() {
        if (memory.unchecked()) {
            // The specification does not judge the reads of this program, so nothing is read back.
            touched.clear();
        } else if (dice.oneIn(shape.largeRange() ? 6 : 2)) {
            swapOut(focus);
        }
        boolean locksPages = calls.stream().anyMatch(call -> call.type() == CallType.MLOCK);
        // VMLCK compares the count of locked pages with the specification. For an unchecked program or hugetlb pages,
        // MUNMAP_ALL is used instead, which unmaps everything.
        CallType accountingCheck = memory.unchecked() || memory.hugetlb() ? CallType.MUNMAP_ALL : CallType.VMLCK;
        for (int mm = 0; mm < Memory.PROCESSES; mm++) {
            if (memory.alive(mm)) {
                readTouchedPages(mm);
            }
            if (locksPages || memory.hugetlb()) {
                add(Call.of(accountingCheck).with(Arg.MM, mm));
            }
        }
        return new Program(memory.setup(), calls);
    }

    /**
     * Adds calls that swap a range out. {@code MADV_PAGEOUT} sees only mapped pages, so the pages of a file are mapped
     * first. {@code MADV_PAGEOUT} also skips shared pages, so a forced reclaim may follow it.
     */
    private void swapOut(Range range) {
        // The process may have exited, and hugetlb pages cannot be swapped.
        if (!memory.alive(range.mm()) || memory.hugetlb()) {
            return;
        }
        if (memory.vma(range.mm(), range.va()).fileBacked()) {
            add(callOn(CallType.POPULATE_READ, range));
        }
        add(callOn(CallType.PAGEOUT, range));
        if (mayShare && range.len() <= ProgramShape.MAX_ACCESS && dice.oneIn(2)) {
            add(callOn(CallType.RECLAIM, range));
        }
    }

    /** Reads back each stretch of readable pages that the program has used. */
    private void readTouchedPages(int mm) {
        int first = 0;
        while (first < memory.pages()) {
            int end = first;
            while (end < memory.pages() && isTouchedAndReadable(mm, end)) {
                end++;
            }
            readBack(new Range(mm, first, end - first));
            first = end + 1;
        }
    }

    private boolean isTouchedAndReadable(int mm, int va) {
        return touched.get(va) && memory.vma(mm, va).permits(Vma.Flag.READ);
    }

    /**
     * Reads pages back. If the program uses KVM guests, a guest first loads the MTE tags (LDG), since only a guest sees
     * the tags of a VMA without {@code PROT_MTE}.
     */
    private void readBack(Range range) {
        if (shape.guests()) {
            add(callOn(CallType.GUEST_LDG, range));
        }
        add(callOn(CallType.READ, range));
        if (memory.setup().has(Arg.TRACKING)) {
            // With TRACKING, userfaultfd also write-protects unpopulated pages. Ask pagemap which pages are protected.
            add(callOn(CallType.UFFD_PROTECTED, range));
        }
    }

    /** Appends a call if it is defined and supported, and leaves a process alive. Returns whether it did. */
    private boolean add(Call call) {
        if (!isSupported(call)) {
            return false;
        }
        Memory after = stateAfter(call);
        if (after == null || IntStream.range(0, Memory.PROCESSES).noneMatch(after::alive)) {
            return false;
        }
        if (call.type() == CallType.CHECKED_LOAD) {
            // A checked load compares the pointer's MTE tag with the memory's tag. Without PROT_MTE it is only an
            // ordinary load, so it is dropped.
            if (!memory.unchecked() && !memory.vma(call.mm(), call.va()).has(Vma.Flag.MTE)) {
                return false;
            }
            // Read the memory's tag with LDG first, unless the last call has just done so. If the kernel has lost the
            // tag, the report then names the wrong tag, which is clearer than a failed tag check.
            Call ldg = call.as(CallType.LDG);
            if (calls.isEmpty() || !calls.get(calls.size() - 1).equals(ldg)) {
                calls.add(ldg);
            }
        }
        append(call, after);
        return true;
    }

    /** Appends a call that is known to be defined, and updates the fields that describe the program so far. */
    private void append(Call call, Memory after) {
        memory = after;
        calls.add(call);
        if (CallTable.row(call.type()).has(CallRow.Flag.SHARES)) {
            mayShare = true;
        } else if (call.type() == CallType.MMAP) {
            mayShare = false;
        }
        if (call.type().takes(Arg.VA)) {
            // After a call that moves pages, the focus mostly follows them.
            boolean followsMove = call.type().takes(Arg.TO) && !dice.oneIn(4);
            focus = followsMove ? call.destination() : call.range();
            touched.set(focus.va(), accessiblePart(focus).end());
        }
    }

    /** Returns the specification's state after one more call, or null if the call is undefined here. */
    private @Nullable Memory stateAfter(Call call) {
        return new Step(call).predict(memory);
    }

    /** Whether the kernel has every feature that a call needs. */
    private boolean isSupported(Call call) {
        return kernel.lacks(memory.setup(), call) == null;
    }

    /** Returns the first pages of a range, at most as many as one read or write of this program may cover. */
    private Range accessiblePart(Range range) {
        return new Range(range.mm(), range.va(), Math.min(range.len(), shape.maxAccess()));
    }

    /** Returns a call on a range, with all other arguments at their defaults. */
    private static Call callOn(CallType type, Range range) {
        return AddressSpace.on(Call.of(type), range);
    }
}
