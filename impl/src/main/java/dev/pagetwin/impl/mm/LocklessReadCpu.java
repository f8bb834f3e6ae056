package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.LongSupplier;

/**
 * Another CPU that reads one PTE without a lock during a step, as GUP-fast does. In a contpte block, the reader gathers
 * the young and dirty bits of all PTEs, and starts again if the block changes meanwhile.
 *
 * <p>Either the reader or the step interrupts the other, or runs after it if the other ends too soon:
 *
 * <ul>
 *   <li>With {@code countsWrites}, the step starts first. The reader runs before the step's n-th write to the block.
 *   <li>Otherwise the reader starts first. The step runs before the reader's n-th read of any PTE.
 * </ul>
 *
 * <p>The listener judges the reader's result from the values that the block's PTEs hold during the race.
 */
final class LocklessReadCpu extends OtherCpu {
    /**
     * A reader that interrupts a step may find a half-changed block, and would then retry for ever, because the step is
     * suspended. So the reader is cut off after at least this many attempts.
     */
    private static final int READER_ATTEMPTS = 4;

    private final int contPtes;

    /** How many more PTEs a reader that has interrupted the step may read; 0 if no such reader is running. */
    private int readerBudget;

    private LongSupplier step = () -> 0;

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

    private void reportBlock() {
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
