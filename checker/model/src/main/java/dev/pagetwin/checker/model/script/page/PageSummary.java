package dev.pagetwin.checker.model.script.page;

import dev.pagetwin.spec.id.Prot;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The state of one virtual page, in a form that both the model and a running kernel can produce. It leaves out what may
 * differ between them: frame and slot numbers, the values of data and tags, and young bits. {@link ModelPages} does not
 * set {@code PTE_CONT} and the dirty bits.
 *
 * @param mapcount how many PTEs of all processes map the same page; 0 if this PTE is not present, or maps the zero page
 * @param swapCount how many swap entries name the slot that the PTE leads to; 0 if it leads to none
 */
public record PageSummary(Entry pte, Backing folio, Set<Flag> flags, int mapcount, int swapCount) {
    public static final PageSummary EMPTY =
            new PageSummary(Entry.NO_PTE, Backing.NO_FOLIO, Set.of(), /* mapcount= */ 0, /* swapCount= */ 0);

    public enum Entry {
        NO_PTE,
        SWAP_ENTRY,
        MIGRATION_ENTRY,
        PROT_NONE,
        READ_ONLY,
        /** {@code pte_write}: software allows stores, whether or not the PTE is dirty. */
        WRITABLE;

        public static Entry of(Prot prot) {
            return switch (prot) {
                case NONE -> PROT_NONE;
                case RO -> READ_ONLY;
                case RW -> WRITABLE;
            };
        }
    }

    public enum Backing {
        NO_FOLIO,
        /** The PTE is not present, but a fault would find the folio in memory, as mincore(2) reports. */
        RESIDENT,
        ZERO_PAGE,
        /** Anonymous and swap-backed, including KSM pages. */
        ANON,
        /** Anonymous, after {@code MADV_FREE}. */
        LAZYFREE,
        SHMEM
    }

    public enum Flag {
        PMD("PMD"),
        /** The PTE is accessible, and has the tagged memory attribute. */
        TAGGED_PTE("tagged-pte"),
        LARGE("large"),
        /** {@code PageAnonExclusive}, or the same bit of a swap or migration entry. */
        EXCLUSIVE("exclusive"),
        MTE_TAGGED("PG_mte_tagged"),
        SWAP_CACHE("swap-cache"),
        SAVED_TAGS("saved-tags"),
        /** Read from the implementation, because the specification does not model {@code PTE_CONT}. */
        CONT("PTE_CONT"),
        /** {@code pte_dirty}. If one PTE of a contpte block is dirty, all count as dirty. */
        DIRTY_PTE("dirty-pte"),
        DIRTY_FOLIO("PG_dirty");

        private final String text;

        Flag(String text) {
            this.text = text;
        }

        public String text() {
            return text;
        }
    }

    public PageSummary {
        flags = Set.copyOf(flags);
    }

    public static PageSummary of(Entry pte, Backing folio) {
        return new PageSummary(pte, folio, Set.of(), /* mapcount= */ 0, /* swapCount= */ 0);
    }

    public static PageSummary absent(Entry pte, boolean resident) {
        return of(pte, resident ? Backing.RESIDENT : Backing.NO_FOLIO);
    }

    public PageSummary withSlot(int count, boolean savedTags) {
        return new PageSummary(pte, folio, flags, mapcount, count).with(Flag.SAVED_TAGS, savedTags);
    }

    public PageSummary withMapcount(int count) {
        return new PageSummary(pte, folio, flags, count, swapCount);
    }

    public PageSummary with(Flag flag, boolean value) {
        if (has(flag) == value) {
            return this;
        }
        Set<Flag> changed = EnumSet.noneOf(Flag.class);
        changed.addAll(flags);
        if (value) {
            changed.add(flag);
        } else {
            changed.remove(flag);
        }
        return new PageSummary(pte, folio, changed, mapcount, swapCount);
    }

    public PageSummary without(Set<Flag> cleared) {
        PageSummary page = this;
        for (Flag flag : cleared) {
            page = page.with(flag, /* value= */ false);
        }
        return page;
    }

    public boolean has(Flag flag) {
        return flags.contains(flag);
    }

    /** No two states have the same words. */
    public List<String> words() {
        List<String> words = new ArrayList<>(List.of(word(pte), word(folio)));
        for (Flag flag : Flag.values()) {
            if (has(flag)) {
                words.add(flag.text);
            }
        }
        if (mapcount != 0) {
            words.add("mapcount=" + mapcount);
        }
        if (swapCount != 0) {
            words.add("swap-count=" + swapCount);
        }
        return words;
    }

    private static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** The words on one line, such as {@code swap-entry no-folio exclusive saved-tags swap-count=1}. */
    @Override
    public String toString() {
        return String.join(" ", words());
    }
}
