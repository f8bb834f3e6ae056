package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.MmuEvent.Filled;
import dev.pagetwin.spec.monitor.MmuEvent.Returned;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import dev.pagetwin.spec.monitor.MmuEvent.TagsFilled;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that the tags of a new page are written ({@link MmuRule#TAGS_BEFORE_MAPPING}) and ordered by a barrier
 * ({@link MmuRule#BARRIER_AFTER_TAGS}) before a PTE exposes them to user space. There are three violations:
 *
 * <ul>
 *   <li>a frame gets new data, and is exposed without new tags;
 *   <li>a frame is exposed, and all its tags are initialised afterwards;
 *   <li>a frame gets new tags, and is exposed without a barrier in between.
 * </ul>
 *
 * <p>A {@link Filled} event does not say whether its frame was newly allocated or already in use. To avoid false
 * reports, this class compares only the events of one thread, and forgets them when that thread returns to user space.
 */
final class TagExposure {
    private final MmuChecks checks;

    /** For each frame that got new data, the event that wrote it. Kept until the frame gets tags or is exposed. */
    private final Map<Long, Filled> dataWithoutTags = new HashMap<>();

    /**
     * For each frame that has new tags and is not exposed yet, the event that wrote the tags. The tags may come before
     * the data: hugetlb copies all tags of a folio before most of its data.
     */
    private final Map<Long, TagsFilled> unexposedTags = new HashMap<>();

    private final Map<Long, Stored> exposed = new HashMap<>();

    private final Map<Long, Set<Long>> framesByThread = new HashMap<>();

    /** The frames whose tags were written since the last barrier. */
    private Set<Long> awaitingBarrier = new HashSet<>();

    TagExposure(MmuChecks checks) {
        this.checks = checks;
    }

    void apply(MmuEvent event) {
        if (event instanceof Stored store) {
            applyStore(store);
        } else if (event instanceof Filled fill) {
            applyNewData(fill);
        } else if (event instanceof TagsFilled tags) {
            applyNewTags(tags);
        } else if (isBarrierForAllCpus(event)) {
            awaitingBarrier = new HashSet<>();
        } else if (event instanceof Returned returned) {
            forgetThread(returned.thread());
        }
    }

    private static boolean isBarrierForAllCpus(MmuEvent event) {
        return event instanceof MmuEvent.Ordered || (event instanceof MmuEvent.Barrier dsb && !dsb.local());
    }

    private void applyNewData(Filled fill) {
        dataWithoutTags.put(fill.frame(), fill);
        rememberFrame(fill.thread(), fill.frame());
        exposed.remove(fill.frame());
    }

    private void applyNewTags(TagsFilled tags) {
        unexposedTags.put(tags.frame(), tags);
        awaitingBarrier.add(tags.frame());
        rememberFrame(tags.thread(), tags.frame());
        dataWithoutTags.remove(tags.frame());
        Stored exposingStore = exposed.remove(tags.frame());
        if (exposingStore != null && isInitialisedTooLate(tags, exposingStore)) {
            checks.add(breach(MmuRule.TAGS_BEFORE_MAPPING, exposingStore, tags));
        }
    }

    private boolean isInitialisedTooLate(TagsFilled tags, Stored exposingStore) {
        return tags.wholePage() && exposingStore.thread() == tags.thread() && !isExemptZeroPage(exposingStore.now());
    }

    /**
     * Whether the PTE maps the zero page (special and read-only), and the run accepts that this page's tags are cleared
     * while it is mapped. KVM does that when a guest first reads the page.
     */
    private boolean isExemptZeroPage(@Nullable Descriptor pte) {
        return pte != null && pte.special() && !pte.writable() && checks.tryExempt(Exemption.ZERO_PAGE);
    }

    private void applyStore(Stored store) {
        Descriptor was = store.was();
        Descriptor now = store.now();
        boolean wasExposing = was != null && was.exposesTags();
        boolean isExposing = now != null && now.exposesTags();
        // A store that changes neither the frame nor the access to its tags, such as write protection, is irrelevant.
        if (was != null && now != null && wasExposing == isExposing && was.frame() == now.frame()) {
            return;
        }
        if (was != null && wasExposing) {
            for (long i = 0; i < store.entry().pages(); i++) {
                exposed.remove(was.frame() + i);
            }
        }
        if (now != null && isExposing) {
            for (long i = 0; i < store.entry().pages(); i++) {
                checkAndExpose(now.frame() + i, store);
            }
        }
    }

    private void checkAndExpose(long frame, Stored store) {
        Filled fill = dataWithoutTags.remove(frame);
        TagsFilled tags = unexposedTags.remove(frame);
        boolean hasNewData = fill != null && fill.thread() == store.thread();
        boolean hasNewTags = tags != null && tags.thread() == store.thread();
        checks.countReached(MmuRule.TAGS_BEFORE_MAPPING); // for coverage: the rule applies here
        if (hasNewData && !hasNewTags) {
            checks.add(breach(MmuRule.TAGS_BEFORE_MAPPING, store, fill));
        }
        if (hasNewTags) {
            checks.countReached(MmuRule.BARRIER_AFTER_TAGS);
            if (awaitingBarrier.contains(frame)) {
                checks.add(breach(MmuRule.BARRIER_AFTER_TAGS, store, tags));
            }
        }
        exposed.put(frame, store);
        rememberFrame(store.thread(), frame);
    }

    /**
     * Removes the events of a thread from the maps. If another thread has filled or exposed the same frame since, its
     * event stays.
     */
    private void forgetThread(long thread) {
        for (Long frame : framesByThread.getOrDefault(thread, Set.of())) {
            removeIfFromThread(dataWithoutTags, frame, thread, Filled::thread);
            removeIfFromThread(unexposedTags, frame, thread, TagsFilled::thread);
            removeIfFromThread(exposed, frame, thread, Stored::thread);
        }
        framesByThread.remove(thread);
    }

    private static <E extends MmuEvent> void removeIfFromThread(
            Map<Long, E> events, Long frame, long thread, ToLongFunction<E> threadOf) {
        E event = events.get(frame);
        if (event != null && threadOf.applyAsLong(event) == thread) {
            events.remove(frame);
        }
    }

    private void rememberFrame(long thread, long frame) {
        framesByThread.computeIfAbsent(thread, _ -> new HashSet<>()).add(frame);
    }

    private static Breach breach(MmuRule rule, Stored store, @Nullable MmuEvent write) {
        return new Breach(rule, store, /* shortfall= */ null, /* flush= */ null, write);
    }
}
