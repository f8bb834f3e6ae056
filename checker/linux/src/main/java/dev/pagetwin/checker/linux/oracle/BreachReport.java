package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.vm.MmuTrace;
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
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Tells how a kernel has broken an {@link MmuRule}: numbered events, each with the page table, the TLB and its stack. */
public final class BreachReport {
    private static final String TABLE = "   page table: ";
    private static final String TLB = "   TLB may hold: ";
    private static final Pattern EVENT = Pattern.compile("(?m)^\\d+\\. (.*)\n" + TABLE + "(.*)\n" + TLB + "(.*)");

    /** One event of a report, and the state after it. */
    public record Event(String what, String table, String tlb) {}

    private final Breach breach;
    private final Function<MmuEvent, MmuTrace.Origin> origins;
    private final Symbols symbols;
    private final int pageSize;
    private final List<String> lines = new ArrayList<>();
    private int count;

    private BreachReport(Breach breach, Function<MmuEvent, MmuTrace.Origin> origins, Symbols symbols) {
        this.breach = breach;
        this.origins = origins;
        this.symbols = symbols;
        this.pageSize = origins.apply(breach.store()).pageSize();
    }

    /** It is named by the rule, and by the function of the store that is at fault. */
    static Failure of(Breach breach, Function<MmuEvent, MmuTrace.Origin> origins, Symbols symbols) {
        BreachReport report = new BreachReport(breach, origins, symbols);
        MmuTrace.Origin store = origins.apply(breach.store());
        MmuEvent other = breach.other();
        int last = other == null ? store.call() : origins.apply(other).call();
        return new Failure(
                Failure.Kind.BREACH,
                breach.rule().title() + " in " + symbols.function(store.stack()[0]),
                last == 0 || store.call() == 0 ? last : Math.max(last, store.call()),
                report.message(),
                report.detail(),
                null,
                0);
    }

    /** From the detail of a failure, which is all that a counterexample keeps. Empty for another kind of failure. */
    public static List<Event> events(String detail) {
        return EVENT.matcher(detail)
                .results()
                .map(one -> new Event(
                        String.valueOf(one.group(1)), String.valueOf(one.group(2)), String.valueOf(one.group(3))))
                .toList();
    }

    private String message() {
        Descriptor was = breach.store().was();
        String old = was != null && was.table()
                ? "a walk cache may hold the old table"
                : "a TLB may hold the old translation";
        return switch (breach.rule()) {
            case BREAK_BEFORE_MAKE -> "a new translation is made while " + old;
            case BLOCK_FLUSHED_BEFORE_SET -> "a contiguous block is set again, and not flushed, while " + old;
            case NO_STALE_TRANSLATION ->
                (breach.other() instanceof MmuEvent.Idle ? "a thread sleeps while " : "the call returns while ") + old;
            case OWED_FLUSH_IS_AWAITED -> "another thread's call revokes access, and returns while " + old;
            case NO_REUSE_BEFORE_FLUSH -> "a frame is reused while " + old;
            case NO_LOST_DIRTY_BIT -> "a plain store overwrites an entry that hardware may have made dirty";
            case DIRTY_STATE_IS_KEPT -> "a dirty entry is replaced by a clean one, and its folio is clean";
            case DIRTY_FOR_HARDWARE -> "a writable entry has PTE_DIRTY, and is read-only for hardware";
            case TAGS_BEFORE_MAPPING -> "a tagged page is mapped before its tags are written";
            case BARRIER_AFTER_TAGS -> "a tagged page is mapped with no barrier after its tags";
        };
    }

    private String detail() {
        Stored store = breach.store();
        MmuEvent other = breach.other();
        Breach.Shortfall shortfall = breach.shortfall();
        String held = text(store.was());
        if (shortfall == null && other instanceof Filled fill) {
            event(fill, "frame " + hex(fill.frame()) + " gets new data, and no tags", held, held);
        }
        boolean tagsFirst = breach.rule() == MmuRule.BARRIER_AFTER_TAGS;
        if (tagsFirst && other instanceof TagsFilled tags) {
            event(tags, "frame " + hex(tags.frame()) + " gets tags, and no barrier follows", held, held);
        }
        event(store, describe(store), text(store.now()) + "; was " + held, both(store.was(), store.now()));
        if (shortfall != null && other != store) {
            Invalidated flush = breach.flush();
            event(flush, describe(shortfall, flush), text(store.now()), both(store.was(), store.now()));
        }
        if (other instanceof Stored made && made != store) {
            event(made, describe(made), text(made.now()), both(shortfall == null ? null : store.was(), made.now()));
        } else if (!tagsFirst && other instanceof TagsFilled tags) {
            event(
                    tags,
                    "the tags of frame " + hex(tags.frame()) + " are written",
                    text(store.now()),
                    text(store.now()));
        } else if (shortfall != null && other != store) {
            String returning =
                    breach.rule() == MmuRule.OWED_FLUSH_IS_AWAITED ? "another thread revokes access and" : "the thread";
            String what = other instanceof Filled fill
                    ? "frame " + hex(fill.frame()) + " gets new data"
                    : other instanceof MmuEvent.Recycled pages
                            ? "frame " + hex(pages.frame()) + " is freed"
                            : other instanceof MmuEvent.Idle
                                    ? "the thread sleeps"
                                    : returning + " returns to user space";
            event(other, what, text(store.now()), both(store.was(), store.now()));
        }
        return String.join("\n", lines);
    }

    private void event(@Nullable MmuEvent event, String what, String table, String tlb) {
        lines.addAll(List.of(++count + ". " + what, TABLE + table, TLB + tlb));
        long[] stack = event == null ? new long[0] : origins.apply(event).stack();
        for (int i = 0; i < stack.length; i++) {
            // The link register names the caller only in a function that has no frame.
            boolean repeated = i == 1
                    && (symbols.function(stack[1]).equals(symbols.function(stack[0]))
                            || stack.length > 2 && stack[1] == stack[2]);
            if (!repeated) {
                lines.add("     " + symbols.frame(stack[i]) + (i == 0 ? " (P)" : ""));
            }
        }
    }

    private String describe(Stored store) {
        Entry entry = store.entry();
        String name =
                entry.pages() == 1 ? "the PTE" : entry.pages() == pageSize / Long.BYTES ? "the PMD" : "an upper entry";
        String verb = store.now() == null ? " clears " : store.was() == null ? " sets " : " changes ";
        return (breach.rule() == MmuRule.NO_LOST_DIRTY_BIT ? "a plain store" : "a store") + verb + name + " of "
                + hex(entry.page() * pageSize) + " in ASID " + entry.asid();
    }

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

    private String scope(Invalidated flush) {
        String space = flush.asid() == Invalidated.ANY ? "every ASID" : "ASID " + flush.asid();
        return flush.end() == Long.MAX_VALUE
                ? space
                : Phrases.count(Math.max(0, flush.end() - flush.first()), "page") + " at "
                        + hex(flush.first() * pageSize) + " in " + space;
    }

    private static String both(@Nullable Descriptor old, @Nullable Descriptor now) {
        return old == null ? text(now) : now == null ? text(old) : text(old) + "; and " + text(now);
    }

    private static String text(@Nullable Descriptor entry) {
        if (entry == null) {
            return "nothing";
        }
        if (entry.table()) {
            return "table " + hex(entry.frame());
        }
        return "frame " + hex(entry.frame())
                + (!entry.user() ? " no-access" : entry.dirty() ? " dirty" : entry.writable() ? " clean" : " read-only")
                + (entry.softwareDirty() && !entry.dirty() ? " sw-dirty" : "")
                + (entry.executable() ? " exec" : "")
                + (entry.young() ? "" : " old")
                + (entry.tagged() ? " tagged" : "")
                + (entry.contiguous() ? " cont" : "");
    }

    private static String hex(long number) {
        return "0x" + Long.toHexString(number);
    }
}
