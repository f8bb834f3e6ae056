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
 * A random program under construction. {@link #tryAdd} drops a call that the specification does not define at that
 * place, so the generator need not check its calls first.
 */
final class ProgramDraft {
    private final ProgramShape shape;

    private final Capabilities kernel;
    private final Dice dice;
    private final List<Call> calls = new ArrayList<>();

    private Memory memory;

    /** The pages of the last call that has an address. */
    private Range lastRange = new Range(/* mm= */ 0, /* va= */ 0, /* len= */ 1);

    /** The pages that the program's ending reads back. */
    private final BitSet touched = new BitSet();

    private boolean mayHaveSharedPages;

    ProgramDraft(Call setup, ProgramShape shape, Capabilities kernel, Dice dice) {
        this.kernel = kernel;
        this.dice = dice;
        this.shape = shape;
        this.memory = Memory.initial(setup);
    }

    void beginWith(Program start) {
        for (Call call : start.calls()) {
            Memory after = stateAfter(call);
            if (after == null) {
                throw new IllegalArgumentException("the start of a program has an undefined call: " + call);
            }
            append(call, after);
        }
    }

    /** Returns whether the call was appended. */
    boolean tryAdd(Call call) {
        if (!isSupported(call)) {
            return false;
        }
        Memory after = stateAfter(call);
        if (after == null || IntStream.range(0, Memory.PROCESSES).noneMatch(after::isAlive)) {
            return false;
        }
        if (call.type() == CallType.CHECKED_LOAD) {
            // Without PROT_MTE, a checked load is an ordinary one. An unchecked program's VMAs are only a guess, so it
            // keeps the load.
            if (!memory.isUnchecked() && !memory.vma(call.mm(), call.va()).has(Vma.Flag.MTE)) {
                return false;
            }
            // Read the tag with LDG first: a report that names a wrong tag is clearer than a failed tag check.
            Call ldg = call.withType(CallType.LDG);
            if (calls.isEmpty() || !calls.getLast().equals(ldg)) {
                calls.add(ldg);
            }
        }
        append(call, after);
        return true;
    }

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

    /** Null if the call is undefined here. */
    private @Nullable Memory stateAfter(Call call) {
        return new Step(call).predictVmas(memory);
    }

    boolean isSupported(Call call) {
        return kernel.missingFeatureFor(memory.setup(), call) == null;
    }

    Range accessiblePart(Range range) {
        return new Range(range.mm(), range.va(), Math.min(range.len(), shape.maxAccessPages()));
    }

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
