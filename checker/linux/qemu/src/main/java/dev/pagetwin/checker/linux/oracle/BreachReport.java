package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.MmuTrace;
import dev.pagetwin.checker.linux.oracle.MmuPhrases.TlbEntry;
import dev.pagetwin.spec.monitor.Breach;
import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.monitor.MmuEvent;
import dev.pagetwin.spec.monitor.MmuRule;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Writes the report of a violation of an {@link MmuRule}.
 *
 * <p>Each event has three lines, and then its kernel stack:
 *
 * <pre>
 * 1. a store clears the PTE of 0x1000 in ASID 2
 *    page table: nothing; was frame 0x4a2 dirty
 *    TLB may hold: frame 0x4a2 dirty
 * </pre>
 */
public final class BreachReport {
    private static final int PROGRAM_COUNTER = 0;
    private static final int LINK_REGISTER = 1;
    private static final int FIRST_RETURN_ADDRESS = 2;

    private static final String TABLE_LABEL = "   page table: ";
    private static final String TLB_LABEL = "   TLB may hold: ";

    private static final String BEFORE_OLD_ENTRY = "; was ";
    private static final String BETWEEN_TRANSLATIONS = "; and ";

    private static final Pattern EVENT =
            Pattern.compile("(?m)^\\d+\\. (.*)\n" + TABLE_LABEL + "(.*)\n" + TLB_LABEL + "(.*)");

    public record Event(String what, String table, List<TlbEntry> tlb) {
        /** The text does not mark a stale translation, so each is compared with the page table's entry. */
        private static Event of(MatchResult match) {
            String current = String.valueOf(match.group(2)).split(BEFORE_OLD_ENTRY)[0];
            List<TlbEntry> held = new ArrayList<>();
            for (String translation : String.valueOf(match.group(3)).split(BETWEEN_TRANSLATIONS)) {
                held.add(new TlbEntry(translation, /* stale= */ !translation.equals(current)));
            }
            return new Event(String.valueOf(match.group(1)), current, held);
        }
    }

    private final Breach breach;

    private final Function<MmuEvent, MmuTrace.Origin> origins;

    private final Symbols symbols;

    private BreachReport(Breach breach, Function<MmuEvent, MmuTrace.Origin> origins, Symbols symbols) {
        this.breach = breach;
        this.origins = origins;
        this.symbols = symbols;
    }

    static Failure of(Breach breach, Function<MmuEvent, MmuTrace.Origin> origins, Symbols symbols) {
        BreachReport report = new BreachReport(breach, origins, symbols);
        long[] stackOfStore = origins.apply(breach.store()).stack();
        MmuPhrases phrases = new MmuPhrases(origins.apply(breach.store()).pageSize());
        List<BreachTimeline.Item> timeline = BreachTimeline.of(breach, phrases);
        List<Event> events = timeline.stream()
                .map(item -> new Event(item.description(), item.table(), item.tlb()))
                .toList();
        return Failure.ofBreach(
                        breach.rule().title(),
                        symbols.function(stackOfStore[PROGRAM_COUNTER]),
                        report.callToBlame(),
                        report.message(),
                        report.detail(timeline))
                .withBreachEvents(events);
    }

    /** Counterexample files and a search's JSON store the events only in this text. Empty if it has no breach. */
    public static List<Event> parseEvents(String detail) {
        return EVENT.matcher(detail).results().map(Event::of).toList();
    }

    /** Many breaches take two events, such as a store and the reuse of its frame. The later call is blamed. */
    private int callToBlame() {
        int storeCall = origins.apply(breach.store()).call();
        MmuEvent otherEvent = breach.other();
        if (otherEvent == null) {
            return storeCall;
        }
        int otherCall = origins.apply(otherEvent).call();
        if (storeCall == Failure.NO_CALL || otherCall == Failure.NO_CALL) {
            // An event lies outside the program's calls, so the numbers do not tell which event is later.
            return otherCall;
        }
        return Math.max(otherCall, storeCall);
    }

    private String message() {
        Descriptor oldEntry = breach.store().was();
        String staleClause =
                pointsToTable(oldEntry) ? "a walk cache may hold the old table" : "a TLB may hold the old translation";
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

    private static boolean pointsToTable(@Nullable Descriptor entry) {
        return entry != null && entry.table();
    }

    private String detail(List<BreachTimeline.Item> timeline) {
        List<String> lines = new ArrayList<>();
        int number = 0;
        for (BreachTimeline.Item item : timeline) {
            number++;
            lines.add(number + ". " + item.description());
            String oldTable = item.oldTable();
            lines.add(TABLE_LABEL + item.table() + (oldTable == null ? "" : BEFORE_OLD_ENTRY + oldTable));
            List<String> translations = item.tlb().stream().map(TlbEntry::text).toList();
            lines.add(TLB_LABEL + String.join(BETWEEN_TRANSLATIONS, translations));
            MmuEvent event = item.event();
            if (event != null) {
                lines.addAll(stackLines(origins.apply(event).stack()));
            }
        }
        return String.join("\n", lines);
    }

    private List<String> stackLines(long[] stack) {
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < stack.length; i++) {
            if (i == LINK_REGISTER && isLinkRegisterRedundant(stack)) {
                continue;
            }
            // As in arm64's own stack traces, (P) marks the program counter.
            lines.add("     " + symbols.frame(stack[i]) + (i == PROGRAM_COUNTER ? " (P)" : ""));
        }
        return lines;
    }

    /**
     * The link register helps only in a function that has not saved its return address. Elsewhere it points into the
     * function itself, or repeats the first return address.
     */
    private boolean isLinkRegisterRedundant(long[] stack) {
        long link = stack[LINK_REGISTER];
        boolean pointsIntoSameFunction = symbols.function(link).equals(symbols.function(stack[PROGRAM_COUNTER]));
        boolean repeatsReturnAddress = stack.length > FIRST_RETURN_ADDRESS && link == stack[FIRST_RETURN_ADDRESS];
        return pointsIntoSameFunction || repeatsReturnAddress;
    }
}
