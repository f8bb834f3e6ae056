package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.MmuEvent.Filled;
import dev.pagetwin.spec.monitor.MmuEvent.Returned;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import dev.pagetwin.spec.monitor.MmuEvent.TagsFilled;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@link MmuRule#TAGS_BEFORE_MAPPING} and {@link MmuRule#BARRIER_AFTER_TAGS}.
 * Hardware cannot tell a new page from an old one that is cleared, so only what one
 * thread does before it returns to user space is compared.
 */
final class TagExposure {
    private final MmuChecks checks;

    /**
     * The events that filled each frame. Data and tags may come in either order: hugetlb copies all tags of a folio
     * before most of its data.
     */
    private final Map<Long, Filled> newData = new HashMap<>();

    private final Map<Long, TagsFilled> newTags = new HashMap<>();

    /** For each frame, the store that gave access to its tags. */
    private final Map<Long, Stored> exposed = new HashMap<>();

    /** For each thread, the frames that it has added to the maps above. */
    private final Map<Long, Set<Long>> touched = new HashMap<>();

    /** The frames whose tags were written since the last barrier. */
    private Set<Long> unordered = new HashSet<>();

    TagExposure(MmuChecks checks) {
        this.checks = checks;
    }

    void apply(MmuEvent event) {
        if (event instanceof Stored store) {
            store(store);
        } else if (event instanceof Filled fill) {
            newData.put(fill.frame(), fill);
            touch(fill.thread(), fill.frame());
            exposed.remove(fill.frame());
        } else if (event instanceof TagsFilled tags) {
            newTags.put(tags.frame(), tags);
            unordered.add(tags.frame());
            touch(tags.thread(), tags.frame());
            newData.remove(tags.frame());
            Stored early = exposed.remove(tags.frame());
            if (early != null && tags.wholePage() && early.thread() == tags.thread() && !isZeroPage(early.now())) {
                checks.add(new Breach(MmuRule.TAGS_BEFORE_MAPPING, early, null, null, tags));
            }
        } else if (event instanceof MmuEvent.Ordered || event instanceof MmuEvent.Barrier dsb && !dsb.local()) {
            unordered = new HashSet<>();
        } else if (event instanceof Returned returned) {
            for (Long frame : touched.getOrDefault(returned.thread(), Set.of())) {
                newData.computeIfPresent(frame, (unused, fill) -> fill.thread() == returned.thread() ? null : fill);
                newTags.computeIfPresent(frame, (unused, tags) -> tags.thread() == returned.thread() ? null : tags);
                exposed.computeIfPresent(frame, (unused, store) -> store.thread() == returned.thread() ? null : store);
            }
            touched.remove(returned.thread());
        }
    }

    private void touch(long thread, long frame) {
        touched.computeIfAbsent(thread, unused -> new HashSet<>()).add(frame);
    }

    private boolean isZeroPage(@Nullable Descriptor pte) {
        return pte != null && pte.special() && !pte.writable() && checks.exempts(Exemption.ZERO_PAGE);
    }

    private void store(Stored store) {
        Descriptor was = store.was();
        Descriptor now = store.now();
        boolean before = was != null && was.exposesTags();
        boolean after = now != null && now.exposesTags();
        if (was != null && now != null && before == after && was.frame() == now.frame()) {
            return;
        }
        for (long i = 0; was != null && before && i < store.entry().pages(); i++) {
            exposed.remove(was.frame() + i);
        }
        for (long i = 0; now != null && after && i < store.entry().pages(); i++) {
            Filled fill = newData.remove(now.frame() + i);
            TagsFilled tags = newTags.remove(now.frame() + i);
            boolean untagged = fill != null
                    && fill.thread() == store.thread()
                    && (tags == null || tags.thread() != store.thread());
            checks.expect(
                    MmuRule.TAGS_BEFORE_MAPPING,
                    untagged ? new Breach(MmuRule.TAGS_BEFORE_MAPPING, store, null, null, fill) : null);
            if (tags != null && tags.thread() == store.thread()) {
                MmuRule rule = MmuRule.BARRIER_AFTER_TAGS;
                checks.expect(
                        rule, unordered.contains(tags.frame()) ? new Breach(rule, store, null, null, tags) : null);
            }
            exposed.put(now.frame() + i, store);
            touch(store.thread(), now.frame() + i);
        }
    }
}
