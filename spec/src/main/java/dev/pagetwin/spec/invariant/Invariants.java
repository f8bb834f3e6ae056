package dev.pagetwin.spec.invariant;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

public final class Invariants {
    /**
     * Properties of states come first, led by the user-visible ones; then those of steps. Counterexample files record
     * this order.
     */
    public static final List<Invariant> ALL = Stream.of(
                    ContentInvariants.ALL,
                    PageInvariants.ALL,
                    OwnershipInvariants.ALL,
                    MappingInvariants.ALL,
                    SwapInvariants.ALL,
                    CountInvariants.ALL,
                    TagInvariants.ALL,
                    TagStorageInvariants.ALL,
                    FolioInvariants.ALL,
                    StructureInvariants.ALL,
                    TagStateInvariants.ALL,
                    VmaInvariants.ALL,
                    AccessInvariants.ALL,
                    ContentChanges.ALL,
                    DirtyPageInvariants.ALL,
                    ReclaimInvariants.ALL,
                    LockInvariants.ALL,
                    FailureInvariants.ALL,
                    SuccessInvariants.ALL,
                    AgeInvariants.ALL,
                    SharingInvariants.ALL,
                    PmdInvariants.ALL)
            .flatMap(List::stream)
            .toList();

    private Invariants() {}

    public static Set<String> namesWith(Invariant.Attribute attribute) {
        return ALL.stream()
                .filter(invariant -> invariant.attributes().contains(attribute))
                .map(Invariant::name)
                .collect(Collectors.toUnmodifiableSet());
    }
}
