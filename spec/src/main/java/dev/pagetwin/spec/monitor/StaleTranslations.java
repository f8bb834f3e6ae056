package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.MmuEvent.Entry;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/** The stale translations of one address space. An exit or a fork makes one of each PTE, so few events may scan them. */
final class StaleTranslations {
    /** A scan of so many is cheaper than an index. */
    private static final int FEW = 16;

    private final List<StaleTranslation> all = new ArrayList<>();
    private final Index byBlock = new Index(one -> block(one.store.entry()));
    private final Index byFrame = new Index(one -> one.held.frame() / FEW);

    /** The events that would change nothing if they came again. */
    private final Set<MmuEvent> applied = new HashSet<>();

    void add(StaleTranslation one) {
        all.add(one);
        applied.clear();
    }

    void invalidate(Invalidated tlbi) {
        boolean own = tlbi.asid() == Invalidated.ANY
                || tlbi.asid() == all.get(0).store.entry().asid();
        // The flush of another address space matters only to the report of those that have seen no other.
        for (int i = all.size() - 1; i >= 0 && (own || !all.get(i).sawTlbi()); i--) {
            all.get(i).invalidate(tlbi);
        }
        if (own) {
            applied.clear();
        }
    }

    void idle(MmuEvent.Idle idle) {
        for (int i = all.size() - 1; i >= 0 && all.get(i).idle == null; i--) {
            all.get(i).idle = idle;
            applied.clear();
        }
    }

    /** Removes those that an event ends, and returns whether none is left. */
    boolean drain(MmuEvent event, Predicate<StaleTranslation> ends) {
        if ((all.size() <= FEW || applied.add(event)) && all.removeIf(one -> one.restored || ends.test(one))) {
            byBlock.clear();
            byFrame.clear();
        }
        return all.isEmpty();
    }

    List<StaleTranslation> matching(Predicate<StaleTranslation> wanted) {
        return all.stream().filter(one -> !one.restored && wanted.test(one)).toList();
    }

    /** At least those that may share a TLB entry with this place. */
    List<StaleTranslation> near(Entry entry) {
        return all.size() <= FEW || entry.pages() > 1 ? all : byBlock.find(all, block(entry), block(entry));
    }

    /** At least those that lead to one of these frames. */
    List<StaleTranslation> reaching(long frame, long frames) {
        return all.size() <= FEW ? all : byFrame.find(all, frame / FEW, (frame + frames - 1) / FEW);
    }

    private static long block(Entry entry) {
        return entry.page() / entry.block();
    }

    /** PTEs by a key. It is filled on demand. Entries of upper levels are few, and match every key. */
    private static final class Index {
        private final ToLongFunction<StaleTranslation> key;
        private final Map<Long, List<StaleTranslation>> ptes = new HashMap<>();
        private final List<StaleTranslation> upper = new ArrayList<>();
        private int size;

        Index(ToLongFunction<StaleTranslation> key) {
            this.key = key;
        }

        List<StaleTranslation> find(List<StaleTranslation> all, long first, long last) {
            while (size < all.size()) {
                StaleTranslation one = all.get(size++);
                if (one.store.entry().pages() > 1) {
                    upper.add(one);
                } else {
                    ptes.computeIfAbsent(key.applyAsLong(one), any -> new ArrayList<>())
                            .add(one);
                }
            }
            List<StaleTranslation> found = new ArrayList<>(upper);
            for (long at = first; at <= last; at++) {
                found.addAll(ptes.getOrDefault(at, List.of()));
            }
            return found;
        }

        void clear() {
            ptes.clear();
            upper.clear();
            size = 0;
        }
    }
}
