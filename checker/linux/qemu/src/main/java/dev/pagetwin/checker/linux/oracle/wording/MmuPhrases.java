package dev.pagetwin.checker.linux.oracle.wording;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.spec.monitor.Breach;
import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.monitor.MmuEvent.Entry;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import dev.pagetwin.spec.monitor.MmuRule;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Describes page table stores, TLB invalidations and page table entries. The phrases go into the report about a kernel
 * that has broken one of the architecture's rules for page tables and TLBs, such as break-before-make.
 *
 * <p>In Arm's terms, a TLBI is the instruction that invalidates TLB entries, a DSB is the barrier that waits for it,
 * and an ASID names an address space.
 */
public final class MmuPhrases {
    /**
     * A translation that a TLB may hold.
     *
     * @param stale whether the page table has another entry; see {@link #describeTlb}
     */
    public record TlbEntry(String text, boolean stale) {}

    /**
     * The access that an entry gives to user space. A writable entry is called "dirty" if hardware has marked it as
     * written, and otherwise "clean".
     */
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

    public MmuPhrases(int pageSize) {
        this.pageSize = pageSize;
    }

    /** Describes a store, as in "a store clears the PTE of 0x1000 in ASID 2". */
    public String describeStore(Stored store, MmuRule brokenRule) {
        Entry entry = store.entry();
        // A kernel loses a dirty bit if it overwrites a PTE with a plain store instead of an atomic exchange. So for
        // that rule, the text points out that the store is plain.
        String subject = brokenRule == MmuRule.NO_LOST_DIRTY_BIT ? "a plain store" : "a store";
        return subject + " " + verb(store) + " " + level(entry) + " of " + hex(entry.page() * pageSize) + " in ASID "
                + entry.asid();
    }

    /** Chooses the verb from the entry before and after the store. Null stands for an invalid entry. */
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

    /**
     * Says why a stale translation may still be in a TLB.
     *
     * @param flush the TLBI that has failed to remove the translation; null if there was none
     */
    public String describeShortfall(Breach.Shortfall shortfall, @Nullable Invalidated flush) {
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
     * Describes what a TLB may hold after a store: the old entry, the new entry, or both. An invalid (null) entry is
     * never in a TLB. The old entry is stale unless it differs only in bits that a report does not show.
     */
    public static List<TlbEntry> describeTlb(@Nullable Descriptor old, @Nullable Descriptor now) {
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

    /** Whether two entries agree in everything that {@link #describeEntry} shows. */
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

    /** Describes a page table entry, as in "frame 0x4a2 dirty tagged". Null stands for an invalid entry. */
    public static String describeEntry(@Nullable Descriptor entry) {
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

    /** Writes a frame number or an address, as in "0x4a2". */
    public static String hex(long number) {
        return "0x" + Long.toHexString(number);
    }
}
