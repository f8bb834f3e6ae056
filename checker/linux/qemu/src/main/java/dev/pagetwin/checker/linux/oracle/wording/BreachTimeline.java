package dev.pagetwin.checker.linux.oracle.wording;

import static dev.pagetwin.checker.linux.oracle.wording.MmuPhrases.describeEntry;
import static dev.pagetwin.checker.linux.oracle.wording.MmuPhrases.describeTlb;
import static dev.pagetwin.checker.linux.oracle.wording.MmuPhrases.hex;

import dev.pagetwin.checker.linux.oracle.wording.MmuPhrases.TlbEntry;
import dev.pagetwin.spec.monitor.Breach;
import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.monitor.MmuEvent;
import dev.pagetwin.spec.monitor.MmuEvent.Filled;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import dev.pagetwin.spec.monitor.MmuEvent.TagsFilled;
import dev.pagetwin.spec.monitor.MmuRule;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lists, in the order of time, the events that make up a breach: a kernel's violation of an {@link MmuRule}.
 *
 * <p>Every {@link Breach} has a page table store at its centre, and at most one other event that came too early or too
 * late for it. Typical timelines are:
 *
 * <ul>
 *   <li>the store clears a PTE; a flush misses that PTE; the frame is freed;
 *   <li>the store clears a PTE; a flush is missing; a second store maps another frame;
 *   <li>a frame gets new data and no tags; the store maps it;
 *   <li>the store alone, if it is not atomic and may therefore lose a dirty bit.
 * </ul>
 */
public final class BreachTimeline {
    /**
     * One event, and the state after it in words.
     *
     * @param event null if there is no recorded event to point to, as for a flush that is missing
     * @param table the entry in the page table
     * @param oldTable the entry that the store at the centre of the breach has replaced; null for other events
     * @param tlb the translations that a TLB may hold
     */
    public record Item(
            @Nullable MmuEvent event,
            String description,
            String table,
            @Nullable String oldTable,
            List<TlbEntry> tlb) {}

    private final Breach breach;
    private final MmuPhrases phrases;

    /** The store at the centre of the breach. */
    private final Stored store;

    private final List<Item> items = new ArrayList<>();

    private BreachTimeline(Breach breach, MmuPhrases phrases) {
        this.breach = breach;
        this.phrases = phrases;
        this.store = breach.store();
    }

    /** Returns the events of a breach, the earliest first. */
    public static List<Item> of(Breach breach, MmuPhrases phrases) {
        BreachTimeline timeline = new BreachTimeline(breach, phrases);
        Breach.Shortfall flushDefect = breach.shortfall();
        boolean storeAloneBreaksRule = breach.other() == breach.store();
        if (storeAloneBreaksRule) {
            // The store that needed the flush is also the event that came too early, so nothing lies in between.
            timeline.addStore();
        } else if (flushDefect != null) {
            timeline.listFailedFlush(flushDefect, breach.other());
        } else {
            timeline.listWithoutFlush(breach.other());
        }
        return timeline.items;
    }

    /** The store; the flush that leaves the old translation in a TLB; the event that needed it to be gone. */
    private void listFailedFlush(Breach.Shortfall flushDefect, @Nullable MmuEvent tooEarly) {
        String table = describeEntry(store.now());
        List<TlbEntry> staleTlb = describeTlb(store.was(), store.now());
        addStore();
        Invalidated flush = breach.flush();
        addEvent(flush, phrases.describeShortfall(flushDefect, flush), table, staleTlb);
        switch (tooEarly) {
            case Stored second -> addSecondStore(second, /* staleEntry= */ store.was());
            case TagsFilled tags -> addLateTags(tags);
            case null, default -> addEvent(tooEarly, describeEventThatNeededFlush(tooEarly), table, staleTlb);
        }
    }

    /** The timelines of the rules that need no flush. These rules are about tags and dirty bits. */
    private void listWithoutFlush(@Nullable MmuEvent otherEvent) {
        switch (otherEvent) {
            case Filled fill -> {
                addEventWithoutStaleTlb(
                        fill, "frame " + hex(fill.frame()) + " gets new data, and no tags", store.was());
                addStore();
            }
            case TagsFilled tags
            when breach.rule() == MmuRule.BARRIER_AFTER_TAGS -> {
                String description = "frame " + hex(tags.frame()) + " gets tags, and no barrier follows";
                addEventWithoutStaleTlb(tags, description, store.was());
                addStore();
            }
            case TagsFilled tags -> {
                addStore();
                addLateTags(tags);
            }
            case Stored second -> {
                addStore();
                addSecondStore(second, /* staleEntry= */ null);
            }
            case null, default -> addStore();
        }
    }

    private void addStore() {
        items.add(new Item(
                store,
                phrases.describeStore(store, breach.rule()),
                describeEntry(store.now()),
                describeEntry(store.was()),
                describeTlb(store.was(), store.now())));
    }

    /** @param staleEntry the old entry that a TLB may still hold, if there is one */
    private void addSecondStore(Stored second, @Nullable Descriptor staleEntry) {
        addEvent(
                second,
                phrases.describeStore(second, breach.rule()),
                describeEntry(second.now()),
                describeTlb(staleEntry, second.now()));
    }

    /** Adds tags that are written only after the store. */
    private void addLateTags(TagsFilled tags) {
        addEventWithoutStaleTlb(tags, "the tags of frame " + hex(tags.frame()) + " are written", store.now());
    }

    /** Adds an event for which the page table and the TLB are shown with the same entry. */
    private void addEventWithoutStaleTlb(MmuEvent event, String description, @Nullable Descriptor entry) {
        addEvent(event, description, describeEntry(entry), describeTlb(/* old= */ null, entry));
    }

    private String describeEventThatNeededFlush(@Nullable MmuEvent event) {
        return switch (event) {
            case Filled fill -> "frame " + hex(fill.frame()) + " gets new data";
            case MmuEvent.Recycled freed -> "frame " + hex(freed.frame()) + " is freed";
            case MmuEvent.Idle _ -> "the thread sleeps";
            case null, default ->
                breach.rule() == MmuRule.OWED_FLUSH_IS_AWAITED
                        ? "another thread revokes access and returns to user space"
                        : "the thread returns to user space";
        };
    }

    private void addEvent(@Nullable MmuEvent event, String description, String table, List<TlbEntry> tlb) {
        items.add(new Item(event, description, table, /* oldTable= */ null, tlb));
    }
}
