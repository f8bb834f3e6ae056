package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.id.PfnNo;
import java.util.Arrays;

/**
 * Marks the PMD-sized ranges that hold a PMD mapping or a PMD migration entry. {@link PageTables} stores a PMD as one
 * PTE for each of its pages, so only this bitmap tells the two apart.
 */
final class PmdBitmap {
    private final int mmCount;

    private final int pagesPerMm;

    private final PageTables tables;

    /** log2 of the pages per PMD; 0 if there are no PMD mappings. */
    private final int pmdOrder;

    private final int bytesPerMm;

    private final byte[] bitmap;

    private int pmdCount;

    PmdBitmap(Geometry geometry, PageTables tables) {
        this.tables = tables;
        mmCount = geometry.mms();
        pagesPerMm = geometry.vas();
        pmdOrder = geometry.order();
        int pmdRangesPerMm = pmdOrder == 0 ? 0 : pagesPerMm >> pmdOrder;
        bytesPerMm = (pmdRangesPerMm + Byte.SIZE - 1) / Byte.SIZE;
        bitmap = new byte[mmCount * bytesPerMm];
    }

    boolean isSet(int mm, int va) {
        int range = va >> pmdOrder;
        // The pages after the last whole PMD-sized range have no bit.
        int wholeRanges = pagesPerMm >> pmdOrder;
        if (pmdOrder == 0 || range >= wholeRanges) {
            return false;
        }
        return (bitmap[bitmapIndex(mm, range)] & bitmapMask(range)) != 0;
    }

    void set(int mm, int va, boolean value) {
        int index = bitmapIndex(mm, va >> pmdOrder);
        int bit = bitmapMask(va >> pmdOrder);
        boolean wasSet = (bitmap[index] & bit) != 0;
        if (value != wasSet) {
            pmdCount += value ? 1 : -1;
        }
        bitmap[index] = (byte) (value ? bitmap[index] | bit : bitmap[index] & ~bit);
    }

    void clear(int mm) {
        if (pmdCount != 0) {
            pmdCount -= countSetBits(mm * bytesPerMm, (mm + 1) * bytesPerMm);
            Arrays.fill(bitmap, mm * bytesPerMm, (mm + 1) * bytesPerMm, (byte) 0);
        }
    }

    private int bitmapIndex(int mm, int range) {
        return mm * bytesPerMm + range / Byte.SIZE;
    }

    private static int bitmapMask(int range) {
        return 1 << (range % Byte.SIZE);
    }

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

    private static boolean refersTo(long pte, @PfnNo int head, boolean withMigrationEntries) {
        boolean maps = PteCodec.isPresent(pte) && PteCodec.pfn(pte) == head;
        if (maps) {
            return true;
        }
        return withMigrationEntries && PteCodec.isMigration(pte) && PteCodec.migrationPfn(pte) == head;
    }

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

    String miscounted() {
        int markedRanges = countSetBits(0, bitmap.length);
        if (pmdCount != markedRanges) {
            return "page tables: count " + pmdCount + " PMD mappings, have " + markedRanges;
        }
        return "";
    }
}
