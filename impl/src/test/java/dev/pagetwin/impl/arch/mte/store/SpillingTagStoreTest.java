package dev.pagetwin.impl.arch.mte.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Spilling saved tags to the file, reading them back, and write errors. */
class SpillingTagStoreTest {
    private static final int SIZE = 128;

    /** A file that can be full, and counts its use. */
    private static final class FullFile extends RecordFile {
        private boolean full;
        private int reads;
        private long records;

        FullFile() {
            super(SIZE);
        }

        @Override
        public void write(long place, byte[] tags) throws IOException {
            if (full) {
                throw new IOException("no space left on device");
            }
            super.write(place, tags);
            records = Math.max(records, place + 1);
        }

        @Override
        public void read(long place, byte[] recordOut) throws IOException {
            super.read(place, recordOut);
            reads++;
        }
    }

    private final FullFile file = new FullFile();
    private final byte[] out = new byte[SIZE];

    private SpillingTagStore limited(int tagStore) {
        return new SpillingTagStore(new SlabTagStore(SIZE), SIZE, tagStore, file);
    }

    private static byte[] tags(int number) {
        byte[] packed = new byte[SIZE];
        packed[number % SIZE] = (byte) number;
        return packed;
    }

    private static void save(SpillingTagStore tagStore, int... keys) {
        for (int key : keys) {
            assertThat(tagStore.put(key, tags(key))).as("the save succeeds").isTrue();
        }
    }

    private List<Integer> inMemory(SpillingTagStore tagStore) {
        List<Integer> keys = new ArrayList<>();
        for (int key = 0; key < 100; key++) {
            if (tagStore.get(key, out)) {
                assertThat(out).isEqualTo(tags(key));
                keys.add(key);
            }
        }
        return keys;
    }

    @Test
    void spillsTheOldestTagsFirst() {
        SpillingTagStore tagStore = limited(3);
        save(tagStore, 5, 9, 1, 7, 3);
        assertThat(inMemory(tagStore)).containsExactly(1, 3, 7);
        save(tagStore, 1, 8);
        assertThat(inMemory(tagStore)).as("1 was saved again, 7 is the oldest").containsExactly(1, 3, 8);
    }

    @Test
    void orderHoldsOverManyRemovals() {
        SpillingTagStore tagStore = limited(20);
        for (int round = 0; round < 1000; round++) {
            save(tagStore, round % 90);
            tagStore.remove((round + 45) % 90);
        }
        List<Integer> newest = new ArrayList<>();
        for (int round = 999; newest.size() < 20; round--) {
            newest.add(round % 90);
        }
        assertThat(inMemory(tagStore)).containsExactlyInAnyOrderElementsOf(newest);
    }

    @Test
    void aRestoreNeverReadsTheFileAndFindsWhatWasStaged() {
        SpillingTagStore tagStore = limited(0);
        save(tagStore, 1, 2);
        assertThat(tagStore.get(1, out)).as("the store has the tags").isFalse();
        assertThat(file.reads).isZero();
        tagStore.prefetch(1);
        assertThat(file.reads).isEqualTo(1);
        assertThat(inMemory(tagStore)).containsExactly(1);
        assertThat(file.reads).isEqualTo(1);
        assertThat(tagStore.endPrefetches(key -> key == 1)).isEqualTo(1);
        assertThat(inMemory(tagStore)).containsExactly(1);
        assertThat(tagStore.endPrefetches(_ -> false)).isZero();
        assertThat(inMemory(tagStore)).isEmpty();
        assertThat(tagStore.getEvenFromFile(1, out))
                .as("the store has the tags")
                .isTrue();
        assertThat(out).isEqualTo(tags(1));
    }

    @Test
    void stagingEvictsNothing() {
        SpillingTagStore tagStore = limited(2);
        save(tagStore, 1, 2, 3, 4);
        tagStore.prefetch(1);
        tagStore.prefetch(2);
        assertThat(inMemory(tagStore)).containsExactly(1, 2, 3, 4);
        save(tagStore, 5);
        assertThat(inMemory(tagStore)).containsExactly(1, 2, 4, 5);
    }

    @Test
    void stagedTagsStayInMemoryWhenOthersAreSaved() {
        SpillingTagStore tagStore = limited(1);
        save(tagStore, 1);
        tagStore.prefetch(1);
        save(tagStore, 2, 3);
        assertThat(inMemory(tagStore)).containsExactly(1, 3);
        assertThat(file.records).isEqualTo(2);
        assertThat(tagStore.endPrefetches(_ -> false)).isZero();
        assertThat(inMemory(tagStore)).containsExactly(3);
    }

    @Test
    void savingAgainReplacesStagedTags() {
        for (int limit = 0; limit < 2; limit++) {
            SpillingTagStore tagStore = limited(limit);
            save(tagStore, 1, 2);
            tagStore.prefetch(1);
            assertThat(tagStore.put(1, tags(77))).as("the save succeeds").isTrue();
            assertThat(tagStore.getEvenFromFile(1, out))
                    .as("the store has the tags")
                    .isTrue();
            assertThat(out).isEqualTo(tags(77));
            assertThat(tagStore.endPrefetches(_ -> true)).isZero();
        }
    }

    @Test
    void aFileThatCannotBeWrittenFailsTheSaveAndLosesNothing() {
        for (int limit = 0; limit < 3; limit++) {
            SpillingTagStore tagStore = limited(limit);
            file.full = false;
            save(tagStore, 1, 2, 3);
            file.full = true;
            assertThat(tagStore.put(4, tags(4))).as("the save succeeds").isFalse();
            assertThat(tagStore.put(1, tags(9))).as("over an old one").isFalse();
            assertThat(tagStore.size()).isEqualTo(3);
            for (int key = 1; key <= 3; key++) {
                assertThat(tagStore.getEvenFromFile(key, out))
                        .as("the store has the tags")
                        .isTrue();
                assertThat(out).isEqualTo(tags(key));
            }
            assertThat(tagStore.getEvenFromFile(4, out))
                    .as("the store has the tags")
                    .isFalse();
            file.full = false;
            save(tagStore, 4);
            assertThat(tagStore.getEvenFromFile(4, out))
                    .as("the store has the tags")
                    .isTrue();
        }
    }

    @Test
    void fileSizeIsBoundedByPeakUse() throws IOException {
        SpillingTagStore tagStore = limited(1);
        for (int round = 0; round < 500; round++) {
            save(tagStore, round % 10, (round + 1) % 10);
            tagStore.remove((round + 6) % 10);
        }
        assertThat(file.records).isLessThanOrEqualTo(10);
        file.close();
    }
}
