package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.spec.monitor.Breach;
import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.monitor.MmuEvent.Entry;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import dev.pagetwin.spec.monitor.MmuRule;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Describes stores, TLB invalidations and page table entries for the report of a breach. */
final class MmuPhrases {
    record TlbEntry(String text, boolean stale) {}

    /** A writable entry is "dirty" if hardware has marked it as written, and otherwise "clean". */
    private enum Permission {
        NO_ACCESS("no-access"),
        DIRTY("dirty"),
        CLEAN("clean"),
        READ_ONLY("read-only");

        private final String word;

        Permission(String word) {
            this.word = word;
        }
    }

    private final int pageSize;

    MmuPhrases(int pageSize) {
        this.pageSize = pageSize;
    }

    String describeStore(Stored store, MmuRule brokenRule) {
        Entry entry = store.entry();
        // It is a plain store, instead of an atomic exchange, that loses a dirty bit.
        String subject = brokenRule == MmuRule.NO_LOST_DIRTY_BIT ? "a plain store" : "a store";
        return subject + " " + verb(store) + " " + level(entry) + " of " + hex(entry.page() * pageSize) + " in ASID "
                + entry.asid();
    }

    private static String verb(Stored store) {
        if (store.now() == null) {
            return "clears";
        }
        return store.was() == null ? "sets" : "changes";
    }

    private String level(Entry entry) {
        if (entry.pages() == 1) {
            return "the PTE";
        }
        int ptesPerTable = pageSize / Long.BYTES;
        return entry.pages() == ptesPerTable ? "the PMD" : "an upper entry";
    }

    /** Says why a TLB may still be stale. {@code flush} is the TLBI that fell short, or null. */
    String describeShortfall(Breach.Shortfall shortfall, @Nullable Invalidated flush) {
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
        boolean coversAllPages = flush.end() == Long.MAX_VALUE;
        if (coversAllPages) {
            return space;
        }
        long pages = Math.max(0, flush.end() - flush.first());
        return Phrases.count(pages, "page") + " at " + hex(flush.first() * pageSize) + " in " + space;
    }

    /** An invalid (null) entry is never in a TLB. The old one is not stale if only bits that reports hide differ. */
    static List<TlbEntry> describeTlb(@Nullable Descriptor old, @Nullable Descriptor now) {
        TlbEntry current = new TlbEntry(describeEntry(now), /* stale= */ false);
        if (old == null) {
            return List.of(current);
        }
        if (now == null) {
            return List.of(new TlbEntry(describeEntry(old), /* stale= */ true));
        }
        boolean isOldStale = !agreeInShownBits(old, now);
        return List.of(new TlbEntry(describeEntry(old), isOldStale), current);
    }

    private static boolean agreeInShownBits(Descriptor old, Descriptor now) {
        return old.frame() == now.frame()
                && old.table() == now.table()
                && permission(old) == permission(now)
                && isDirtyOnlyInSoftware(old) == isDirtyOnlyInSoftware(now)
                && old.executable() == now.executable()
                && old.young() == now.young()
                && old.tagged() == now.tagged()
                && old.contiguous() == now.contiguous();
    }

    /** Null stands for an invalid entry. */
    static String describeEntry(@Nullable Descriptor entry) {
        if (entry == null) {
            return "nothing";
        }
        if (entry.table()) {
            return "table " + hex(entry.frame());
        }
        return "frame " + hex(entry.frame())
                + " " + permission(entry).word
                + (isDirtyOnlyInSoftware(entry) ? " sw-dirty" : "")
                + (entry.executable() ? " exec" : "")
                + (entry.young() ? "" : " old")
                + (entry.tagged() ? " tagged" : "")
                + (entry.contiguous() ? " cont" : "");
    }

    private static boolean isDirtyOnlyInSoftware(Descriptor entry) {
        return entry.softwareDirty() && !entry.dirty();
    }

    private static Permission permission(Descriptor entry) {
        if (!entry.user()) {
            return Permission.NO_ACCESS;
        }
        if (entry.dirty()) {
            return Permission.DIRTY;
        }
        return entry.writable() ? Permission.CLEAN : Permission.READ_ONLY;
    }

    static String hex(long number) {
        return "0x" + Long.toHexString(number);
    }
}
