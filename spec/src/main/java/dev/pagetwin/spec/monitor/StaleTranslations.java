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

/**
 * The stale translations of one address space. Exit and fork make one for every PTE, so most events must avoid a full
 * scan.
 */
final class StaleTranslations {
    /** Up to this many translations, a scan is cheaper than an index. */
    private static final int FEW = 16;

    private final List<StaleTranslation> translations = new ArrayList<>();
    private final Index byBlock = new Index(stale -> block(stale.store.entry()));
    private final Index byFrame = new Index(stale -> stale.held.frame() / FEW);

    /** The events that would change nothing if they came again. */
    private final Set<MmuEvent> applied = new HashSet<>();

    void add(StaleTranslation stale) {
        translations.add(stale);
        applied.clear();
    }

    void invalidate(Invalidated tlbi) {
        boolean own = tlbi.asid() == Invalidated.ANY
                || tlbi.asid() == translations.get(0).store.entry().asid();
        // The flush of another address space matters only to the report of those that have seen no other.
        for (int i = translations.size() - 1;
                i >= 0 && (own || !translations.get(i).sawTlbi());
                i--) {
            translations.get(i).invalidate(tlbi);
        }
        if (own) {
            applied.clear();
        }
    }

    void idle(MmuEvent.Idle idle) {
        for (int i = translations.size() - 1; i >= 0 && translations.get(i).idle == null; i--) {
            translations.get(i).idle = idle;
            applied.clear();
        }
    }

    /** Removes the translations that an event retires, and returns whether none is left. */
    boolean drain(MmuEvent event, Predicate<StaleTranslation> ends) {
        if ((translations.size() <= FEW || applied.add(event))
                && translations.removeIf(stale -> stale.restored || ends.test(stale))) {
            byBlock.clear();
            byFrame.clear();
        }
        return translations.isEmpty();
    }

    List<StaleTranslation> matching(Predicate<StaleTranslation> wanted) {
        return translations.stream()
                .filter(stale -> !stale.restored && wanted.test(stale))
                .toList();
    }

    /** A superset of the translations that may share a TLB entry with this page table entry. */
    List<StaleTranslation> near(Entry entry) {
        return translations.size() <= FEW || entry.pages() > 1
                ? translations
                : byBlock.find(translations, block(entry), block(entry));
    }

    /** A superset of the translations that reach one of these frames. */
    List<StaleTranslation> reaching(long frame, long frames) {
        return translations.size() <= FEW
                ? translations
                : byFrame.find(translations, frame / FEW, (frame + frames - 1) / FEW);
    }

    private static long block(Entry entry) {
        return entry.page() / entry.block();
    }

    /** An index of stale PTEs, filled on demand. Entries of upper levels are few, and match every key. */
    private static final class Index {
        private final ToLongFunction<StaleTranslation> key;
        private final Map<Long, List<StaleTranslation>> ptes = new HashMap<>();
        private final List<StaleTranslation> upper = new ArrayList<>();
        private int size;

        Index(ToLongFunction<StaleTranslation> key) {
            this.key = key;
        }

        List<StaleTranslation> find(List<StaleTranslation> translations, long first, long last) {
            while (size < translations.size()) {
                StaleTranslation stale = translations.get(size++);
                if (stale.store.entry().pages() > 1) {
                    upper.add(stale);
                } else {
                    ptes.computeIfAbsent(key.applyAsLong(stale), unused -> new ArrayList<>())
                            .add(stale);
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
