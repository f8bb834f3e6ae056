package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.function.UnaryOperator;

/**
 * The {@link Rule}s of pinning a page ({@code pin_user_pages}), and of a device's writes to it. A pinned page must stay
 * the one that the process maps, so that the process sees what the device writes.
 */
final class Pins {
    /** Dirties a page and pins it for writing. A process has one pin; an earlier one ends. */
    static final Rule PIN = Rule.changing(
                    Pins::acceptsPin,
                    (memory, call) -> write(unpin(memory, call), call, content -> content)
                            .update(call.range(), page -> page.with(Flag.PINNED, true)))
            .limitedTo(Pins::canPredictPin);

    /** Writes through the pin, not through the page tables. */
    static final Rule DMA = Rule.changing(
                    Rule.every(vma -> vma.has(Flag.PINNED)),
                    (memory, call) -> write(memory, call, Writes.change(call, 0)))
            .limitedTo(Rule.every(vma -> !vma.registered()));

    /** Drops the process's pin. */
    static final Rule UNPIN = Rule.changing(Rule.ALWAYS, Pins::unpin);

    private Pins() {}

    private static boolean acceptsPin(Memory memory, Call call) {
        Vma vma = memory.vma(call.mm(), call.va());
        return vma.permits(Flag.WRITE) && !memory.onDisk(vma);
    }

    private static boolean canPredictPin(Memory memory, Call call) {
        Vma vma = memory.vma(call.mm(), call.va());
        // io_uring takes address 0 for no buffer.
        boolean nullPointer = memory.setup().has(Arg.LOW) && call.va() == 0;
        return !nullPointer && !vma.registered() && !vma.has(Flag.DROPPABLE);
    }

    private static Memory write(Memory memory, Call call, UnaryOperator<Content> change) {
        return Writes.written(memory, call.range(), memory.page(call.range()).now(), change);
    }

    private static Memory unpin(Memory memory, Call call) {
        return memory.update(new Range(call.mm(), 0, memory.pages()), page -> page.with(Flag.PINNED, false));
    }
}
