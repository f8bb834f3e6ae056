package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.LongSupplier;

/**
 * Another CPU that reads one PTE without a lock, as GUP-fast does, while the kernel runs a <em>step</em>, a short
 * operation such as changing a PTE. On arm64, the PTE may be in a <em>contpte block</em>, an aligned group of PTEs that
 * share a TLB entry. The reader then reads the whole block to gather its young and dirty bits, and starts again if the
 * block changes meanwhile.
 *
 * <p>There is no second thread. One of the two interrupts the other, or runs after it if the other ends too soon:
 *
 * <ul>
 *   <li>With {@code countsWrites}, the step starts first. The reader runs before the step's n-th write to the block.
 *   <li>Otherwise the reader starts first. The step runs before the reader's n-th read of any PTE.
 * </ul>
 *
 * <p>The checker's <em>listener</em> is told what the reader returns, and each value that the block's PTEs hold during
 * the race. From these values it judges the reader's result.
 */
final class LocklessReadCpu extends OtherCpu {
    /**
     * A reader that interrupts a step may find a half-changed block, and would then retry for ever, because the step is
     * suspended. So the reader is cut off after at least this many attempts.
     */
    private static final int READER_ATTEMPTS = 4;

    /** The number of PTEs in a contpte block, a power of two. */
    private final int contPtes;

    /** How many more PTEs a reader that has interrupted the step may read; 0 if no such reader is running. */
    private int readerBudget;

    /** The step that is being raced, which returns its result code. */
    private LongSupplier step = () -> 0;

    /** The step's result code, once the step has run. */
    private long result;

    LocklessReadCpu(PageTables tables, int mm, @VpnNo int va, boolean countsWrites, int number) {
        super(tables, mm, va, countsWrites, number);
        this.contPtes = tables.ptesPerContBlock();
    }

    @Override
    public long raceWith(LongSupplier racingStep) {
        step = racingStep;
        reportBlock();
        tables.otherCpu = this;
        try {
            if (countsWrites) {
                result = step.getAsLong();
            } else {
                readLockless();
            }
        } finally {
            tables.otherCpu = null;
        }
        if (!overlapped()) {
            runSecond();
        }
        reportBlock();
        return result;
    }

    @Override
    void beforeRead(int readMm, int readVa) {
        // Cut off a reader that has used up its budget of reads.
        if (readerBudget > 0) {
            readerBudget--;
            if (readerBudget == 0) {
                throw new ReaderWaits();
            }
        }
        if (!countsWrites) {
            countDown();
        }
    }

    @Override
    void beforeWrite(int writtenMm, int writtenVa) {
        // Two addresses of one block differ only in their low bits, so their XOR is less than the block size.
        boolean inSameBlock = (writtenVa ^ va) < contPtes;
        if (writtenMm == mm && inSameBlock) {
            // Report the value that is about to be overwritten.
            reportPte(writtenVa);
            if (countsWrites) {
                countDown();
            }
        }
    }

    @Override
    void runSecond() {
        if (countsWrites) {
            readWithBudget();
        } else {
            result = step.getAsLong();
        }
    }

    /** Runs the lockless reader while the step is suspended, and cuts it off if it spins. */
    private void readWithBudget() {
        // An attempt reads the PTE and its block. The factor 2 is a margin.
        readerBudget = READER_ATTEMPTS * 2 * (contPtes + 1);
        try {
            readLockless();
        } catch (ReaderWaits e) {
            // A real reader would spin until the step goes on. The race with a higher number tests what it reads then.
        }
        readerBudget = 0;
    }

    private void readLockless() {
        long pte = tables.getLockless(mm, va);
        HardwareListener listener = tables.listener();
        if (listener != null) {
            listener.readLockless(va, pte);
        }
    }

    /** Tells the listener the value of each PTE in the contpte block. */
    private void reportBlock() {
        // Round down to the start of the block.
        int blockStart = va & ~(contPtes - 1);
        int blockEnd = Math.min(tables.vas(), blockStart + contPtes);
        for (int i = blockStart; i < blockEnd; i++) {
            reportPte(i);
        }
    }

    private void reportPte(int address) {
        HardwareListener listener = tables.listener();
        if (listener != null) {
            listener.pteValueDuringLocklessRead(Ids.vpn(address), tables.words()[tables.at(mm, address)]);
        }
    }
}
