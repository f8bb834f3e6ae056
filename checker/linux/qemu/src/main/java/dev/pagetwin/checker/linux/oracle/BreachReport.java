package dev.pagetwin.checker.linux.oracle;

import static dev.pagetwin.checker.linux.oracle.wording.MmuPhrases.describeEntry;
import static dev.pagetwin.checker.linux.oracle.wording.MmuPhrases.describeTlb;
import static dev.pagetwin.checker.linux.oracle.wording.MmuPhrases.hex;

import dev.pagetwin.checker.linux.guest.vm.MmuTrace;
import dev.pagetwin.checker.linux.oracle.wording.MmuPhrases;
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
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Writes the report of a breach: a kernel's violation of an {@link MmuRule}, such as break-before-make.
 *
 * <p>Every breach has a page table store at its centre. The report lists that store and the events around it (a flush
 * that falls short, the reuse of a frame, the return to user space) in numbered order. Each event has its description,
 * a line with the page table entry after it, a line with the translations that a TLB may then hold, and its kernel
 * stack. For example, without the stack:
 *
 * <pre>
 * 1. a store clears the PTE of 0x1000 in ASID 2
 *    page table: nothing; was frame 0x4a2 dirty
 *    TLB may hold: frame 0x4a2 dirty
 * </pre>
 *
 * <p>Besides the store, a {@link Breach} may have a <i>shortfall</i>, which is the reason why no flush has removed the
 * old translation, and one <i>other</i> event that came too early or too late, such as the reuse of the frame.
 */
public final class BreachReport {
    // The positions in a recorded stack.
    private static final int PROGRAM_COUNTER = 0;
    private static final int LINK_REGISTER = 1;
    private static final int FIRST_RETURN_ADDRESS = 2;

    // The labels of an event's second and third line.
    private static final String TABLE_LABEL = "   page table: ";
    private static final String TLB_LABEL = "   TLB may hold: ";

    /**
     * Matches the three lines of an event in a finished report, for {@link #events}. The groups are its description,
     * the page table entry and the TLB's contents.
     */
    private static final Pattern EVENT =
            Pattern.compile("(?m)^\\d+\\. (.*)\n" + TABLE_LABEL + "(.*)\n" + TLB_LABEL + "(.*)");

    /**
     * One event of a report, and the state after it.
     *
     * @param what the description of the event
     * @param table the translation in the page table
     * @param tlb the translations that a TLB may hold
     */
    public record Event(String what, String table, List<String> tlb) {
        /**
         * Reads an event from a match of {@link #EVENT}. If the page table line ends in "; was ...", that part is
         * dropped.
         */
        private static Event of(MatchResult match) {
            String current = String.valueOf(match.group(2)).split("; was ")[0];
            List<String> held = List.of(String.valueOf(match.group(3)).split("; and "));
            return new Event(String.valueOf(match.group(1)), current, held);
        }
    }

    private final Breach breach;

    /** Gives the call, the kernel stack and the CPU's properties for an event. */
    private final Function<MmuEvent, MmuTrace.Origin> origins;

    private final Symbols symbols;
    private final MmuPhrases phrases;

    /** The lines of the report so far. */
    private final List<String> lines = new ArrayList<>();

    /** The number of events in {@link #lines}. */
    private int eventCount;

    private BreachReport(Breach breach, Function<MmuEvent, MmuTrace.Origin> origins, Symbols symbols) {
        this.breach = breach;
        this.origins = origins;
        this.symbols = symbols;
        this.phrases = new MmuPhrases(origins.apply(breach.store()).pageSize());
    }

    /** Returns the failure for a breach. Its title has the rule, and the function that made the wrong store. */
    static Failure of(Breach breach, Function<MmuEvent, MmuTrace.Origin> origins, Symbols symbols) {
        BreachReport report = new BreachReport(breach, origins, symbols);
        MmuTrace.Origin storeOrigin = origins.apply(breach.store());
        MmuEvent other = breach.other();
        int otherCall =
                other == null ? storeOrigin.call() : origins.apply(other).call();
        // The failure belongs to the later of the two events' calls. If an event lies outside the program's calls, the
        // two cannot be ordered, and the other event counts.
        boolean isOutsideCalls = otherCall == Failure.NO_CALL || storeOrigin.call() == Failure.NO_CALL;
        int call = isOutsideCalls ? otherCall : Math.max(otherCall, storeOrigin.call());
        return Failure.ofBreach(
                breach.rule().title(),
                symbols.function(storeOrigin.stack()[PROGRAM_COUNTER]),
                call,
                report.message(),
                report.detail());
    }

    /**
     * Parses the events from the text of a report. A saved failure (a counterexample file) has only this text. Returns
     * an empty list for the text of another kind of failure.
     */
    public static List<Event> events(String detail) {
        return EVENT.matcher(detail).results().map(Event::of).toList();
    }

    /** Returns the one-line message of the failure. */
    private String message() {
        Descriptor oldEntry = breach.store().was();
        String staleClause = oldEntry != null && oldEntry.table()
                ? "a walk cache may hold the old table"
                : "a TLB may hold the old translation";
        return switch (breach.rule()) {
            case BREAK_BEFORE_MAKE ->
                "a new translation is made while " + staleClause + ", on a CPU with BBM level "
                        + origins.apply(breach.store()).bbmLevel();
            case BLOCK_FLUSHED_BEFORE_SET -> "a contiguous block is set again, and not flushed, while " + staleClause;
            case NO_STALE_TRANSLATION ->
                (breach.other() instanceof MmuEvent.Idle ? "a thread sleeps while " : "the call returns while ")
                        + staleClause;
            case OWED_FLUSH_IS_AWAITED -> "another thread's call revokes access, and returns while " + staleClause;
            case NO_REUSE_BEFORE_FLUSH -> "a frame is reused while " + staleClause;
            // A "plain" store is not an atomic exchange, so it loses a dirty bit that hardware has just set.
            case NO_LOST_DIRTY_BIT -> "a plain store overwrites an entry that hardware may have made dirty";
            case DIRTY_STATE_IS_KEPT -> "a dirty entry is replaced by a clean one, and its folio is clean";
            case DIRTY_FOR_HARDWARE -> "a writable entry has PTE_DIRTY, and is read-only for hardware";
            case TAGS_BEFORE_MAPPING -> "a tagged page is mapped before its tags are written";
            case BARRIER_AFTER_TAGS -> "a tagged page is mapped with no barrier after its tags";
        };
    }

    /** Returns the text of the report: the numbered events before, at and after the central store. */
    private String detail() {
        Stored store = breach.store();
        addEventBeforeStore(describeEntry(store.was()));
        addEvent(
                store,
                phrases.describeStore(store, breach.rule()),
                describeEntry(store.now()) + "; was " + describeEntry(store.was()),
                describeTlb(store.was(), store.now()));
        // If the second event of the breach is the store itself, the store alone breaks the rule, and nothing follows.
        if (breach.other() != store) {
            addEventsAfterStore(store);
        }
        return String.join("\n", lines);
    }

    /**
     * Adds the event before the store, which only a breach of the two rules on tags has. Either the frame got new data
     * but no tags before it was mapped, or it got tags but no barrier. {@code oldEntry} describes the page table entry
     * before the store.
     */
    private void addEventBeforeStore(String oldEntry) {
        MmuEvent other = breach.other();
        // If a flush has fallen short, new data means that the frame is reused. That happens after the store.
        if (breach.shortfall() == null && other instanceof Filled fill) {
            addEvent(fill, "frame " + hex(fill.frame()) + " gets new data, and no tags", oldEntry, oldEntry);
        } else if (breach.rule() == MmuRule.BARRIER_AFTER_TAGS && other instanceof TagsFilled tags) {
            addEvent(tags, "frame " + hex(tags.frame()) + " gets tags, and no barrier follows", oldEntry, oldEntry);
        }
    }

    /** Adds the flush that falls short, and the event that completes the breach. */
    private void addEventsAfterStore(Stored store) {
        MmuEvent other = breach.other();
        Breach.Shortfall shortfall = breach.shortfall();
        String table = describeEntry(store.now());
        String staleTlb = describeTlb(store.was(), store.now());
        if (shortfall != null) {
            Invalidated flush = breach.flush();
            addEvent(flush, phrases.describeShortfall(shortfall, flush), table, staleTlb);
        }
        if (other instanceof Stored second) {
            // A second store has come too early. The old translation can still be in a TLB only if a flush has fallen
            // short.
            Descriptor staleEntry = shortfall == null ? null : store.was();
            addEvent(
                    second,
                    phrases.describeStore(second, breach.rule()),
                    describeEntry(second.now()),
                    describeTlb(staleEntry, second.now()));
        } else if (breach.rule() != MmuRule.BARRIER_AFTER_TAGS && other instanceof TagsFilled tags) {
            // The tags are written only after the frame is mapped. For BARRIER_AFTER_TAGS they are written before the
            // store, and addEventBeforeStore() has added that event.
            addEvent(tags, "the tags of frame " + hex(tags.frame()) + " are written", table, table);
        } else if (shortfall != null) {
            addEvent(other, describeDeadline(other), table, staleTlb);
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

    /**
     * Appends an event, with the page table entry and the TLB's contents after it, and with its stack. If {@code event}
     * is null, as for a TLBI that is missing, there is no stack.
     */
    private void addEvent(@Nullable MmuEvent event, String description, String table, String tlb) {
        eventCount++;
        lines.addAll(List.of(eventCount + ". " + description, TABLE_LABEL + table, TLB_LABEL + tlb));
        long[] stack = event == null ? new long[0] : origins.apply(event).stack();
        for (int i = 0; i < stack.length; i++) {
            if (i == LINK_REGISTER && isLinkRegisterRedundant(stack)) {
                continue;
            }
            // As in arm64's own stack traces, (P) marks the program counter.
            lines.add("     " + symbols.frame(stack[i]) + (i == PROGRAM_COUNTER ? " (P)" : ""));
        }
    }

    /**
     * Whether the link register adds nothing to a stack. The register is useful only in a function that has not saved
     * its return address on the stack, where it is the only sign of the caller. In other functions the register points
     * into the function itself, or repeats the first return address.
     */
    private boolean isLinkRegisterRedundant(long[] stack) {
        long link = stack[LINK_REGISTER];
        boolean pointsIntoSameFunction = symbols.function(link).equals(symbols.function(stack[PROGRAM_COUNTER]));
        boolean repeatsReturnAddress = stack.length > FIRST_RETURN_ADDRESS && link == stack[FIRST_RETURN_ADDRESS];
        return pointsIntoSameFunction || repeatsReturnAddress;
    }
}
