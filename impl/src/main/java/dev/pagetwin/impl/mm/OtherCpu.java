package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.LongSupplier;

/**
 * Simulates a race between the kernel and another CPU, without a second thread. The kernel runs one <em>step</em>, a
 * short operation such as changing a PTE. The other CPU makes one access to one page: either a load or store, for which
 * hardware marks the PTE young or dirty, or a lockless read of the PTE, as in GUP-fast ({@code RacingAccess.GUP}).
 *
 * <p>One of the two parties starts first. At a chosen <em>moment</em> it is suspended, and the other, the <em>inner
 * party</em>, runs to its end. To find the moment, {@link PageTables} calls this class before each read and write of a
 * PTE. This class counts the reads or the writes, and the moment comes just before the n-th, where n is the
 * constructor's {@code number}. If the first party ends sooner, the inner party simply runs after it.
 *
 * <pre>
 * access         beforeWrite  starts first  inner party  what is counted
 * load or store  false        the step      the access   the step's reads of the PTE
 * load or store  true         the step      the access   the step's writes of the PTE
 * lockless read  true         the step      the reader   the step's writes to the PTE's contpte block
 * lockless read  false        the reader    the step     the reader's reads of any PTE
 * </pre>
 *
 * <p>For example, with a store, {@code beforeWrite} and the number 1, hardware dirties the PTE just before the step
 * first writes it. A step that has read the PTE earlier, and now stores a value computed from that read, loses the
 * dirty bit.
 *
 * <p>A <em>contpte block</em> is an aligned group of PTEs that share a TLB entry. The lockless reader reads the whole
 * block to gather its young and dirty bits, and starts again if the block changes meanwhile. The <em>listener</em>
 * passes events to the checker.
 */
public final class OtherCpu {
    /**
     * A reader that interrupts a step may find a half-changed block, and would then retry for ever, because the step is
     * suspended. So the reader is cut off after about this many attempts.
     */
    private static final int READER_ATTEMPTS = 4;

    /**
     * Ends a lockless reader that waits for the suspended step. Code that runs a reader must not catch this exception.
     */
    public static final class ReaderWaits extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private ReaderWaits() {
            super(
                    "the reader waits for the writer",
                    /* cause= */ null,
                    /* enableSuppression= */ false,
                    /* writableStackTrace= */ false);
        }
    }

    private final PageTables tables;

    /** The number of PTEs in a contpte block, a power of two. */
    private final int contPtes;

    // What the other CPU does, and to which page.
    private final RacingAccess access;
    private final int mm;
    private final @VpnNo int va;

    /** Whether the moment is before a write of a PTE. Otherwise it is before a read. */
    private final boolean beforeWrite;

    /** The reads or writes that are left until the moment; 0 once it has come. */
    private int countdown;

    /** How many more PTEs a reader inside the step may read; 0 if no such reader is running. */
    private int readerBudget;

    /** Whether the step has replaced the PTE with a PMD mapping. */
    private boolean pmdMapped;

    /** The step that is being raced, which returns its result code. */
    private LongSupplier step = () -> 0;

    /** The step's result code, once the step has run. */
    private long result;

    /** @param number the number of the read or write before which the access comes, from 1 */
    public OtherCpu(PageTables tables, RacingAccess access, int mm, @VpnNo int va, boolean beforeWrite, int number) {
        this.tables = tables;
        this.contPtes = tables.block();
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
                readLockless();
            } else {
                result = step.getAsLong();
            }
        } finally {
            tables.otherCpu = null;
        }
        if (!overlapped()) {
            runInnerParty();
        }
        reportBlock();
        return result;
    }

    /**
     * Whether the moment came, so that one party interrupted the other. If not, there were fewer reads or writes than
     * {@code number}, and the caller need not try a higher number.
     */
    public boolean overlapped() {
        return countdown == 0;
    }

    private boolean stepIsInsideReader() {
        return access == RacingAccess.GUP && !beforeWrite;
    }

    /** Called before each read of a PTE, by the step or by the reader. */
    void beforeRead(int readMm, int readVa) {
        // Cut off a reader that has used up its budget of reads.
        if (readerBudget > 0) {
            readerBudget--;
            if (readerBudget == 0) {
                throw new ReaderWaits();
            }
        }
        // With a lockless reader, every read counts. Otherwise only a read of the accessed PTE counts.
        boolean isRelevant = access == RacingAccess.GUP || (readMm == mm && readVa == va);
        if (!beforeWrite && isRelevant) {
            countDown();
        }
    }

    /** Called before each write of a PTE by the step. */
    void beforeWrite(int writtenMm, int writtenVa) {
        // Two addresses of one block differ only in their low bits, so their XOR is less than the block size.
        boolean inSameBlock = (writtenVa ^ va) < contPtes;
        boolean isRelevant = access == RacingAccess.GUP ? inSameBlock : writtenVa == va;
        if (writtenMm == mm && isRelevant) {
            // Report the value that is about to be overwritten.
            reportPte(writtenVa);
            if (beforeWrite) {
                countDown();
            }
        }
    }

    private void countDown() {
        if (countdown > 0) {
            countdown--;
            if (countdown == 0) {
                runInnerParty();
            }
        }
    }

    /** Runs the inner party of the race: the load or store, the step, or the lockless reader. */
    private void runInnerParty() {
        if (access != RacingAccess.GUP) {
            markPte();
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

    /** Makes the PTE young or dirty, as hardware does for the access, and tells the listener. */
    private void markPte() {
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

    /**
     * Called before a PMD write covers a page. If that is the accessed page, the entry is no longer a PTE, so {@link
     * #markPte} must leave it alone.
     */
    void beforePmdWrite(int writtenMm, int writtenVa) {
        pmdMapped |= writtenMm == mm && writtenVa == va;
    }

    /** Runs the lockless reader while the step is suspended, and cuts it off if it spins. */
    private void readInsideStep() {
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

    /**
     * Tells the listener the value of each PTE in the contpte block, so that it can judge what a lockless reader
     * returns.
     */
    private void reportBlock() {
        // Round down to the start of the block.
        int blockStart = va & ~(contPtes - 1);
        int blockEnd = Math.min(tables.vas(), blockStart + contPtes);
        for (int i = blockStart; i < blockEnd; i++) {
            reportPte(i);
        }
    }

    /**
     * Tells the listener a value that a PTE holds during the race. The checker needs these values only to judge what a
     * lockless reader returns, so nothing is reported for a load or store.
     */
    private void reportPte(int address) {
        HardwareListener listener = tables.listener();
        if (listener != null && access == RacingAccess.GUP) {
            listener.pteValueDuringLocklessRead(Ids.vpn(address), tables.words()[tables.at(mm, address)]);
        }
    }
}
