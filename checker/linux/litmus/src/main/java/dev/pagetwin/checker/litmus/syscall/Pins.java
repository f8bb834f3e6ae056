package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.function.UnaryOperator;

/**
 * The {@link Rule}s of {@code pin_user_pages} and of DMA. A pinned page must stay the one that the process maps, so
 * that the process sees what the device writes.
 */
final class Pins {
    /** Dirties a page and pins it for writing. A process has one pin; an earlier one ends. */
    static final Rule PIN = Rule.succeedingWithEffect(
                    Pins::acceptsPin,
                    (memory, call) -> write(unpin(memory, call), call, content -> content)
                            .withEachPageChanged(call.range(), page -> page.with(Flag.PINNED, true)))
            .definedOnlyIf(Pins::canPredictPin);

    /** Writes through the pin, not through the page tables. */
    static final Rule DMA = Rule.succeedingWithEffect(
                    Rule.everyVma(vma -> vma.has(Flag.PINNED)),
                    (memory, call) -> write(memory, call, Writes.contentChange(call, 0)))
            .definedOnlyIf(Rule.everyVma(vma -> !vma.hasUserfaultfd()));

    static final Rule UNPIN = Rule.succeedingWithEffect(Rule.ALWAYS, Pins::unpin);

    private Pins() {}

    private static boolean acceptsPin(Memory memory, Call call) {
        Vma vma = memory.vma(call.mm(), call.va());
        return vma.permits(Flag.WRITE) && !memory.mapsDiskFile(vma);
    }

    private static boolean canPredictPin(Memory memory, Call call) {
        Vma vma = memory.vma(call.mm(), call.va());
        // io_uring takes address 0 for no buffer.
        boolean nullPointer = memory.setup().has(Arg.LOW) && call.va() == 0;
        return !nullPointer && !vma.hasUserfaultfd() && !vma.has(Flag.DROPPABLE);
    }

    private static Memory write(Memory memory, Call call, UnaryOperator<Content> change) {
        return Writes.afterWrite(
                memory, call.range(), memory.firstPageOf(call.range()).valuesAfterPossibleReclaim(), change);
    }

    private static Memory unpin(Memory memory, Call call) {
        return memory.withEachPageChanged(
                new Range(call.mm(), 0, memory.pages()), page -> page.with(Flag.PINNED, false));
    }
}
