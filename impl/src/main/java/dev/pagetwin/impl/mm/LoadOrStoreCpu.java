package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.LongSupplier;

/**
 * Another CPU that loads from or stores to one page during a step. Hardware marks the PTE young or dirty just before
 * the step's n-th read, or n-th write, of it, or after the step if that ends sooner.
 */
final class LoadOrStoreCpu extends OtherCpu {
    private final RacingAccess access;

    /** Whether the step has replaced the PTE with a PMD mapping, so that there is no PTE left to mark. */
    private boolean pmdMapped;

    LoadOrStoreCpu(PageTables tables, RacingAccess access, int mm, @VpnNo int va, boolean countsWrites, int number) {
        super(tables, mm, va, countsWrites, number);
        this.access = access;
    }

    @Override
    public long raceWith(LongSupplier racingStep) {
        long result;
        tables.otherCpu = this;
        try {
            result = racingStep.getAsLong();
        } finally {
            tables.otherCpu = null;
        }
        if (!overlapped()) {
            runSecond();
        }
        return result;
    }

    @Override
    void beforeRead(int readMm, int readVa) {
        if (!countsWrites && readMm == mm && readVa == va) {
            countDown();
        }
    }

    @Override
    void beforeWrite(int writtenMm, int writtenVa) {
        if (countsWrites && writtenMm == mm && writtenVa == va) {
            countDown();
        }
    }

    @Override
    void beforePmdWrite(int writtenMm, int writtenVa) {
        pmdMapped |= writtenMm == mm && writtenVa == va;
    }

    @Override
    void runSecond() {
        int index = tables.index(mm, va);
        long pte = updated(tables.words()[index], access);
        HardwareListener listener = tables.listener();
        if (pte != tables.words()[index] && !pmdMapped) {
            tables.words()[index] = pte;
            if (listener != null) {
                listener.marked(mm, va, /* dirty= */ access == RacingAccess.STORE, pte);
            }
        }
    }
}
