package dev.pagetwin.checker.linux.series.coverage;

import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** A layout under which some code behaves differently. That code is recognised by the names that it uses. */
enum PageTableLayout {
    /** The default, with 39 address bits and 4K pages, has only three levels: the PUD is folded into the PGD. */
    FOUR_LEVELS(
            "(?i:(\\w+_)?(pud|p4d)p?(_\\w+)?)|CONFIG_PGTABLE_LEVELS|VA_BITS\\w*|vabits_actual|pgtable_l[45]_enabled",
            "the number of page table levels",
            "CONFIG_ARM64_VA_BITS_48",
            Set.of("CONFIG_ARM64_VA_BITS_48", "CONFIG_ARM64_VA_BITS_52")),
    LARGER_PAGES(
            "CONT_(PTE|PMD)(S|_\\w+)|PTRS_PER_P(TE|MD)|CONFIG_ARM64_(4|16|64)K_PAGES|MTE_GRANULES_PER_PAGE|MTE_PAGE_TAG_STORAGE",
            "the page size",
            "CONFIG_ARM64_16K_PAGES",
            Set.of("CONFIG_ARM64_16K_PAGES", "CONFIG_ARM64_64K_PAGES"));

    private final Pattern names;
    private final String property;
    private final String option;
    /** The options with which a kernel already has this layout. */
    private final Set<String> chosenBy;

    PageTableLayout(String names, String property, String option, Set<String> chosenBy) {
        this.names = Pattern.compile(names);
        this.property = property;
        this.option = option;
        this.chosenBy = chosenBy;
    }

    boolean mattersTo(List<String> words, Set<String> options) {
        return chosenBy.stream().noneMatch(options::contains) && words.stream().anyMatch(names.asMatchPredicate());
    }

    String advice() {
        return "depends on " + property + "; also try --config FILE with " + option + "=y";
    }
}
