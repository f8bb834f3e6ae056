package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.id.PfnNo;
import java.util.Arrays;

/**
 * Records where the page tables hold a PMD mapping (a huge page) or a PMD migration entry. {@link PageTables} has no
 * PMD level: it stores a PMD as one PTE for each of its pages, so only this bitmap tells the two apart.
 *
 * <p>Each address space, {@code mm}, is divided into PMD-sized <em>ranges</em> of virtual pages, with one bit for each.
 * For example, with 4 pages in a PMD, the virtual pages 8 to 11 are range 2, which is bit 2 of the first byte of their
 * address space.
 */
final class PmdBitmap {
    /** The number of address spaces. */
    private final int mmCount;

    /** The number of virtual pages in each address space. */
    private final int pagesPerMm;

    private final PageTables tables;

    /** log2 of the pages per PMD; 0 if there are no PMD mappings. */
    private final int pmdOrder;

    /** The number of bytes that each address space has in {@link #bitmap}. */
    private final int bytesPerMm;

    /** One bit for each PMD-sized range of each address space, set if it holds a PMD mapping or migration entry. */
    private final byte[] bitmap;

    /** The number of bits set in {@link #bitmap}. */
    private int pmdCount;

    PmdBitmap(Geometry geometry, PageTables tables) {
        this.tables = tables;
        mmCount = geometry.mms();
        pagesPerMm = geometry.vas();
        pmdOrder = geometry.order();
        int pmdRangesPerMm = pmdOrder == 0 ? 0 : pagesPerMm >> pmdOrder;
        // One bit for each range, rounded up to whole bytes.
        bytesPerMm = (pmdRangesPerMm + Byte.SIZE - 1) / Byte.SIZE;
        bitmap = new byte[mmCount * bytesPerMm];
    }

    /** Whether the range around the page holds a PMD. */
    boolean isSet(int mm, int va) {
        int range = va >> pmdOrder;
        // The pages after the last whole PMD-sized range have no bit.
        int wholeRanges = pagesPerMm >> pmdOrder;
        if (pmdOrder == 0 || range >= wholeRanges) {
            return false;
        }
        return (bitmap[bitmapIndex(mm, range)] & bitmapMask(range)) != 0;
    }

    /** Marks the range around the page as holding a PMD, or PTEs. */
    void set(int mm, int va, boolean value) {
        int index = bitmapIndex(mm, va >> pmdOrder);
        int bit = bitmapMask(va >> pmdOrder);
        boolean wasSet = (bitmap[index] & bit) != 0;
        if (value != wasSet) {
            pmdCount += value ? 1 : -1;
        }
        bitmap[index] = (byte) (value ? bitmap[index] | bit : bitmap[index] & ~bit);
    }

    /** Clears all bits of an address space. */
    void clear(int mm) {
        if (pmdCount != 0) {
            pmdCount -= countSetBits(mm * bytesPerMm, (mm + 1) * bytesPerMm);
        }
        Arrays.fill(bitmap, mm * bytesPerMm, (mm + 1) * bytesPerMm, (byte) 0);
    }

    /** The byte of {@link #bitmap} that has the bit of a PMD-sized range. */
    private int bitmapIndex(int mm, int range) {
        return mm * bytesPerMm + range / Byte.SIZE;
    }

    /** The bit of a PMD-sized range within its byte. */
    private static int bitmapMask(int range) {
        return 1 << (range % Byte.SIZE);
    }

    /** Counts the PMDs, in all address spaces, that refer to the folio with this head page. */
    int countPmdsOf(@PfnNo int head, boolean withMigrationEntries) {
        if (pmdCount <= 0) {
            return 0;
        }
        long[] ptes = tables.words();
        int pmds = 0;
        for (int mm = 0; mm < mmCount; mm++) {
            if (!tables.mayMap(mm, head)) {
                continue;
            }
            for (int i = 0; i < bytesPerMm; i++) {
                int bitmapByte = Byte.toUnsignedInt(bitmap[mm * bytesPerMm + i]);
                // Each set bit is a PMD. Visit them from the lowest: "bits &= bits - 1" clears the lowest set bit.
                for (int bits = bitmapByte; bits != 0; bits &= bits - 1) {
                    int range = i * Byte.SIZE + Integer.numberOfTrailingZeros(bits);
                    int va = range << pmdOrder;
                    if (refersTo(ptes[mm * pagesPerMm + va], head, withMigrationEntries)) {
                        pmds++;
                    }
                }
            }
        }
        return pmds;
    }

    /** Whether the PTE maps the page {@code head}. With {@code withMigrationEntries}, a migration entry counts too. */
    private static boolean refersTo(long pte, @PfnNo int head, boolean withMigrationEntries) {
        boolean maps = PteCodec.isPresent(pte) && PteCodec.pfn(pte) == head;
        if (maps) {
            return true;
        }
        return withMigrationEntries && PteCodec.isMigration(pte) && PteCodec.migrationPfn(pte) == head;
    }

    /** The number of bits set in the bytes of {@link #bitmap} from {@code from} up to {@code to}, exclusive. */
    private int countSetBits(int from, int to) {
        int pmds = 0;
        for (int i = from; i < to; i++) {
            pmds += Integer.bitCount(Byte.toUnsignedInt(bitmap[i]));
        }
        return pmds;
    }

    void save(Snapshot.Writer out) {
        out.put(bitmap);
    }

    void load(Snapshot.Reader in) {
        in.get(bitmap);
        pmdCount = countSetBits(0, bitmap.length);
    }

    /** Recounts the bits. Describes a wrong {@link #pmdCount}, or returns an empty string. */
    String miscounted() {
        int markedRanges = countSetBits(0, bitmap.length);
        if (pmdCount != markedRanges) {
            return "page tables: count " + pmdCount + " PMD mappings, have " + markedRanges;
        }
        return "";
    }
}
