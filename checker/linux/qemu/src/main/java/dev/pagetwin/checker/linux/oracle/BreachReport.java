package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.vm.MmuTrace;
import dev.pagetwin.spec.monitor.Breach;
import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.monitor.MmuEvent;
import dev.pagetwin.spec.monitor.MmuEvent.Entry;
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
 * <p>A <i>shortfall</i> is the reason why a flush has not removed the old translation. In Arm's terms, a TLBI is the
 * instruction that invalidates TLB entries, a DSB is the barrier that waits for it, and an ASID names an address space.
 * A <i>walk cache</i> is the part of a TLB that holds upper page table entries. A <i>frame</i> is a physical page, and
 * <i>tags</i> are its MTE memory tags.
 *
 * <p>{@code breach.store()} is the central store, with the entry before it in {@code was()} and the entry after it in
 * {@code now()}. Null stands for an invalid entry. {@code breach.other()} is the event that came too early or too late
 * for the store, such as the reuse of the frame; it may be null. {@code breach.shortfall()} is null if the broken rule
 * is not about flushes. {@code breach.flush()} is the TLBI that came closest to removing the old translation, or null
 * if there was no TLBI.
 */
public final class BreachReport {
    // The positions in a recorded stack.
    private static final int PROGRAM_COUNTER = 0;
    private static final int LINK_REGISTER = 1;
    private static final int FIRST_RETURN_ADDRESS = 2;

    // The labels of an event's second and third line.
    private static final String TABLE = "   page table: ";
    private static final String TLB = "   TLB may hold: ";

    /**
     * Matches the three lines of an event in a finished report, for {@link #events}. The groups are its description,
     * the page table entry and the TLB's contents.
     */
    private static final Pattern EVENT = Pattern.compile("(?m)^\\d+\\. (.*)\n" + TABLE + "(.*)\n" + TLB + "(.*)");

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
    private final int pageSize;

    /** The lines of the report so far. */
    private final List<String> lines = new ArrayList<>();

    /** The number of events in {@link #lines}. */
    private int eventCount;

    private BreachReport(Breach breach, Function<MmuEvent, MmuTrace.Origin> origins, Symbols symbols) {
        this.breach = breach;
        this.origins = origins;
        this.symbols = symbols;
        this.pageSize = origins.apply(breach.store()).pageSize();
    }

    /** Returns the failure for a breach. Its title has the rule, and the function that made the wrong store. */
    static Failure of(Breach breach, Function<MmuEvent, MmuTrace.Origin> origins, Symbols symbols) {
        BreachReport report = new BreachReport(breach, origins, symbols);
        MmuTrace.Origin storeOrigin = origins.apply(breach.store());
        MmuEvent other = breach.other();
        int otherCall =
                other == null ? storeOrigin.call() : origins.apply(other).call();
        // The failure belongs to the later of the two events' calls. The call number 0 means that an event lies outside
        // the program's calls. If either number is 0, the call of the second event, otherCall, counts.
        boolean isOutsideCalls = otherCall == 0 || storeOrigin.call() == 0;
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
                describe(store),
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
        // With a shortfall, a fill is instead the reuse of the frame, which comes after the store.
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
            addEvent(flush, describe(shortfall, flush), table, staleTlb);
        }
        if (other instanceof Stored second) {
            // A second store has come too early. The old translation can still be in a TLB only if a flush has fallen
            // short.
            Descriptor staleEntry = shortfall == null ? null : store.was();
            addEvent(second, describe(second), describeEntry(second.now()), describeTlb(staleEntry, second.now()));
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
        lines.addAll(List.of(eventCount + ". " + description, TABLE + table, TLB + tlb));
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

    /** Describes a store, as in "a store clears the PTE of 0x1000 in ASID 2". */
    private String describe(Stored store) {
        Entry entry = store.entry();
        String subject = breach.rule() == MmuRule.NO_LOST_DIRTY_BIT ? "a plain store" : "a store";
        return subject + " " + verb(store) + " " + level(entry) + " of " + hex(entry.page() * pageSize) + " in ASID "
                + entry.asid();
    }

    private static String verb(Stored store) {
        if (store.now() == null) {
            return "clears";
        }
        return store.was() == null ? "sets" : "changes";
    }

    /** Names the level of an entry by the number of pages that it covers. */
    private String level(Entry entry) {
        if (entry.pages() == 1) {
            return "the PTE";
        }
        int ptesPerTable = pageSize / Long.BYTES;
        return entry.pages() == ptesPerTable ? "the PMD" : "an upper entry";
    }

    /** Says why a TLB invalidation does not remove the stale translation. */
    private String describe(Breach.Shortfall shortfall, @Nullable Invalidated flush) {
        String tlbi = flush == null ? "" : "a TLBI of " + scope(flush) + " ";
        return switch (shortfall) {
            case NO_TLBI -> "no TLBI follows";
            case OTHER_ASID -> tlbi + "is for another address space";
            case OTHER_ADDRESS -> tlbi + "does not cover it";
            case OTHER_LEVEL -> tlbi + "has a hint for another level";
            case LAST_LEVEL_ONLY -> tlbi + "spares the walk caches";
            case LOCAL_ONLY -> tlbi + "spares the other CPU, which has run this process";
            case NO_DSB_BEFORE -> tlbi + "has no DSB between the store and itself";
            case NO_DSB_AFTER -> tlbi + "has no DSB after it";
        };
    }

    /** Describes the pages and the address space that a TLB invalidation covers. */
    private String scope(Invalidated flush) {
        String space = flush.asid() == Invalidated.ANY ? "every ASID" : "ASID " + flush.asid();
        boolean coversAllPages = flush.end() == Long.MAX_VALUE;
        if (coversAllPages) {
            return space;
        }
        long pages = Math.max(0, flush.end() - flush.first());
        return Phrases.count(pages, "page") + " at " + hex(flush.first() * pageSize) + " in " + space;
    }

    /**
     * Describes what a TLB may hold: the old entry, the present entry, or both. An invalid (null) entry is never in a
     * TLB.
     */
    private static String describeTlb(@Nullable Descriptor old, @Nullable Descriptor now) {
        if (old == null) {
            return describeEntry(now);
        }
        return now == null ? describeEntry(old) : describeEntry(old) + "; and " + describeEntry(now);
    }

    /** Describes a page table entry, as in "frame 0x4a2 dirty tagged". Null stands for an invalid entry. */
    private static String describeEntry(@Nullable Descriptor entry) {
        if (entry == null) {
            return "nothing";
        }
        if (entry.table()) {
            return "table " + hex(entry.frame());
        }
        return "frame " + hex(entry.frame())
                + " " + permission(entry)
                + (entry.softwareDirty() && !entry.dirty() ? " sw-dirty" : "")
                + (entry.executable() ? " exec" : "")
                + (entry.young() ? "" : " old")
                + (entry.tagged() ? " tagged" : "")
                + (entry.contiguous() ? " cont" : "");
    }

    /**
     * The access that an entry gives to user space. A writable entry is called "dirty" if hardware has marked it as
     * written, and otherwise "clean".
     */
    private static String permission(Descriptor entry) {
        if (!entry.user()) {
            return "no-access";
        }
        if (entry.dirty()) {
            return "dirty";
        }
        return entry.writable() ? "clean" : "read-only";
    }

    private static String hex(long number) {
        return "0x" + Long.toHexString(number);
    }
}
