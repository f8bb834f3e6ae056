package dev.pagetwin.checker.linux.triage.timeline;

import java.util.List;
import java.util.stream.Stream;

/** One thing that is read of a page, and compared between two kernels. */
public enum PageField {
    ENTRY(Group.PTE),
    /** A PMD mapping or a contpte block. */
    BLOCK(Group.PTE),
    TAGGED_PTE(Group.PTE),
    DIRTY_PTE(Group.PTE),
    OLD(Group.PTE),
    UFFD_WP(Group.PTE),
    EXCLUSIVE_ENTRY(Group.PTE),
    BACKING(Group.FOLIO),
    ORDER(Group.FOLIO),
    EXCLUSIVE_PAGE(Group.FOLIO),
    MTE_TAGGED(Group.FOLIO),
    DIRTY_FOLIO(Group.FOLIO),
    MLOCKED(Group.FOLIO),
    SWAP_CACHE(Group.FOLIO),
    MAPCOUNT(Group.FOLIO),
    SWAP_COUNT(Group.SLOT),
    SAVED_TAGS(Group.SAVED_TAGS),
    TAGS(Group.CONTENT),
    DATA(Group.CONTENT);

    /** A column of the table. */
    public enum Group {
        PTE("PTE"),
        FOLIO("folio"),
        SLOT("swap slot"),
        SAVED_TAGS("saved tags"),
        CONTENT("content");

        private final String title;

        Group(String title) {
            this.title = title;
        }

        public String title() {
            return title;
        }

        public List<PageField> fields() {
            return Stream.of(PageField.values())
                    .filter(field -> field.group == this)
                    .toList();
        }
    }

    private final Group group;

    PageField(Group group) {
        this.group = group;
    }
}
