package dev.pagetwin.checker.model.proof;

import static dev.pagetwin.spec.core.TaggedSwap.UNTAGGED;
import static java.util.Objects.requireNonNull;

import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.core.TaggedSwap.PresentPte;

/** The lemmas of {@link TaggedSwap}. Together with them, the invariants are inductive. */
final class TaggedSwapLemmas {
    private TaggedSwapLemmas() {}

    static boolean eachPteHasAnExpectedTag(TaggedSwap core) {
        return core.ptes().keySet().stream().allMatch(core.expected()::containsKey)
                && core.expected().keySet().stream().allMatch(core.ptes()::containsKey);
    }

    static boolean pagesInUseAreAllocated(TaggedSwap core) {
        return core.swapCache().keySet().stream().allMatch(core.pages()::containsKey)
                && core.ptes().values().stream()
                        .allMatch(pte -> !(pte instanceof PresentPte present)
                                || core.pages().containsKey(present.page()));
    }

    static boolean aSlotHasOnePage(TaggedSwap core) {
        return core.swapCache().entrySet().stream()
                .allMatch(first -> core.swapCache().entrySet().stream()
                        .allMatch(other -> !first.getValue().equals(other.getValue())
                                || first.getKey().equals(other.getKey())));
    }

    /** With this lemma, a clean page may be dropped. */
    static boolean aCleanPageHasItsSavedTags(TaggedSwap core) {
        return core.swapCache().entrySet().stream()
                .filter(cached -> !core.dirty().contains(cached.getKey()))
                .allMatch(cached -> UNTAGGED == requireNonNull(core.pages().get(cached.getKey()))
                        || core.tagStore()
                                .getOrDefault(cached.getValue(), 0)
                                .equals(core.pages().get(cached.getKey())));
    }

    /** With this lemma, a mapped page may give up its slot, or get tag 0. */
    static boolean aMappedPageIsRestored(TaggedSwap core) {
        return core.swapCache().entrySet().stream()
                .filter(cached -> core.ptes().containsValue(new PresentPte(cached.getKey())))
                .allMatch(cached -> UNTAGGED != requireNonNull(core.pages().get(cached.getKey()))
                        || !core.tagStore().containsKey(cached.getValue()));
    }

    static boolean savedTagsAreTags(TaggedSwap core) {
        return core.tagStore().values().stream().allMatch(tag -> UNTAGGED != tag);
    }
}
