package dev.pagetwin.checker.linux.search.strategy.random;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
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
 * A random test program that the {@link ProgramGenerator} is still building. The draft applies each call to the
 * specification, and so knows the VMAs at each place. A call is <em>undefined</em> if the specification does not say
 * what it does in that state. {@link #tryAdd} drops such calls, so the generator need not check its calls first.
 */
final class ProgramDraft {
    /** The random choices that hold for the whole program. */
    private final ProgramShape shape;

    private final Capabilities kernel;
    private final Dice dice;
    private final List<Call> calls = new ArrayList<>();

    /** The specification's state after the calls so far. */
    private Memory memory;

    /** The pages of the last call that has an address. The next call tends to use the same pages. */
    private Range lastRange = new Range(/* mm= */ 0, /* va= */ 0, /* len= */ 1);

    /** The {@link #accessiblePart} of each range that was {@link #lastRange}. The program's ending reads it back. */
    private final BitSet touched = new BitSet();

    /** Whether a call since the last mmap, such as a fork, may have made pages shared. */
    private boolean mayHaveSharedPages;

    ProgramDraft(Call setup, ProgramShape shape, Capabilities kernel, Dice dice) {
        this.kernel = kernel;
        this.dice = dice;
        this.shape = shape;
        this.memory = Memory.initial(setup);
    }

    /** Appends the calls of {@code start}, a program that the random calls are to continue. */
    void beginWith(Program start) {
        for (Call call : start.calls()) {
            Memory after = stateAfter(call);
            if (after == null) {
                throw new IllegalArgumentException("the start of a program has an undefined call: " + call);
            }
            append(call, after);
        }
    }

    /**
     * Appends a call if it is defined and supported, and leaves a process alive. A checked load has one more condition.
     * Returns whether the call was appended.
     */
    boolean tryAdd(Call call) {
        if (!isSupported(call)) {
            return false;
        }
        Memory after = stateAfter(call);
        if (after == null || IntStream.range(0, Memory.PROCESSES).noneMatch(after::isAlive)) {
            return false;
        }
        if (call.type() == CallType.CHECKED_LOAD) {
            // A checked load compares the pointer's MTE tag with the memory's tag. Without PROT_MTE it is only an
            // ordinary load, so it is dropped. The exception is an "unchecked" program, which may make calls that the
            // specification does not model. Its VMAs are only a guess, so the load is kept.
            if (!memory.isUnchecked() && !memory.vma(call.mm(), call.va()).has(Vma.Flag.MTE)) {
                return false;
            }
            // Read the memory's tag with LDG first, unless the last call has just done so. If the kernel has lost the
            // tag, the report then names the wrong tag, which is clearer than a failed tag check.
            Call ldg = call.withType(CallType.LDG);
            if (calls.isEmpty() || !calls.getLast().equals(ldg)) {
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
            mayHaveSharedPages = true;
        } else if (call.type() == CallType.MMAP) {
            mayHaveSharedPages = false;
        }
        if (call.type().takes(Arg.VA)) {
            // If the call moves pages, as mremap does, the next call mostly uses their new address.
            boolean continuesAtDestination = call.type().takes(Arg.TO) && !dice.oneIn(4);
            lastRange = continuesAtDestination ? call.destination() : call.range();
            touched.set(lastRange.va(), accessiblePart(lastRange).end());
        }
    }

    /** Returns the specification's state after one more call, or null if the call is undefined here. */
    private @Nullable Memory stateAfter(Call call) {
        return new Step(call).predictVmas(memory);
    }

    /** Whether the kernel has every feature that a call needs. */
    boolean isSupported(Call call) {
        return kernel.missingFeatureFor(memory.setup(), call) == null;
    }

    /** Returns the first pages of a range, at most as many as one read or write of this program may cover. */
    Range accessiblePart(Range range) {
        return new Range(range.mm(), range.va(), Math.min(range.len(), shape.maxAccessPages()));
    }

    /** Returns the generator of calls for the current state. */
    CallGenerator callGenerator() {
        return new CallGenerator(memory, shape, kernel, dice);
    }

    Program program() {
        return new Program(memory.setup(), calls);
    }

    int callCount() {
        return calls.size();
    }

    boolean hasCallOfType(CallType type) {
        return calls.stream().anyMatch(call -> call.type() == type);
    }

    Memory memory() {
        return memory;
    }

    Range lastRange() {
        return lastRange;
    }

    boolean hasTouched(int va) {
        return touched.get(va);
    }

    void forgetTouchedPages() {
        touched.clear();
    }

    boolean mayHaveSharedPages() {
        return mayHaveSharedPages;
    }
}
