package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.LongSupplier;

/**
 * Another CPU that loads from or stores to one page, while the kernel runs a <em>step</em>, a short operation such as
 * changing a PTE. Hardware then marks the page's PTE young or dirty.
 *
 * <p>There is no second thread. The step starts, and the mark is made just before the step's n-th read, or n-th write,
 * of that PTE. If the step ends sooner, the mark is made after it.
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

    /** Makes the PTE young or dirty, as hardware does for the access, and tells the checker's listener. */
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
