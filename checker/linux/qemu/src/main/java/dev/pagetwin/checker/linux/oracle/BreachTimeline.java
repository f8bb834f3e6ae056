package dev.pagetwin.checker.linux.oracle;

import static dev.pagetwin.checker.linux.oracle.MmuPhrases.describeEntry;
import static dev.pagetwin.checker.linux.oracle.MmuPhrases.describeTlb;
import static dev.pagetwin.checker.linux.oracle.MmuPhrases.hex;

import dev.pagetwin.checker.linux.oracle.MmuPhrases.TlbEntry;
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

/** Lists the events of a {@link Breach} in order: its store, and at most one other that came too early or too late. */
final class BreachTimeline {
    /**
     * @param event null if none was recorded, as for a missing flush
     * @param oldTable what the breach's store has replaced; null for other events
     */
    record Item(
            @Nullable MmuEvent event,
            String description,
            String table,
            @Nullable String oldTable,
            List<TlbEntry> tlb) {}

    private final Breach breach;
    private final MmuPhrases phrases;

    private final Stored store;

    private final List<Item> items = new ArrayList<>();

    private BreachTimeline(Breach breach, MmuPhrases phrases) {
        this.breach = breach;
        this.phrases = phrases;
        this.store = breach.store();
    }

    static List<Item> of(Breach breach, MmuPhrases phrases) {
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

    private void addSecondStore(Stored second, @Nullable Descriptor staleEntry) {
        addEvent(
                second,
                phrases.describeStore(second, breach.rule()),
                describeEntry(second.now()),
                describeTlb(staleEntry, second.now()));
    }

    private void addLateTags(TagsFilled tags) {
        addEventWithoutStaleTlb(tags, "the tags of frame " + hex(tags.frame()) + " are written", store.now());
    }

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
