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
 * The stale translations of one address space, oldest first. A stale translation is an overwritten page table entry
 * that a TLB may still hold. It is <em>retired</em>, that is, removed from here, once it is flushed or reported.
 *
 * <p>Exit and fork make one stale translation for every PTE, so scanning the whole list for every event would take
 * quadratic time. Two indexes, and a set of the events already applied, avoid most scans.
 */
final class StaleTranslations {
    /** Up to this many translations, a scan is cheaper than an index. */
    private static final int SCAN_LIMIT = 16;
    /** The index by frame has one key for so many consecutive frames. */
    private static final int FRAMES_PER_KEY = 16;

    private final List<StaleTranslation> translations = new ArrayList<>();
    private final Index byBlock = new Index(stale -> blockNumber(stale.store.entry()));
    private final Index byFrame = new Index(stale -> stale.held.frame() / FRAMES_PER_KEY);

    /**
     * The events that {@link #retire} has applied since the last change. Applying one of them again would change
     * nothing, so its scan is skipped.
     */
    private final Set<MmuEvent> appliedEvents = new HashSet<>();

    void add(StaleTranslation stale) {
        translations.add(stale);
        appliedEvents.clear();
    }

    void invalidate(Invalidated tlbi) {
        boolean isForThisSpace = tlbi.asid() == Invalidated.ANY
                || tlbi.asid() == translations.get(0).store.entry().asid();
        // A TLBI for another address space flushes nothing here. But a translation that has seen no TLBI yet still
        // records it, so that a report can point to the wrong ASID. These translations are the newest, at the end of
        // the list, so the loop runs backwards and stops at the first older one.
        for (int i = translations.size() - 1;
                i >= 0 && (isForThisSpace || !translations.get(i).sawTlbi());
                i--) {
            translations.get(i).invalidate(tlbi);
        }
        if (isForThisSpace) {
            appliedEvents.clear();
        }
    }

    /** Records the idle moment in each translation that has not seen one yet. */
    void idle(MmuEvent.Idle idle) {
        // Only the newest translations have no idle moment yet, so stop at the first that has one.
        for (int i = translations.size() - 1; i >= 0 && translations.get(i).idle == null; i--) {
            translations.get(i).idle = idle;
            appliedEvents.clear();
        }
    }

    /** Removes the translations that an event retires, and returns whether none is left. */
    boolean retire(MmuEvent event, Predicate<StaleTranslation> isRetired) {
        // A short list is always scanned, and a long list only for an event that is not in appliedEvents yet.
        boolean needsScan = translations.size() <= SCAN_LIMIT || appliedEvents.add(event);
        // A restored translation is harmless, because the page table has an equivalent entry again.
        if (needsScan && translations.removeIf(stale -> stale.restored || isRetired.test(stale))) {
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
        return translations.size() <= SCAN_LIMIT || entry.pages() > 1
                ? translations
                : byBlock.find(translations, blockNumber(entry), blockNumber(entry));
    }

    /** A superset of the translations that reach one of these frames. */
    List<StaleTranslation> reaching(long frame, long frames) {
        return translations.size() <= SCAN_LIMIT
                ? translations
                : byFrame.find(translations, frame / FRAMES_PER_KEY, (frame + frames - 1) / FRAMES_PER_KEY);
    }

    /** The number of the aligned group of {@code CONT_PTES} entries that contains this entry. */
    private static long blockNumber(Entry entry) {
        return entry.page() / entry.block();
    }

    /**
     * An index of stale PTEs, filled on demand. Entries of upper levels, such as PMDs, are few. They are not indexed,
     * and every search returns all of them.
     */
    private static final class Index {
        private final ToLongFunction<StaleTranslation> key;
        private final Map<Long, List<StaleTranslation>> ptes = new HashMap<>();
        private final List<StaleTranslation> upperLevelEntries = new ArrayList<>();
        private int indexedCount;

        Index(ToLongFunction<StaleTranslation> key) {
            this.key = key;
        }

        /** Indexes the translations added since the last call, and returns those with a key from first to last. */
        List<StaleTranslation> find(List<StaleTranslation> translations, long first, long last) {
            while (indexedCount < translations.size()) {
                StaleTranslation stale = translations.get(indexedCount++);
                if (stale.store.entry().pages() > 1) {
                    upperLevelEntries.add(stale);
                } else {
                    ptes.computeIfAbsent(key.applyAsLong(stale), unused -> new ArrayList<>())
                            .add(stale);
                }
            }
            List<StaleTranslation> found = new ArrayList<>(upperLevelEntries);
            for (long at = first; at <= last; at++) {
                found.addAll(ptes.getOrDefault(at, List.of()));
            }
            return found;
        }

        void clear() {
            ptes.clear();
            upperLevelEntries.clear();
            indexedCount = 0;
        }
    }
}
