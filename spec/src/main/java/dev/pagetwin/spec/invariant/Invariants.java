package dev.pagetwin.spec.invariant;

import java.util.List;

/** The list of all invariants. */
public final class Invariants {
    /** User-visible properties first, then the internal ones that support them. */
    public static final List<Invariant> ALL = List.of(
            new ProgramReadsItsData(),
            new ProgramReadsItsTags(),
            new ExposedTagsAreValid(),
            new NoStaleTags(),
            new NoLostData(),
            new NoLostTags(),
            new NoLeakedTagStorage(),
            new EmptyEntryReadsZero(),
            new ZeroPageReadsZero(),
            new OnlyLazyFreeIsDiscardable(),
            new FreePageHasNoState(),
            new MappedPageIsAllocated(),
            new MigrationEntryPageIsLocked(),
            new DestinationHasOneSource(),
            new WritablePageHasOneOwner(),
            new WritableMeansExclusive(),
            new ExclusivePageHasOneOwner(),
            new PinnedPageIsExclusive(),
            new PinnedPageStays(),
            new PmdMapsOneFolio(),
            new SharedPteMapsFilePage(),
            new ShmemSlotHasOneUser(),
            new WipeOnForkVmaIsPrivate(),
            new SwapEntrySlotIsInUse(),
            new CachedSlotIsInUse(),
            new SlotInUseIsReferenced(),
            new SlotHasOnePage(),
            new DisabledSwapDeviceIsEmpty(),
            new SwapCountMatchesEntries(),
            new MapcountMatchesMappings(),
            new RefcountMatchesReferences(),
            new TagLockHasOneHolder(),
            new ClearingPrecedesFlag(),
            new AccessibleTagsHaveStorage(),
            new PteWithoutStorageIsProtNone(),
            new TagBlockHoldsTagsOrData(),
            new StorageIsNotTagged(),
            new TagStorageCoversFolio(),
            new TagBlockCountMatchesUsers(),
            new TagReservationsAreSerialised());

    private Invariants() {}
}
