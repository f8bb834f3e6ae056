package dev.pagetwin.spec.invariant;

import java.util.List;

/** The list of all invariants. */
public final class Invariants {
    /** User-visible properties first, then the internal ones that support them. */
    public static final List<Invariant> ALL = List.of(
            ContentInvariants.PROGRAM_READS_ITS_DATA,
            ContentInvariants.PROGRAM_READS_ITS_TAGS,
            ContentInvariants.EXPOSED_TAGS_ARE_VALID,
            ContentInvariants.NO_STALE_TAGS,
            ContentInvariants.NO_LOST_DATA,
            ContentInvariants.NO_LOST_TAGS,
            ContentInvariants.NO_LEAKED_TAG_STORAGE,
            ContentInvariants.EMPTY_ENTRY_READS_ZERO,
            ContentInvariants.ZERO_PAGE_READS_ZERO,
            ContentInvariants.ONLY_LAZY_FREE_IS_DISCARDABLE,
            MappingInvariants.FREE_PAGE_HAS_NO_STATE,
            MappingInvariants.MAPPED_PAGE_IS_ALLOCATED,
            MappingInvariants.MIGRATION_ENTRY_PAGE_IS_LOCKED,
            MappingInvariants.DESTINATION_HAS_ONE_SOURCE,
            MappingInvariants.WRITABLE_PAGE_HAS_ONE_OWNER,
            MappingInvariants.WRITABLE_MEANS_EXCLUSIVE,
            MappingInvariants.EXCLUSIVE_PAGE_HAS_ONE_OWNER,
            MappingInvariants.PINNED_PAGE_IS_EXCLUSIVE,
            MappingInvariants.PINNED_PAGE_STAYS,
            MappingInvariants.PMD_MAPS_ONE_FOLIO,
            MappingInvariants.SHARED_PTE_MAPS_FILE_PAGE,
            MappingInvariants.SHMEM_SLOT_HAS_ONE_USER,
            MappingInvariants.WIPE_ON_FORK_VMA_IS_PRIVATE,
            SwapInvariants.SWAP_ENTRY_SLOT_IS_IN_USE,
            SwapInvariants.CACHED_SLOT_IS_IN_USE,
            SwapInvariants.SLOT_IN_USE_IS_REFERENCED,
            SwapInvariants.SLOT_HAS_ONE_PAGE,
            SwapInvariants.DISABLED_SWAP_DEVICE_IS_EMPTY,
            CountInvariants.SWAP_COUNT_MATCHES_ENTRIES,
            CountInvariants.MAPCOUNT_MATCHES_MAPPINGS,
            CountInvariants.REFCOUNT_MATCHES_REFERENCES,
            TagInvariants.TAG_LOCK_HAS_ONE_HOLDER,
            TagInvariants.CLEARING_PRECEDES_FLAG,
            TagInvariants.ACCESSIBLE_TAGS_HAVE_STORAGE,
            TagInvariants.PTE_WITHOUT_STORAGE_IS_PROT_NONE,
            TagInvariants.TAG_BLOCK_HOLDS_TAGS_OR_DATA,
            TagInvariants.STORAGE_IS_NOT_TAGGED,
            TagInvariants.TAG_STORAGE_COVERS_FOLIO,
            TagInvariants.TAG_BLOCK_COUNT_MATCHES_USERS,
            TagInvariants.TAG_RESERVATIONS_ARE_SERIALISED);

    private Invariants() {}
}
