package outside;

import dev.pagetwin.impl.arch.Always;
import dev.pagetwin.impl.arch.Scratch;
import dev.pagetwin.impl.arch.Sometimes;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import outside.StoreDesigns.Mapped;

/** Designs that differ in which fields their {@code leakedTags} and properties read. */
public final class QueryDesigns {
    private QueryDesigns() {}

    /** Never gives its quota back, and its leakedTags reads only the map. */
    public static class IgnoresQuota extends Mapped {
        int quota;

        @Override
        boolean add(int slot, byte[] tags) {
            quota++;
            return super.add(slot, tags);
        }

        @Override
        public void leakedTags(Consumer<String> report) {
            if (saved.keySet().stream().anyMatch(env()::slotFree)) {
                report.accept("an entry of saved");
            }
        }
    }

    /** Has a leakedTags that reads a field of the same name in another class. */
    public static class ReadsNamesake extends Mapped {
        private final Limit limit = new Limit(Integer.MAX_VALUE);
        private int quota;

        private record Limit(int quota) {}

        @Override
        boolean add(int slot, byte[] tags) {
            quota++;
            return super.add(slot, tags);
        }

        @Override
        public void leakedTags(Consumer<String> report) {
            if (saved.size() > limit.quota()) {
                report.accept("too many entries");
            }
        }
    }

    /** Correct: its pool keeps a spare buffer, and counts the others. */
    public static class WithPool extends Mapped {
        final Pool pool = new Pool();

        final class Pool {
            final List<byte[]> spares = new ArrayList<>();
            int lent;

            boolean hasTooManySpares() {
                return spares.size() > 1;
            }
        }

        @Override
        boolean add(int slot, byte[] tags) {
            pool.lent++;
            return super.add(slot, tags);
        }

        @Override
        void release(int slot) {
            pool.spares.clear();
            pool.spares.add(saved.remove(slot));
            pool.lent--;
        }

        @Override
        public void leakedTags(Consumer<String> report) {
            if (pool.hasTooManySpares()) {
                report.accept("spare buffers");
            }
        }
    }

    public static class PoolCountsTwice extends WithPool {
        @Override
        boolean add(int slot, byte[] tags) {
            pool.lent++;
            return super.add(slot, tags);
        }
    }

    /** Changes its field through an alias, and after a helper has returned. */
    public static class WritesThroughAlias extends Mapped {
        private final int[] totals = new int[1];

        @Override
        void release(int slot) {
            int[] alias = totals;
            alias[0] += sizeOf(slot); // the last write
            super.release(slot);
        }

        private int sizeOf(int slot) {
            return saved.get(slot).length;
        }
    }

    /** Correct: each kind of query reads its statistics. */
    public static class AuditsStatistics extends Mapped {
        @Scratch
        private int adds;

        @Scratch
        private int releases;

        @Override
        boolean add(int slot, byte[] tags) {
            adds++;
            return super.add(slot, tags);
        }

        @Override
        void release(int slot) {
            releases++;
            super.release(slot);
        }

        private int balance() {
            return adds - releases;
        }

        @Always
        boolean balances() {
            return balance() == saved.size();
        }

        @Sometimes
        boolean hasReleased() {
            return releases > 0;
        }

        @Sometimes
        boolean saves() {
            return !saved.isEmpty();
        }

        @Override
        public void leakedTags(Consumer<String> report) {
            if (balance() > saved.size()) {
                report.accept("an entry that is counted but not saved");
            }
        }
    }

    public static class MiscountsStatistics extends AuditsStatistics {
        @Override
        void release(int slot) {
            saved.remove(slot);
        }
    }

    /** Has a false invariant that only uses a scratch buffer. */
    public static class ChecksInBuffer extends AuditsStatistics {
        @Scratch
        private byte[] buffer;

        @Always
        boolean firstSlotHasNoTags() {
            buffer = new byte[env().geometry().granules()];
            return !expectedTags(0, 0, 0, buffer);
        }
    }
}
