package dev.pagetwin.impl.page;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.Thresholds;
import java.util.Random;
import org.junit.jupiter.api.Test;

class FrameWordsTest {
    private static final int FRAMES = 5;
    private static final int REFERENCES = 0;
    private static final int MAPPINGS = 1;
    private static final int ORDER = 2;
    private static final int LOCK = 3;
    private static final int DATA = 4;
    private static final int SLOT = 5;
    private static final int FLAGS = 6;

    private FrameWords words = new FrameWords(FRAMES, Thresholds.REAL);
    private FrameWords other = new FrameWords(FRAMES, Thresholds.REAL);

    /** Each part of each frame, as plain numbers. */
    private final int[][] plain = new int[FRAMES][FLAGS + 1];

    @Test
    void fieldsDoNotOverflowIntoEachOther() {
        for (int[] frame : plain) {
            frame[SLOT] = Ids.NO_SLOT;
        }
        Random random = new Random(1);
        for (int i = 0; i < 1_000_000; i++) {
            int at = random.nextInt(FRAMES);
            change(random, at, plain[at]);
            assertThat(actual(at)).isEqualTo(plain[at]);
            if (i % 16 == 0) {
                switchInstance();
            }
        }
    }

    /** Continues in the other instance, whose contents are 32 changes old. */
    private void switchInstance() {
        Snapshot.Writer out = new Snapshot.Writer();
        words.save(out);
        other.load(new Snapshot.Reader(out.take()));
        FrameWords left = words;
        words = other;
        other = left;
    }

    private void change(Random random, int at, int[] frame) {
        switch (random.nextInt(12)) {
            case 0 -> words.setOrder(at, frame[ORDER] = random.nextInt(16));
            case 1 -> words.setLock(at, frame[LOCK] = random.nextInt(8));
            case 2 -> words.setData(at, frame[DATA] = random.nextInt(16));
            case 3 ->
                words.setSlot(
                        at,
                        frame[SLOT] = random.nextBoolean() ? Ids.NO_SLOT : FrameWords.LAST_SLOT - random.nextInt(3));
            case 4 -> {
                int flag = 1 << random.nextInt(8);
                boolean value = random.nextBoolean();
                words.set(at, flag, value);
                frame[FLAGS] = value ? frame[FLAGS] | flag : frame[FLAGS] & ~flag;
                assertThat(words.has(at, flag)).isEqualTo(value);
            }
            case 5 -> keepFlags(at, frame);
            case 6 -> set(random, at, frame, REFERENCES, FrameWords.REFCOUNT_SHIFT);
            case 7 -> set(random, at, frame, MAPPINGS, FrameWords.MAPCOUNT_SHIFT);
            case 8, 9 -> add(random, at, frame, REFERENCES, FrameWords.REFCOUNT_SHIFT);
            default -> add(random, at, frame, MAPPINGS, FrameWords.MAPCOUNT_SHIFT);
        }
    }

    private void keepFlags(int at, int[] frame) {
        words.keepOnly(at, FrameWords.FLAGS);
        for (int part = REFERENCES; part <= DATA; part++) {
            frame[part] = 0;
        }
        frame[SLOT] = Ids.NO_SLOT;
    }

    private void set(Random random, int at, int[] frame, int part, int counter) {
        frame[part] = random.nextInt(600) - 100;
        words.setCount(at, counter, frame[part]);
    }

    private void add(Random random, int at, int[] frame, int part, int counter) {
        int more;
        if (random.nextInt(4) == 0) {
            more = random.nextInt(300) - 150;
        } else if (random.nextBoolean()) {
            more = 1;
        } else {
            more = -1;
        }
        boolean near = words.canIncrementCounts(words.words[at]);
        boolean fits =
                Math.min(frame[REFERENCES], frame[MAPPINGS]) >= 0 && Math.max(frame[REFERENCES], frame[MAPPINGS]) < 254;
        assertThat(near).isEqualTo(fits);
        frame[part] += more;
        assertThat(words.addToCount(at, counter, more)).isEqualTo(frame[part]);
    }

    private int[] actual(int at) {
        return new int[] {
            words.count(at, FrameWords.REFCOUNT_SHIFT),
            words.count(at, FrameWords.MAPCOUNT_SHIFT),
            words.order(at),
            words.lock(at),
            words.data(at),
            words.slot(at),
            (int) (words.words[at] & FrameWords.FLAGS)
        };
    }
}
