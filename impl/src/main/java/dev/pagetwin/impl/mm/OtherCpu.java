package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.LongSupplier;

/**
 * Another CPU that makes one access in the middle of one step. The specification's {@code PteRace} defines the moment.
 */
public final class OtherCpu {
    /** A reader that has read the block so often while the writer is suspended is waiting for it. */
    private static final int READER_ATTEMPTS = 4;

    /** Ends a lockless reader that waits for the suspended step. Code that runs a reader must let this pass. */
    public static final class ReaderWaits extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private ReaderWaits() {
            super(
                    "the reader waits for the writer",
                    null,
                    /* enableSuppression= */ false,
                    /* writableStackTrace= */ false);
        }
    }

    private final PageTables tables;
    private final int block;
    private final RacingAccess access;
    private final int mm;
    private final @VpnNo int va;
    private final boolean beforeWrite;

    /** The accesses that are left until the moment; 0 once it has come. */
    private int countdown;

    /** The reads that are left to a reader inside the step; 0 if none is running. */
    private int readerBudget;

    private boolean pmdMapped;
    private LongSupplier step = () -> 0;
    private long result;

    /** @param number the number of the read or write before which the access comes, from 1 */
    public OtherCpu(PageTables tables, RacingAccess access, int mm, @VpnNo int va, boolean beforeWrite, int number) {
        this.tables = tables;
        this.block = tables.block();
        this.access = access;
        this.mm = mm;
        this.va = va;
        this.beforeWrite = beforeWrite;
        this.countdown = number;
    }

    /** Runs the step and the access, and returns the step's result. Call it once. */
    public long raceWith(LongSupplier racingStep) {
        step = racingStep;
        reportBlock();
        tables.otherCpu = this;
        try {
            if (stepIsInsideReader()) {
                read();
            } else {
                result = step.getAsLong();
            }
        } finally {
            tables.otherCpu = null;
        }
        if (!overlapped()) {
            act();
        }
        reportBlock();
        return result;
    }

    /** Whether the moment came. If not, no later one would. */
    public boolean overlapped() {
        return countdown == 0;
    }

    private boolean stepIsInsideReader() {
        return access == RacingAccess.GUP && !beforeWrite;
    }

    void beforeRead(int readMm, int readVa) {
        if (readerBudget > 0 && --readerBudget == 0) {
            throw new ReaderWaits();
        }
        if (!beforeWrite && (access == RacingAccess.GUP || readMm == mm && readVa == va)) {
            tick();
        }
    }

    void beforeWrite(int writtenMm, int writtenVa) {
        boolean counts = access == RacingAccess.GUP ? (writtenVa ^ va) < block : writtenVa == va;
        if (writtenMm == mm && counts) {
            report(writtenVa);
            if (beforeWrite) {
                tick();
            }
        }
    }

    private void tick() {
        if (countdown > 0 && --countdown == 0) {
            act();
        }
    }

    private void act() {
        if (access != RacingAccess.GUP) {
            mark();
        } else if (stepIsInsideReader()) {
            result = step.getAsLong();
        } else {
            readInsideStep();
        }
    }

    /** The PTE after hardware has used it for a load or store. It is unchanged if the access faults. */
    public static long updated(long pte, RacingAccess access) {
        if (!PteCodec.isValid(pte)) {
            return pte;
        }
        return access == RacingAccess.STORE ? PteCodec.hardwareDirty(pte) : PteCodec.mkYoung(pte);
    }

    private void mark() {
        int index = tables.index(mm, va);
        long pte = updated(tables.words()[index], access);
        HardwareListener listener = tables.listener();
        if (pte != tables.words()[index] && !pmdMapped) {
            tables.words()[index] = pte;
            if (listener != null) {
                listener.marked(mm, va, access == RacingAccess.STORE, pte);
            }
        }
    }

    /** Once the step has put a PMD mapping in the PTE's place, the race is over. */
    void beforePmdWrite(int writtenMm, int writtenVa) {
        pmdMapped |= writtenMm == mm && writtenVa == va;
    }

    private void readInsideStep() {
        readerBudget = READER_ATTEMPTS * 2 * (block + 1);
        try {
            read();
        } catch (ReaderWaits e) {
            // It would succeed after the step, which is another moment's case.
        }
        readerBudget = 0;
    }

    private void read() {
        long pte = tables.getLockless(mm, va);
        HardwareListener listener = tables.listener();
        if (listener != null) {
            listener.readLockless(va, pte);
        }
    }

    private void reportBlock() {
        for (int i = va & -block; i < Math.min(tables.vas(), (va & -block) + block); i++) {
            report(i);
        }
    }

    private void report(int address) {
        HardwareListener listener = tables.listener();
        if (listener != null && access == RacingAccess.GUP) {
            listener.held(Ids.vpn(address), tables.words()[tables.at(mm, address)]);
        }
    }
}
