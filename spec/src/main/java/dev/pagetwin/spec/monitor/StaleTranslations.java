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
 * The stale translations of one address space, oldest first.
 *
 * <p>Exit and fork make one stale translation for every PTE, so scanning the whole list for every event would take
 * quadratic time. Two things avoid most scans of a long list: indexes by address and by frame, and the skipping of
 * repeated events.
 */
final class StaleTranslations {
    /** Up to this many translations, a scan is cheaper than any way to avoid it. */
    private static final int SHORT_LIST = 16;
    /** The index by frame puts this many consecutive frames under one key. */
    private static final int FRAMES_PER_KEY = 16;

    private final List<StaleTranslation> translations = new ArrayList<>();
    /** The index by address. Its key is the contpte block, since the PTEs of a block may share one TLB entry. */
    private final Index byBlock = new Index(stale -> blockNumber(stale.store.entry()));

    private final Index byFrame = new Index(stale -> stale.held.frame() / FRAMES_PER_KEY);

    /**
     * The events that {@link #retire} has handled since a translation was last added, or got a TLBI or an idle moment.
     * Handling an equal event again, such as a second barrier of the same CPU, would change nothing.
     */
    private final Set<MmuEvent> handledEvents = new HashSet<>();

    void add(StaleTranslation stale) {
        translations.add(stale);
        handledEvents.clear();
    }

    void invalidate(Invalidated tlbi) {
        if (tlbi.asid() == Invalidated.ANY || tlbi.asid() == asid()) {
            for (int i = translations.size() - 1; i >= 0; i--) {
                translations.get(i).invalidate(tlbi);
            }
            handledEvents.clear();
        } else {
            recordTlbiWithWrongAsid(tlbi);
        }
    }

    /** The ASID of this address space. The list is not empty, because {@link Tlb} drops an instance once it is. */
    private int asid() {
        return translations.get(0).store.entry().asid();
    }

    /**
     * A TLBI for another address space flushes nothing here. But the translations that have seen no TLBI at all record
     * it, so that a report can point to the wrong ASID. They are the newest, at the end of the list.
     */
    private void recordTlbiWithWrongAsid(Invalidated tlbi) {
        for (int i = translations.size() - 1; i >= 0 && !translations.get(i).sawTlbi(); i--) {
            translations.get(i).invalidate(tlbi);
        }
    }

    /**
     * Records a moment at which no thread could run, which is the deadline for a kernel thread's flush. Only the
     * translations that have no such moment yet record it. They are the newest, at the end of the list.
     */
    void recordIdle(MmuEvent.Idle idle) {
        for (int i = translations.size() - 1; i >= 0 && translations.get(i).firstIdle == null; i--) {
            translations.get(i).firstIdle = idle;
            handledEvents.clear();
        }
    }

    /**
     * Handles an event that may flush or report translations, such as a barrier, and removes those translations.
     *
     * @param applyEvent applies the event to one translation, and returns whether to remove that translation
     * @return whether no translation is left
     */
    boolean retire(MmuEvent event, Predicate<StaleTranslation> applyEvent) {
        if (translations.size() > SHORT_LIST) {
            boolean isNewEvent = handledEvents.add(event);
            if (!isNewEvent) {
                return false;
            }
        }
        // A restored translation is removed too. It is harmless, because the page table has an equivalent entry again.
        boolean hasRemoved = translations.removeIf(stale -> stale.restored || applyEvent.test(stale));
        if (hasRemoved) {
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
        boolean isUpperLevel = entry.pages() > 1;
        if (translations.size() <= SHORT_LIST || isUpperLevel) {
            return translations;
        }
        long block = blockNumber(entry);
        return byBlock.find(translations, /* first= */ block, /* last= */ block);
    }

    /** A superset of the translations that lead to one of {@code frames} frames, starting at {@code frame}. */
    List<StaleTranslation> reaching(long frame, long frames) {
        return translations.size() <= SHORT_LIST
                ? translations
                : byFrame.find(translations, frame / FRAMES_PER_KEY, (frame + frames - 1) / FRAMES_PER_KEY);
    }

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

        List<StaleTranslation> find(List<StaleTranslation> translations, long first, long last) {
            while (indexedCount < translations.size()) {
                StaleTranslation stale = translations.get(indexedCount++);
                if (stale.store.entry().pages() > 1) {
                    upperLevelEntries.add(stale);
                } else {
                    ptes.computeIfAbsent(key.applyAsLong(stale), _ -> new ArrayList<>())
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
