package dev.pagetwin.impl.mm;

import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.LongSupplier;

/**
 * Simulates a race between one step and one access of another CPU, without a second thread.
 *
 * <p>One of the two starts first, and the other interrupts it and runs to its end. {@link RawPageTables} calls this
 * class before it reads or writes a PTE. The subclass counts the reads or the writes, and the interruption comes just
 * before the n-th. If the first ends sooner, the second simply runs after it.
 */
public abstract class OtherCpu {
    /**
     * Ends a lockless reader that waits for the suspended step. The reader's own code must not catch this exception.
     */
    public static final class ReaderWaits extends RuntimeException {
        private static final long serialVersionUID = 1L;

        ReaderWaits() {
            super(
                    "the reader waits for the writer",
                    /* cause= */ null,
                    /* enableSuppression= */ false,
                    /* writableStackTrace= */ false);
        }
    }

    final PageTables tables;

    final int mm;
    final @VpnNo int va;

    final boolean countsWrites;

    /** The reads or writes that are left until the interruption; 0 once it has come. */
    private int countdown;

    OtherCpu(PageTables tables, int mm, @VpnNo int va, boolean countsWrites, int number) {
        this.tables = tables;
        this.mm = mm;
        this.va = va;
        this.countsWrites = countsWrites;
        this.countdown = number;
    }

    /** @param number the number of that read or write, from 1 */
    public static OtherCpu of(
            PageTables tables, RacingAccess access, int mm, @VpnNo int va, boolean beforeWrite, int number) {
        return access == RacingAccess.GUP
                ? new LocklessReadCpu(tables, mm, va, beforeWrite, number)
                : new LoadOrStoreCpu(tables, access, mm, va, beforeWrite, number);
    }

    /** Call it once. Returns the step's result code. */
    public abstract long raceWith(LongSupplier racingStep);

    /**
     * Whether the interruption has come. If not, there were fewer reads or writes than {@code number}, and the caller
     * need not try a higher number.
     */
    public final boolean overlapped() {
        return countdown == 0;
    }

    /** The PTE after hardware has used it for a load or store. It is unchanged if the access faults. */
    public static long updated(long pte, RacingAccess access) {
        if (!PteCodec.isValid(pte)) {
            return pte;
        }
        return access == RacingAccess.STORE ? PteCodec.hardwareDirty(pte) : PteCodec.mkYoung(pte);
    }

    abstract void beforeRead(int readMm, int readVa);

    /** Called before {@link RawPageTables} writes or exchanges one PTE, even if a {@code cmpxchg} then fails. */
    abstract void beforeWrite(int writtenMm, int writtenVa);

    /** Called for each page that the write of a PMD covers, before that write. */
    void beforePmdWrite(int writtenMm, int writtenVa) {}

    final void countDown() {
        if (countdown > 0) {
            countdown--;
            if (countdown == 0) {
                runSecond();
            }
        }
    }

    /** Runs the party that does not start first, which is either the access or the step. */
    abstract void runSecond();
}
