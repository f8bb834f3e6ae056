package dev.pagetwin.checker.bench.tags;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.impl.arch.mte.store.CompressedTagStore;
import dev.pagetwin.impl.arch.mte.store.MapTagStore;
import dev.pagetwin.impl.arch.mte.store.RecordFile;
import dev.pagetwin.impl.arch.mte.store.SavedTagStore;
import dev.pagetwin.impl.arch.mte.store.SlabTagStore;
import dev.pagetwin.impl.arch.mte.store.SpillingTagStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Measures the memory and time of each tag store for each tag distribution, using the same pages. */
final class StoreCosts {
    private static final int STAGED_AT_ONCE = 64;

    /** A prime, so that pages are restored in a different order than they were saved. */
    private static final long STRIDE = 7919;

    /** Makes a store. */
    private interface Maker {
        SavedTagStore of(int tagBytes, int pages, RecordFile file);
    }

    /** A spill file that knows its size. */
    private static final class MeasuredFile extends RecordFile {
        private long bytes;

        MeasuredFile(int tagBytes) {
            super(tagBytes);
        }

        @Override
        public void write(long place, byte[] tags) throws IOException {
            super.write(place, tags);
            bytes = Math.max(bytes, (place + 1) * tags.length);
        }
    }

    private record Store(String name, Maker maker) {}

    private static final List<Store> STORES = List.of(
            new Store("slab", (tagBytes, _, _) -> new SlabTagStore(tagBytes)),
            new Store("compressed", (tagBytes, _, _) -> new CompressedTagStore(tagBytes)),
            new Store("spilled", StoreCosts::spilled),
            new Store("map", (tagBytes, _, _) -> new MapTagStore(tagBytes)));

    private static SavedTagStore spilled(int tagBytes, int pages, RecordFile file) {
        return new SpillingTagStore(new SlabTagStore(tagBytes), tagBytes, pages / 4, file);
    }

    /**
     * Measurements of one tag store on one distribution. Times are medians over the rounds.
     *
     * @param bytes total memory used
     * @param fileBytes size of the backing file
     * @param stageNanos time to read saved tags from the file before restoring them; 0 without a file
     */
    record Row(
            String distribution,
            String store,
            int pages,
            long bytes,
            long fileBytes,
            long saveNanos,
            long stageNanos,
            long restoreNanos) {

        /** Bytes of memory per page. */
        double bytesPerPage() {
            return (double) bytes / pages;
        }

        /** Bytes of backing file per page. */
        double fileBytesPerPage() {
            return (double) fileBytes / pages;
        }

        /** Converts a total time to nanoseconds per page. */
        double perPage(long nanos) {
            return (double) nanos / pages;
        }
    }

    private final long seed;
    private final int pages;
    private final int granules;
    private final int rounds;

    /**
     * @param pages pages to swap out
     * @param granules granules per page
     * @param rounds repetitions of each timing
     */
    StoreCosts(long seed, int pages, int granules, int rounds) {
        this.seed = seed;
        this.pages = pages;
        this.granules = granules;
        this.rounds = rounds;
    }

    /** Returns one row per store and distribution. */
    List<Row> measure() throws IOException {
        List<Row> rows = new ArrayList<>();
        for (TagDistribution distribution : TagDistribution.values()) {
            byte[][] tags = new byte[pages][];
            for (int page = 0; page < pages; page++) {
                tags[page] = distribution.page(seed, page, granules);
            }
            for (Store store : STORES) {
                rows.add(row(distribution, store, tags));
            }
        }
        return rows;
    }

    /** Measures, and returns the lines of a table with figures per page. */
    List<String> table() throws IOException {
        Table table =
                new Table("tags", "store", ">B/page", ">of raw", ">in file", ">ns save", ">ns stage", ">ns restore");
        for (Row row : measure()) {
            table.row(
                    row.distribution(),
                    row.store(),
                    row.bytesPerPage(),
                    String.format(Locale.ROOT, "%.0f%%", 200 * row.bytesPerPage() / granules),
                    row.fileBytes() == 0 ? "-" : row.fileBytesPerPage(),
                    Math.round(row.perPage(row.saveNanos())),
                    row.stageNanos() == 0 ? "-" : Math.round(row.perPage(row.stageNanos())),
                    Math.round(row.perPage(row.restoreNanos())));
        }
        return table.lines(Colours.PLAIN);
    }

    private Row row(TagDistribution distribution, Store store, byte[][] tags) throws IOException {
        long[][] nanos = new long[3][rounds];
        long bytes = 0;
        long fileBytes = 0;
        for (int round = 0; round < rounds; round++) {
            MeasuredFile file = new MeasuredFile((granules + 1) >> 1);
            SavedTagStore tagStore = store.maker().of((granules + 1) >> 1, pages, file);
            long startNanos = System.nanoTime();
            for (int page = 0; page < pages; page++) {
                tagStore.put(page, tags[page]);
            }
            nanos[0][round] = System.nanoTime() - startNanos;
            bytes = ArrayBytes.reachableFrom(tagStore);
            fileBytes = file.bytes;
            restore(tagStore, tags, nanos[1], nanos[2], round);
            file.close();
        }
        long staged = fileBytes == 0 ? 0 : median(nanos[1]);
        return new Row(
                distribution.text(), store.name(), pages, bytes, fileBytes, median(nanos[0]), staged, median(nanos[2]));
    }

    private void restore(SavedTagStore tagStore, byte[][] tags, long[] stageNanos, long[] restoreNanos, int round) {
        byte[][] out = new byte[STAGED_AT_ONCE][(granules + 1) >> 1];
        for (int begin = 0; begin < pages; begin += STAGED_AT_ONCE) {
            int end = Math.min(pages, begin + STAGED_AT_ONCE);
            long before = System.nanoTime();
            for (int i = begin; i < end; i++) {
                tagStore.prefetch(page(i));
            }
            long between = System.nanoTime();
            for (int i = begin; i < end; i++) {
                tagStore.get(page(i), out[i - begin]);
            }
            long after = System.nanoTime();
            stageNanos[round] += between - before;
            restoreNanos[round] += after - between;
            tagStore.endPrefetches(_ -> false);
            for (int i = begin; i < end; i++) {
                if (!Arrays.equals(out[i - begin], tags[page(i)])) {
                    throw new IllegalStateException("page " + page(i) + " was restored with wrong tags");
                }
            }
        }
    }

    private int page(int i) {
        return (int) (i * STRIDE % pages);
    }

    private static long median(long[] nanos) {
        long[] sorted = nanos.clone();
        Arrays.sort(sorted);
        return sorted[sorted.length / 2];
    }
}
