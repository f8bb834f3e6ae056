package dev.pagetwin.impl.mm;

import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.LongSupplier;

/**
 * Simulates a race between the kernel and another CPU, without a second thread. The kernel runs one <em>step</em>, a
 * short operation such as changing a PTE. The other CPU makes one access to one page: a load or store
 * ({@link LoadOrStoreCpu}), or a lockless read of the PTE ({@link LocklessReadCpu}).
 *
 * <p>One of the two starts first, and the other interrupts it and runs to its end. The primitives of
 * {@link RawPageTables} call this class before they read or write a PTE. The subclass counts the reads or the writes,
 * and the interruption comes just before the n-th. If the first ends sooner, the second simply runs after it.
 *
 * <p>For example, take a store that comes before write number 1. Hardware then dirties the PTE just before the step
 * first writes it. A step that has read the PTE earlier, and now stores a value computed from that read, loses the
 * dirty bit.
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

    // The page that the other CPU accesses: its address space, and its virtual page number.
    final int mm;
    final @VpnNo int va;

    /** Whether the interruption comes before a write of a PTE. Otherwise it comes before a read. */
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

    /**
     * Creates a CPU that makes this access to the virtual page {@code va} of the address space {@code mm}.
     *
     * @param beforeWrite whether the interruption comes before a write of a PTE, as opposed to a read
     * @param number the number of that read or write, from 1
     */
    public static OtherCpu of(
            PageTables tables, RacingAccess access, int mm, @VpnNo int va, boolean beforeWrite, int number) {
        return access == RacingAccess.GUP
                ? new LocklessReadCpu(tables, mm, va, beforeWrite, number)
                : new LoadOrStoreCpu(tables, access, mm, va, beforeWrite, number);
    }

    /** Runs the step and the access, and returns the step's result code. Call it once. */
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

    /** Called before {@link RawPageTables#readRaw} reads a PTE. */
    abstract void beforeRead(int readMm, int readVa);

    /** Called before {@link RawPageTables} writes or exchanges one PTE, even if a {@code cmpxchg} then fails. */
    abstract void beforeWrite(int writtenMm, int writtenVa);

    /** Called for each page that the write of a PMD covers, before that write. */
    void beforePmdWrite(int writtenMm, int writtenVa) {}

    /** Counts one read or write. If it is the chosen one, the interruption happens now. */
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
