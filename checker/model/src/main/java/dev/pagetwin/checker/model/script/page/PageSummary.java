package dev.pagetwin.checker.model.script.page;

import dev.pagetwin.spec.id.Prot;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The state of one virtual page of one process: its PTE, and the folio and swap slot that the PTE leads to. Both the
 * model ({@link ModelPages}) and a running kernel can produce this form, so it is used to compare the two, and to print
 * either.
 *
 * <p>This form leaves out details in which model and kernel may differ: page frame numbers, slot numbers, the values of
 * data and tags, and young bits. {@link ModelPages} does not set the flags for {@code PTE_CONT} and the dirty bits.
 * Code that needs these flags adds them with {@link #with}.
 *
 * @param pte the kind of entry in the page table
 * @param folio the kind of folio that holds the content
 * @param mapcount how many PTEs of all processes map the same page; 0 if this PTE is not present, or maps the zero page
 * @param swapCount how many swap entries name the slot that the PTE leads to; 0 if it leads to none
 */
public record PageSummary(Entry pte, Backing folio, Set<Flag> flags, int mapcount, int swapCount) {
    /** An address with no PTE and no page. */
    public static final PageSummary EMPTY =
            new PageSummary(Entry.NO_PTE, Backing.NO_FOLIO, Set.of(), /* mapcount= */ 0, /* swapCount= */ 0);

    /** What the page table holds. */
    public enum Entry {
        NO_PTE,
        SWAP_ENTRY,
        MIGRATION_ENTRY,
        PROT_NONE,
        READ_ONLY,
        /** {@code pte_write}: software allows stores, whether or not the PTE is dirty. */
        WRITABLE;

        /** The entry of a present PTE with these permissions. */
        public static Entry of(Prot prot) {
            return switch (prot) {
                case NONE -> PROT_NONE;
                case RO -> READ_ONLY;
                case RW -> WRITABLE;
            };
        }
    }

    /** The kind of folio that holds the page's content. */
    public enum Backing {
        NO_FOLIO,
        /** The PTE is not present, but a fault would find the folio in memory, as mincore(2) reports. */
        RESIDENT,
        ZERO_PAGE,
        /** Anonymous and swap-backed. This includes KSM pages. */
        ANON,
        /** Anonymous, after {@code MADV_FREE}. */
        LAZYFREE,
        SHMEM
    }

    /** What else is true of the PTE, of the folio that it maps, and of the slot. */
    public enum Flag {
        /** The page is part of a PMD mapping. */
        PMD("PMD"),
        /** The PTE is accessible, and has the tagged memory attribute. */
        TAGGED_PTE("tagged-pte"),
        /** The folio has more than one page. */
        LARGE("large"),
        /** {@code PageAnonExclusive}, or the same bit of a swap or migration entry. */
        EXCLUSIVE("exclusive"),
        MTE_TAGGED("PG_mte_tagged"),
        /** The mapped folio is in the swap cache. */
        SWAP_CACHE("swap-cache"),
        /** Tags are saved for the page's slot. */
        SAVED_TAGS("saved-tags"),
        /**
         * The PTE is part of a contpte block. This flag is read from the implementation, because the specification
         * does not model {@code PTE_CONT}.
         */
        CONT("PTE_CONT"),
        /** {@code pte_dirty}. If one PTE of a contpte block is dirty, all PTEs of the block count as dirty. */
        DIRTY_PTE("dirty-pte"),
        DIRTY_FOLIO("PG_dirty");

        private final String text;

        Flag(String text) {
            this.text = text;
        }

        /** The text that stands for this flag in {@link PageSummary#words}. */
        public String text() {
            return text;
        }
    }

    public PageSummary {
        flags = Set.copyOf(flags);
    }

    /** A page without flags and counts. */
    public static PageSummary of(Entry pte, Backing folio) {
        return new PageSummary(pte, folio, Set.of(), /* mapcount= */ 0, /* swapCount= */ 0);
    }

    /** A page whose PTE is not present; {@code resident} says whether its content is in memory anyway. */
    public static PageSummary absent(Entry pte, boolean resident) {
        return of(pte, resident ? Backing.RESIDENT : Backing.NO_FOLIO);
    }

    /** A copy of this page with the state of its swap slot: the swap count, and whether tags are saved for the slot. */
    public PageSummary withSlot(int count, boolean savedTags) {
        return new PageSummary(pte, folio, flags, mapcount, count).with(Flag.SAVED_TAGS, savedTags);
    }

    public PageSummary withMapcount(int count) {
        return new PageSummary(pte, folio, flags, count, swapCount);
    }

    /** This page with a flag set or cleared. */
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

    /** This page with some flags cleared. */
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

    /**
     * The state in words: the PTE, the folio, each flag, and each count that is not 0. No two states have the same
     * words.
     */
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
