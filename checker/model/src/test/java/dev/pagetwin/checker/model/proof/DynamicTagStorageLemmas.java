package dev.pagetwin.checker.model.proof;

import static java.util.Objects.requireNonNull;

import dev.pagetwin.spec.core.DynamicTagStorage;

/** The lemmas of {@link DynamicTagStorage}. Together with them, the invariants are inductive. */
final class DynamicTagStorageLemmas {
    private DynamicTagStorageLemmas() {}

    static boolean theFlagMeansATakenBlock(DynamicTagStorage core) {
        return core.tagged().stream().allMatch(core.reserved()::contains)
                && core.reserved().stream()
                        .allMatch(page -> core.tagBlocks()
                                .contains(requireNonNull(core.tagsIn().get(page))));
    }

    static boolean reservationsAreForLivePages(DynamicTagStorage core) {
        return core.reserving().stream()
                .allMatch(
                        page -> core.allocated().contains(page) && core.tagsIn().containsKey(page));
    }
}
