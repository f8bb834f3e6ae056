package dev.pagetwin.checker.linux.oracle.wording;

import static dev.pagetwin.checker.linux.oracle.wording.MmuPhrases.describeEntry;
import static dev.pagetwin.checker.linux.oracle.wording.MmuPhrases.describeTlb;
import static dev.pagetwin.checker.linux.oracle.wording.MmuPhrases.hex;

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
 * <p>Every {@link Breach} has a page table store at its centre. Typical timelines are:
 *
 * <ul>
 *   <li>the store clears a PTE; a flush misses that PTE; the frame is freed;
 *   <li>the store clears a PTE; a flush is missing; a second store maps another frame;
 *   <li>a frame gets new data and no tags; the store maps it;
 *   <li>the store alone, if it loses a dirty bit.
 * </ul>
 *
 * <p>{@link Breach#shortfall} says what was wrong with the flush, and is null if the rule needs no flush.
 * {@link Breach#other} is the one further event, such as the freeing of the frame.
 */
public final class BreachTimeline {
    /**
     * One event, and the state after it in words.
     *
     * @param event null if there is no recorded event to point to, as for a flush that is missing
     * @param table the entry in the page table
     * @param tlb the translations that a TLB may hold
     */
    public record Item(@Nullable MmuEvent event, String description, String table, String tlb) {}

    private final Breach breach;
    private final MmuPhrases phrases;
    private final List<Item> items = new ArrayList<>();

    private BreachTimeline(Breach breach, MmuPhrases phrases) {
        this.breach = breach;
        this.phrases = phrases;
    }

    /** Returns the events of a breach, the earliest first. */
    public static List<Item> of(Breach breach, MmuPhrases phrases) {
        BreachTimeline timeline = new BreachTimeline(breach, phrases);
        Stored store = breach.store();
        timeline.addEventBeforeStore(store);
        timeline.addStore(store);
        boolean storeAloneBreaksRule = breach.other() == store;
        if (!storeAloneBreaksRule) {
            timeline.addFailedFlush(store);
            timeline.addLastEvent(store);
        }
        return timeline.items;
    }

    /**
     * Adds the event before the store, which only the two rules on tags have: the frame that the store maps has got new
     * data but no tags, or tags but no barrier.
     */
    private void addEventBeforeStore(Stored store) {
        String oldEntry = describeEntry(store.was());
        MmuEvent other = breach.other();
        // In a breach with a failed flush, new data is the reuse of the frame, which comes after the store.
        if (breach.shortfall() == null && other instanceof Filled fill) {
            addEvent(fill, "frame " + hex(fill.frame()) + " gets new data, and no tags", oldEntry, oldEntry);
        } else if (breach.rule() == MmuRule.BARRIER_AFTER_TAGS && other instanceof TagsFilled tags) {
            addEvent(tags, "frame " + hex(tags.frame()) + " gets tags, and no barrier follows", oldEntry, oldEntry);
        }
    }

    private void addStore(Stored store) {
        addEvent(
                store,
                phrases.describeStore(store, breach.rule()),
                describeEntry(store.now()) + "; was " + describeEntry(store.was()),
                describeTlb(store.was(), store.now()));
    }

    /** Adds the flush that has not removed the old translation, if the rule needs a flush. */
    private void addFailedFlush(Stored store) {
        Breach.Shortfall shortfall = breach.shortfall();
        if (shortfall != null) {
            Invalidated flush = breach.flush();
            String description = phrases.describeShortfall(shortfall, flush);
            addEvent(flush, description, describeEntry(store.now()), describeTlb(store.was(), store.now()));
        }
    }

    /** Adds the event that completes the breach, if that comes after the store. */
    private void addLastEvent(Stored store) {
        MmuEvent other = breach.other();
        boolean hasFailedFlush = breach.shortfall() != null;
        String table = describeEntry(store.now());
        if (other instanceof Stored second) {
            // A second store has come too early.
            Descriptor staleEntry = hasFailedFlush ? store.was() : null;
            addEvent(
                    second,
                    phrases.describeStore(second, breach.rule()),
                    describeEntry(second.now()),
                    describeTlb(staleEntry, second.now()));
        } else if (breach.rule() != MmuRule.BARRIER_AFTER_TAGS && other instanceof TagsFilled tags) {
            // The tags are written only after the frame is mapped. For BARRIER_AFTER_TAGS they are written before the
            // store, and addEventBeforeStore() has added that event.
            addEvent(tags, "the tags of frame " + hex(tags.frame()) + " are written", table, table);
        } else if (hasFailedFlush) {
            addEvent(other, describeDeadline(other), table, describeTlb(store.was(), store.now()));
        }
    }

    /** Describes the event before which the flush should have been complete. */
    private String describeDeadline(@Nullable MmuEvent event) {
        if (event instanceof Filled fill) {
            return "frame " + hex(fill.frame()) + " gets new data";
        }
        if (event instanceof MmuEvent.Recycled freed) {
            return "frame " + hex(freed.frame()) + " is freed";
        }
        if (event instanceof MmuEvent.Idle) {
            return "the thread sleeps";
        }
        return breach.rule() == MmuRule.OWED_FLUSH_IS_AWAITED
                ? "another thread revokes access and returns to user space"
                : "the thread returns to user space";
    }

    private void addEvent(@Nullable MmuEvent event, String description, String table, String tlb) {
        items.add(new Item(event, description, table, tlb));
    }
}
