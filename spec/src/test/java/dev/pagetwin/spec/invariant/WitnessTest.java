package dev.pagetwin.spec.invariant;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.P1;
import static dev.pagetwin.spec.Scenario.P2;
import static dev.pagetwin.spec.Scenario.S0;
import static dev.pagetwin.spec.Scenario.V0;
import static dev.pagetwin.spec.Scenario.V1;
import static dev.pagetwin.spec.Scenario.V2;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.monitor.Agent;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.HardwareEvent.Allocated;
import dev.pagetwin.spec.monitor.HardwareEvent.BlockAfterStep;
import dev.pagetwin.spec.monitor.HardwareEvent.BlockReleased;
import dev.pagetwin.spec.monitor.HardwareEvent.BlockReserved;
import dev.pagetwin.spec.monitor.HardwareEvent.FlagSet;
import dev.pagetwin.spec.monitor.HardwareEvent.Flushed;
import dev.pagetwin.spec.monitor.HardwareEvent.MightSleep;
import dev.pagetwin.spec.monitor.HardwareEvent.PteWritten;
import dev.pagetwin.spec.monitor.HardwareEvent.TagsWritten;
import dev.pagetwin.spec.monitor.HardwareEvent.TagsWrittenWithoutStorage;
import dev.pagetwin.spec.monitor.HardwareEvent.Translation;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.SwapInFree;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.op.vma.MadviseFork;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.PinnedPage;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.TagStore;
import dev.pagetwin.spec.state.Tags;
import dev.pagetwin.spec.state.Vma;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Each property has been seen to fail, in a state or a sequence made by hand, beside a good one that reaches it. */
class WitnessTest {
    private static final Tags SEVEN = Tags.of((byte) 7, (byte) 0);

    private static final Scenario BOOT = Scenario.boot();
    private static final Scenario VMA = BOOT.then(new Mmap(A, V0, 1, Prot.RW, true));
    /** A page with data and tags. */
    private static final Scenario OWNER = BOOT.tagged(A, V0, P0).store(A, V0, 5).stg(A, V0, 6);

    private static final Scenario CLOSED = OWNER.protect(A, V0, Prot.NONE, false);
    private static final Scenario SWAPPED = OWNER.swapOut(A, V0, S0);
    private static final Scenario OFF = OWNER.then(new Swapoff()).then(new Swapoff.Finish());
    private static final Scenario CACHED = OWNER.addToSwap(P0, S0).putback(P0);
    private static final Scenario AHEAD = SWAPPED.then(new Readahead(S0, P1));
    private static final Scenario CLAIMED =
            SWAPPED.then(new SwapIn.Lookup(A, V0)).then(new SwapIn.Read(A, P1, /* bypass= */ true));
    private static final Scenario SHARED = OWNER.fork(A, B);
    private static final Scenario COPIED =
            SHARED.then(new Cow.Copy(A, V0, P1, /* busy= */ false)).then(new Cow.Map(A));
    /** A page that was never written, so losing it loses no content. */
    private static final Scenario BLANK = BOOT.untagged(A, V0, P0);

    private static final Scenario BLANK_SWAPPED = BLANK.swapOut(A, V0, S0);
    private static final Scenario CLEARING = clearing(BLANK);
    private static final Scenario CLEARING_ONE_OF_TWO = clearing(BLANK.untagged(A, V1, P1));
    private static final Scenario CLEARING_SHARED =
            clearing(BLANK.fork(A, B)).then(new Mprotect(B, V0, 1, Prot.RW, true));

    /** The owner's page at each step of a migration. */
    private static final Scenario MIGRATING =
            OWNER.then(new Migrate.Isolate(P0)).then(new Migrate.Unmap(A, V0));

    private static final Scenario MIGRATION_COPY = MIGRATING.then(new Migrate.Copy(P0, P1));
    private static final Scenario MIGRATED = MIGRATION_COPY.then(new Migrate.Move(P0, /* busy= */ false));

    private static final Scenario HUGE = Scenario.from(Machine.boot(Scenario.BOUNDS.withOrder(1)))
            .then(new Mmap(A, V0, 2, Prot.RW, false))
            .then(new Pmd.Fault(A, V0, P0));

    private static final Offset O0 = Offset.of(0);
    /** A page of the file, as it is at each step. */
    private static final Scenario FILE_HOLE = Scenario.from(Machine.boot(Scenario.BOUNDS.withOffsets(1)))
            .then(new Shmem.Mmap(A, V0, 1, O0, Prot.RW, true));

    private static final Scenario FILE =
            FILE_HOLE.then(new Shmem.Add(O0, P0)).then(new Shmem.Fault(A, V0, /* write= */ true));
    private static final Scenario FILE_SWAPPED = swapOut(FILE);
    private static final Scenario FILE_STORED = swapOut(FILE.store(A, V0, 5).stg(A, V0, 6));

    private static Scenario swapOut(Scenario s) {
        return s.then(new Pageout.Isolate(P0))
                .then(new Pageout.Unmap(A, V0))
                .then(new Pageout.Writepage(P0, S0, Op.Alloc.OK))
                .write(P0)
                .drop(P0);
    }

    private static Scenario clearing(Scenario s) {
        return s.then(new Mprotect(A, V0, 1, Prot.RW, true)).then(new Mprotect.ClearTags(A));
    }

    /**
     * A good state that reaches the property, and what makes it bad.
     *
     * @param alsoBroken the other properties that break with it
     */
    private record Witness(
            String property,
            String bug,
            Scenario good,
            UnaryOperator<Machine> bad,
            UnaryOperator<Accounting> books,
            Set<String> alsoBroken) {}

    private static Witness state(
            String property, String bug, Scenario good, UnaryOperator<Machine> bad, String... alsoBroken) {
        return new Witness(property, bug, good, bad, UnaryOperator.identity(), Set.of(alsoBroken));
    }

    private static Witness accounting(String property, String bug, Scenario good, UnaryOperator<Accounting> books) {
        return new Witness(property, bug, good, UnaryOperator.identity(), books, Set.of());
    }

    private static List<Witness> witnesses() {
        return Stream.of(
                        contentWitnesses(),
                        swapped(),
                        migrating(),
                        huge(),
                        slots(),
                        pages(),
                        owned(),
                        shared(),
                        pinned(),
                        counted(),
                        locked(),
                        stored(),
                        structure())
                .flatMap(List::stream)
                .toList();
    }

    private static List<Witness> structure() {
        return List.of(
                state("FolioIsWellFormed", "a folio that nobody holds", BLANK, m -> m.withFolio(P1, Folio.NEW)),
                state(
                        "FolioIsWellFormed",
                        "writeback outside the swap cache",
                        OWNER,
                        m -> m.withFolio(P0, m.folio(P0).withWriteback(true))),
                state(
                        "SlotIsWellFormed",
                        "data in a free slot",
                        BOOT,
                        m -> m.withSlot(S0, m.slot(S0).withData(1))),
                state(
                        "AddressSpaceIsWellFormed",
                        "content without a VMA",
                        VMA,
                        m -> m.withGhost(A, V1, stored -> stored)),
                state(
                        "FolioPtesAgeTogether",
                        "one old PTE",
                        HUGE.then(new Pmd.Split(A, V0, /* freeze= */ false)),
                        m -> m.withPte(A, V0, m.mm(A).presentAt(V0).withAge(AccessFlag.OLD))),
                state(
                        "TagStateIsWellFormed",
                        "a clean swap cache page with other tags than those saved",
                        AHEAD,
                        m -> withSavedTags(
                                m.withPage(m.cachedAt(S0), m.tagStore().restore(S0, m.page(m.cachedAt(S0)))), SEVEN)),
                state("NoLeakedTagStorage", "tags in a free slot", BOOT, m -> withSavedTags(m, SEVEN)),
                state(
                        "PteFollowsVma",
                        "writable after mprotect",
                        OWNER.protect(A, V0, Prot.RO, true),
                        m -> m.withPte(A, V0, m.mm(A).presentAt(V0).withProt(Prot.RW))),
                state(
                        "PteFollowsVma",
                        "untagged in a tagged VMA",
                        OWNER,
                        m -> m.withPte(A, V0, new Pte.Present(P0, Prot.RW, /* tagged= */ false, /* dirty= */ true))));
    }

    private static List<Witness> contentWitnesses() {
        return List.of(
                state(
                        "ProgramReadsItsData",
                        "other data in the frame",
                        OWNER,
                        m -> m.withPage(P0, m.page(P0).withData(4))),
                state(
                        "ProgramReadsItsData",
                        "a closed page counts too",
                        CLOSED,
                        m -> m.withPage(P0, m.page(P0).withData(4))),
                state(
                        "ProgramReadsItsTags",
                        "other tags in the frame",
                        OWNER,
                        m -> m.withPage(P0, m.page(P0).withTags(SEVEN))),
                state(
                        "ProgramReadsItsTags",
                        "the copy forgot the tags",
                        SHARED,
                        m -> m.withPage(P0, m.page(P0).withTags(Tags.zero(2)))),
                state(
                        "ExposedTagsAreValid",
                        "the flag is gone",
                        BOOT.tagged(A, V0, P0),
                        m -> m.withPage(P0, m.page(P0).withoutTags(TagState.UNTAGGED))),
                state(
                        "ExposedTagsAreValid",
                        "the flag is gone, and so are the tags",
                        OWNER,
                        m -> m.withPage(P0, m.page(P0).withoutTags(TagState.UNTAGGED)),
                        "ProgramReadsItsTags"),
                state(
                        "NoStaleTags",
                        "foreign tags behind a closed entry",
                        CLOSED,
                        m -> m.withPage(P0, m.page(P0).withTags(SEVEN))),
                state(
                        "NoLostTags",
                        "the tags of a closed page are gone",
                        CLOSED,
                        m -> m.withPage(P0, m.page(P0).withoutTags(TagState.UNTAGGED))),
                state(
                        "OnlyLazyFreeIsDiscardable",
                        "it was never freed",
                        OWNER.then(new LazyFree.Mark(A, V0)),
                        m -> m.withGhost(A, V0, ghost -> ghost.withData(5))),
                state(
                        "ZeroPageReadsZero",
                        "a tag was stored there",
                        VMA.then(new ZeroPage.Fault(A, V0)),
                        m -> m.withGhost(A, V0, ghost -> ghost.withTags(SEVEN))),
                state(
                        "EmptyEntryReadsZero",
                        "a ghost without an entry",
                        VMA,
                        m -> m.withGhost(A, V0, ghost -> ghost.withData(5))),
                state(
                        "EmptyEntryReadsZero",
                        "a ghost of tags without an entry",
                        VMA,
                        m -> m.withGhost(A, V0, ghost -> ghost.withTags(SEVEN))));
    }

    private static List<Witness> swapped() {
        return List.of(
                state(
                        "NoLostData",
                        "the device forgot",
                        SWAPPED,
                        m -> m.withSlot(S0, m.slot(S0).withData(0))),
                state(
                        "NoLostData",
                        "the page read ahead has other data",
                        AHEAD,
                        m -> m.withPage(P1, m.page(P1).withData(4))),
                state(
                        "NoLostTags",
                        "the record is lost",
                        SWAPPED,
                        m -> m.withTagStore(m.tagStore().invalidate(S0))),
                state(
                        "NoLostTags",
                        "the record is lost while the page is read ahead",
                        AHEAD,
                        m -> m.withTagStore(m.tagStore().invalidate(S0))),
                state("NoLostTags", "the record is somebody else's", SWAPPED, m -> withSavedTags(m, SEVEN)),
                state(
                        "NoLostTags",
                        "the page read ahead has foreign tags, which overrule the record",
                        AHEAD,
                        m -> m.withPage(P1, m.page(P1).withTags(SEVEN)),
                        "TagStateIsWellFormed"),
                state(
                        "NoLostTags",
                        "the slot was given up before the page had its tags",
                        AHEAD.then(new SwapIn.Lookup(A, V0)).then(new SwapInFree.Slot(A)),
                        m -> m.withPage(P1, m.page(P1).withoutTags(TagState.UNTAGGED))),
                accounting(
                        "NoLeakedTagStorage",
                        "saved tags without an owner",
                        BOOT,
                        accounting -> new Accounting(
                                accounting.references(),
                                accounting.mappings(),
                                accounting.users(),
                                IdMap.empty(List.of()),
                                List.of("s0"))));
    }

    private static List<Witness> migrating() {
        return List.of(
                state(
                        "NoLostData",
                        "the page was written to without an entry",
                        MIGRATING,
                        m -> m.withPage(P0, m.page(P0).withData(4))),
                state(
                        "NoLostData",
                        "the copy has other data",
                        MIGRATED,
                        m -> m.withPage(P1, m.page(P1).withData(4))),
                state(
                        "NoLostTags",
                        "the copy forgot the tags",
                        MIGRATED,
                        m -> m.withPage(P1, m.page(P1).withoutTags(TagState.UNTAGGED))),
                state(
                        "MigrationEntryPageIsLocked",
                        "nobody has locked the page",
                        MIGRATING.tagged(A, V1, P1),
                        m -> m.withFolio(P0, m.folio(P0).withLock(FolioLock.NONE)),
                        "FolioIsWellFormed"),
                state(
                        "MigrationEntryPageIsLocked",
                        "reclaim has locked the page",
                        MIGRATING,
                        m -> m.withFolio(P0, m.folio(P0).withLock(FolioLock.RECLAIM)),
                        "FolioIsWellFormed"),
                state(
                        "MigrationEntryPageIsLocked",
                        "the page is gone",
                        BLANK.then(new Migrate.Isolate(P0)).then(new Migrate.Unmap(A, V0)),
                        m -> m.withFree(P0)),
                state(
                        "DestinationHasOneSource",
                        "the source forgot it",
                        MIGRATION_COPY,
                        m -> m.withFolio(P0, m.folio(P0).withTo(null))),
                state(
                        "DestinationHasOneSource",
                        "two pages go to one frame",
                        MIGRATION_COPY.tagged(A, V1, P2).then(new Migrate.Isolate(P2)),
                        m -> m.withFolio(P2, m.folio(P2).withTo(m.folio(P0).to())),
                        "FolioIsWellFormed"),
                state(
                        "WritablePageHasOneOwner",
                        "fork forgot to protect a migration entry",
                        MIGRATING.fork(A, B).tagged(A, V1, P2),
                        m -> m.withPte(A, V0, new Pte.Migration(P0, Pte.Migration.Kind.WRITE, /* dirty= */ true)),
                        "ExclusivePageHasOneOwner"),
                state(
                        "WritablePageHasOneOwner",
                        "an entry is remapped writable beside a migration entry",
                        MIGRATED.fork(A, B).then(new Migrate.Remap(A, V0)).tagged(A, V1, P2),
                        m -> m.withPte(A, V0, m.mm(A).presentAt(V0).withProt(Prot.RW)),
                        "WritableMeansExclusive"));
    }

    private static List<Witness> shared() {
        return List.of(
                state(
                        "SharedPteMapsFilePage",
                        "the file has another page by now",
                        FILE.tagged(A, V1, P1),
                        m -> m.withFile(m.file().with(O0, new FileEntry.Resident(P1))),
                        "WritableMeansExclusive",
                        "FolioIsWellFormed",
                        "PteFollowsVma"),
                state(
                        "SharedPteMapsFilePage",
                        "the hole was punched, the entry stayed",
                        FILE,
                        m -> m.withFile(m.file().without(O0)),
                        "WritableMeansExclusive",
                        "PteFollowsVma"),
                state(
                        "WipeOnForkVmaIsPrivate",
                        "shared memory is to be wiped",
                        VMA.then(new MadviseFork(A, V0, 1, ForkAdvice.WIPEONFORK)),
                        m -> m.withMm(
                                A,
                                m.mm(A)
                                        .withVmas(m.mm(A)
                                                .vmas()
                                                .with(V0, new Vma(Prot.RW, true, O0).advised(ForkAdvice.WIPEONFORK)))),
                        "AddressSpaceIsWellFormed"),
                state(
                        "ShmemSlotHasOneUser",
                        "a page table names the slot, too",
                        FILE_SWAPPED.then(new Munmap(A, V0, 1)),
                        m -> m.withPte(A, V0, new Pte.Swap(S0, /* exclusive= */ false)),
                        "AddressSpaceIsWellFormed",
                        "PteFollowsVma"),
                state(
                        "NoLostData",
                        "the device forgot what is the file's",
                        FILE_STORED,
                        m -> m.withSlot(S0, m.slot(S0).withData(0))),
                state(
                        "NoLostTags",
                        "the record is lost that is the file's",
                        FILE_STORED,
                        m -> m.withTagStore(m.tagStore().invalidate(S0))),
                state(
                        "EmptyEntryReadsZero",
                        "a hole that remembers",
                        FILE_HOLE,
                        m -> m.withFile(m.file().withGhost(O0, m.zeroContent().withData(3)))),
                state(
                        "SwapEntrySlotIsInUse",
                        "the slot is free, and the file names it",
                        FILE_SWAPPED,
                        m -> m.withSlot(S0, Slot.FREE).withTagStore(m.tagStore().invalidate(S0))),
                state(
                        "MappedPageIsAllocated",
                        "the frame was freed that the file has",
                        FILE.then(new Munmap(A, V0, 1)).zapAll(A),
                        m -> m.withFree(P0)));
    }

    private static List<Witness> huge() {
        return List.of(
                state(
                        "PmdMapsOneFolio",
                        "its pages are in the wrong order",
                        HUGE,
                        m -> m.withPte(A, V0, m.mm(A).presentAt(V1))
                                .withPte(A, V1, m.mm(A).presentAt(V0))),
                state(
                        "PmdMapsOneFolio",
                        "a page is not mapped",
                        HUGE,
                        m -> m.withMm(A, m.mm(A).withoutPte(V1)),
                        "FolioIsWellFormed"),
                state(
                        "PmdMapsOneFolio",
                        "it maps two VMAs",
                        HUGE,
                        m -> m.withMm(
                                A,
                                m.mm(A)
                                        .withVmas(m.mm(A)
                                                .vmas()
                                                .with(
                                                        V1,
                                                        m.mm(A)
                                                                .vmas()
                                                                .at(V1)
                                                                .protectedAs(Prot.RW, /* newMte= */ true)))),
                        "PteFollowsVma"));
    }

    private static Machine withSavedTags(Machine m, Tags tags) {
        return m.withTagStore(new TagStore(m.tagStore().saved().with(S0, tags)));
    }

    private static List<Witness> slots() {
        return List.of(
                state("SwapEntrySlotIsInUse", "the slot is free", BLANK_SWAPPED, m -> m.withSlot(S0, Slot.FREE)),
                state(
                        "SwapEntrySlotIsInUse",
                        "the slot is on its way to be free",
                        BLANK_SWAPPED,
                        m -> m.withSlot(S0, Slot.IN_SLOT_CACHE)),
                state("CachedSlotIsInUse", "the slot is free", CACHED, m -> m.withSlot(S0, Slot.FREE)),
                state(
                        "SlotInUseIsReferenced",
                        "nobody names it",
                        BLANK_SWAPPED,
                        m -> m.withMm(A, m.mm(A).withoutPte(V0))),
                state(
                        "SlotInUseIsReferenced",
                        "nobody caches it",
                        CACHED,
                        m -> m.withFolio(P0, m.folio(P0).withSlot(null))),
                state(
                        "SlotInUseIsReferenced",
                        "nobody claims it",
                        CLAIMED,
                        m -> m.withMm(A, m.mm(A).withoutPte(V0).withCall(null)),
                        "EmptyEntryReadsZero",
                        "FolioIsWellFormed"),
                state(
                        "SlotHasOnePage",
                        "a second page at the slot",
                        CACHED.tagged(A, V1, P1),
                        m -> m.withFolio(P1, m.folio(P1).withSlot(S0))),
                state(
                        "DisabledSwapDeviceIsEmpty",
                        "swapoff ended too early",
                        OFF,
                        m -> m.withSlot(S0, Slot.IN_SLOT_CACHE)));
    }

    private static List<Witness> pages() {
        return List.of(
                state(
                        "FreePageHasNoState",
                        "the data stayed",
                        OWNER,
                        m -> m.withPage(P1, m.blank().withData(1))),
                state(
                        "FreePageHasNoState",
                        "the flag stayed",
                        OWNER,
                        m -> m.withPage(P1, m.blank().withTags(Tags.zero(2)))),
                state(
                        "MappedPageIsAllocated",
                        "the frame was freed",
                        BLANK,
                        m -> m.withFree(P0),
                        "WritableMeansExclusive"),
                state(
                        "MappedPageIsAllocated",
                        "the frame was freed, with what was in it",
                        OWNER,
                        m -> m.withFree(P0),
                        "ProgramReadsItsData",
                        "ProgramReadsItsTags",
                        "ExposedTagsAreValid",
                        "WritableMeansExclusive"),
                state(
                        "WritablePageHasOneOwner",
                        "fork forgot to protect the child",
                        COPIED,
                        m -> m.withPte(B, V0, m.mm(A).presentAt(V0)),
                        "ExclusivePageHasOneOwner",
                        "FolioIsWellFormed"),
                state(
                        "WritablePageHasOneOwner",
                        "a read-only entry beside it",
                        COPIED,
                        m -> m.withPte(B, V0, m.mm(A).presentAt(V0).withProt(Prot.RO)),
                        "ExclusivePageHasOneOwner",
                        "FolioIsWellFormed"));
    }

    private static List<Witness> owned() {
        return List.of(
                state("WritableMeansExclusive", "the mark is gone", OWNER, m -> m.withExclusive(P0, false)),
                state(
                        "ExclusivePageHasOneOwner",
                        "fork left the mark",
                        SHARED.tagged(A, V1, P1),
                        m -> m.withExclusive(P0, true)),
                state(
                        "ExclusivePageHasOneOwner",
                        "fork left the mark in the swap entry",
                        SWAPPED.fork(A, B).tagged(A, V1, P1),
                        m -> m.withPte(A, V0, new Pte.Swap(S0, /* exclusive= */ true))),
                state(
                        "ExclusivePageHasOneOwner",
                        "fork left the mark in the migration entry",
                        MIGRATING.fork(A, B).tagged(A, V1, P1),
                        m -> m.withPte(
                                A, V0, new Pte.Migration(P0, Pte.Migration.Kind.READ_EXCLUSIVE, /* dirty= */ true))),
                state(
                        "ExclusivePageHasOneOwner",
                        "the page that one of two swap entries brought back",
                        SWAPPED.fork(A, B).swapIn(A, V0, P1).tagged(A, V1, P2),
                        m -> m.withExclusive(P1, true)));
    }

    private static List<Witness> pinned() {
        return List.of(
                state(
                        "PinnedPageIsExclusive",
                        "the mark is gone",
                        OWNER.protect(A, V0, Prot.RO, false).then(new Pin(A, V0, /* write= */ false)),
                        m -> m.withExclusive(P0, false)),
                state(
                        "PinnedPageStays",
                        "the entry is gone",
                        BLANK.then(new Pin(A, V0, /* write= */ true)),
                        m -> m.withMm(A, m.mm(A).withoutPte(V0)),
                        "FolioIsWellFormed"),
                state(
                        "PinnedPageStays",
                        "the device has another page",
                        BLANK.tagged(A, V1, P1).then(new Pin(A, V0, /* write= */ true)),
                        m -> m.withMm(
                                A,
                                m.mm(A)
                                        .withPins(m.mm(A)
                                                .pins()
                                                .with(
                                                        V0,
                                                        new PinnedPage(P1, /* write= */ true, /* placed= */ true))))));
    }

    private static List<Witness> counted() {
        return List.of(
                accounting(
                        "SwapCountMatchesEntries",
                        "one too few",
                        SWAPPED,
                        accounting -> new Accounting(
                                accounting.references(),
                                accounting.mappings(),
                                accounting.users().with(S0, 0),
                                IdMap.empty(List.of()),
                                accounting.leakedTags())),
                accounting(
                        "MapcountMatchesMappings",
                        "one too many",
                        OWNER,
                        accounting -> new Accounting(
                                accounting.references(),
                                accounting.mappings().with(P0, 2),
                                accounting.users(),
                                IdMap.empty(List.of()),
                                accounting.leakedTags())),
                accounting(
                        "RefcountMatchesReferences",
                        "one too many",
                        OWNER,
                        accounting -> new Accounting(
                                accounting.references().with(P0, 2),
                                accounting.mappings(),
                                accounting.users(),
                                IdMap.empty(List.of()),
                                accounting.leakedTags())));
    }

    private static List<Witness> locked() {
        return List.of(
                state(
                        "TagLockHasOneHolder",
                        "the call is over, the lock is held",
                        CLEARING,
                        m -> m.withCall(A, null),
                        "PteFollowsVma"),
                state(
                        "TagLockHasOneHolder",
                        "another page is being cleared",
                        CLEARING_ONE_OF_TWO,
                        m -> m.withPage(P1, m.page(P1).withoutTags(TagState.LOCKED))),
                state(
                        "TagLockHasOneHolder",
                        "two clear one page",
                        CLEARING_SHARED,
                        m -> m.withCall(B, new Call.Protecting(V0, V0, /* clearing= */ true))),
                state(
                        "ClearingPrecedesFlag",
                        "the flag came first",
                        CLEARING,
                        m -> m.withPage(P0, m.page(P0).withTags(Tags.zero(2)))),
                state(
                        "ClearingPrecedesFlag",
                        "the lock was never taken",
                        CLEARING,
                        m -> m.withPage(P0, m.page(P0).withoutTags(TagState.UNTAGGED))));
    }

    private static final Pfn P8 = Pfn.of(8);

    /** The tags of p0 to p3 are in p8, those of p4 to p7 in p9. */
    private static final Scenario MANAGED = Scenario.from(Machine.boot(new Bounds(3, 3, 10, 2, 2, 16, 16, Scenario.SYNC)
                    .withOrder(1)
                    .withRegions(List.of(new Region(0, 8, 8, 2, 1, 4)))))
            .fork(A, B);

    private static final Scenario HAS_STORAGE = MANAGED.tagged(A, V0, P0);
    /** p8 holds data, so that p0 waits; p4 does not. */
    private static final Scenario WAITS =
            MANAGED.untagged(A, V1, P8).tagged(A, V0, P0).tagged(A, V2, Pfn.of(4));

    private static final Scenario RESERVING = WAITS.then(new Storage.Reserve(A, V0));
    private static final Scenario LARGE_CLOSED = MANAGED.then(new Mmap(A, V0, 2, Prot.RW, true))
            .then(new Large.Fault(A, V0, 1, P0))
            .protect(A, V0, Prot.NONE, false)
            .protect(A, V1, Prot.NONE, false);

    private static Machine withoutStorage(Machine m, Pfn page) {
        return new Machine(
                m.bounds(),
                m.mms(),
                m.file(),
                m.folios(),
                m.pages().with(page, m.page(page).withReserved(false)),
                m.slots(),
                m.tagStore(),
                m.devices());
    }

    private static List<Witness> stored() {
        return List.of(
                state(
                        "AccessibleTagsHaveStorage",
                        "the storage was given back too early",
                        HAS_STORAGE,
                        m -> withoutStorage(m, P0)),
                state(
                        "PteWithoutStorageIsProtNone",
                        "it lets reads through",
                        WAITS,
                        m -> m.withPte(A, V0, m.mm(A).presentAt(V0).withProt(Prot.RO)),
                        "AccessibleTagsHaveStorage",
                        "ExposedTagsAreValid"),
                state(
                        "PteWithoutStorageIsProtNone",
                        "it is not tagged",
                        WAITS,
                        m -> m.withPte(A, V0, untaggedAt(m)),
                        "PteFollowsVma"),
                state(
                        "PteWithoutStorageIsProtNone",
                        "its VMA has no tags",
                        WAITS,
                        m -> m.withMm(
                                A,
                                m.mm(A)
                                        .withVmas(m.mm(A)
                                                .vmas()
                                                .with(V0, m.mm(A).vmas().at(V1)))),
                        "PteFollowsVma"),
                state(
                        "TagBlockHoldsTagsOrData",
                        "the block held data when it was taken",
                        WAITS,
                        m -> m.withStorage(P0)),
                state(
                        "TagBlockHoldsTagsOrData",
                        "data came to a block that holds tags",
                        HAS_STORAGE,
                        m -> m.withFolio(P8, Folio.NEW),
                        "FolioIsWellFormed"),
                state(
                        "StorageIsNotTagged",
                        "it was reserved as for data",
                        WAITS,
                        m -> m.withStorage(P8),
                        "TagStateIsWellFormed"),
                state("TagStorageCoversFolio", "the head alone has it", LARGE_CLOSED, m -> withoutStorage(m, P1)),
                accounting(
                        "TagBlockCountMatchesUsers",
                        "one too many",
                        HAS_STORAGE,
                        accounting -> storageUsers(accounting, 2)),
                accounting("TagBlockCountMatchesUsers", "none", HAS_STORAGE, accounting -> storageUsers(accounting, 0)),
                state(
                        "TagReservationsAreSerialised",
                        "a block that the folio does not need",
                        RESERVING,
                        m -> m.withCall(A, new Call.Reserving(V0, P0, P8.plus(1), 0))),
                state(
                        "TagReservationsAreSerialised",
                        "for a folio that has storage",
                        RESERVING,
                        m -> m.withCall(A, new Call.Reserving(V2, Pfn.of(4), P8.plus(1), 0))),
                state(
                        "TagReservationsAreSerialised",
                        "two at once",
                        RESERVING,
                        m -> m.withCall(B, new Call.Reserving(V0, P0, P8, 1))));
    }

    private static Accounting storageUsers(Accounting books, int count) {
        return new Accounting(
                books.references(),
                books.mappings(),
                books.users(),
                books.storageUsers().with(P8, count),
                books.leakedTags());
    }

    private static Pte.Present untaggedAt(Machine m) {
        Pte.Present entry = m.mm(A).presentAt(V0);
        return new Pte.Present(
                entry.page(), Prot.NONE, /* tagged= */ false, entry.dirty(), entry.age(), /* waits= */ true);
    }

    @TestFactory
    Stream<DynamicTest> theBadStateBreaksExactlyTheNamedInvariants() {
        return witnesses().stream()
                .map(w -> DynamicTest.dynamicTest(w.property() + ": " + w.bug(), () -> {
                    Machine bad = w.bad().apply(w.good().machine());
                    Set<String> expected = new TreeSet<>(w.alsoBroken());
                    expected.add(w.property());
                    assertThat(Scenario.broken(bad, w.books().apply(Accounting.of(bad))))
                            .containsExactlyInAnyOrderElementsOf(expected);
                }));
    }

    @TestFactory
    Stream<DynamicTest> theGoodNeighbourReachesThePropertyAndBreaksNothing() {
        return witnesses().stream()
                .map(w -> DynamicTest.dynamicTest(w.property() + ": " + w.bug(), () -> {
                    Machine good = w.good().machine();
                    Checks checks = new Checks();
                    named(w.property()).judge(good, Accounting.of(good), checks);
                    assertThat(checks.reached()).isPositive();
                    assertThat(Scenario.broken(good)).isEmpty();
                }));
    }

    @Test
    void everyInvariantHasAWitness() {
        assertThat(witnesses().stream().map(Witness::property).collect(Collectors.toSet()))
                .containsExactlyInAnyOrderElementsOf(Invariants.ALL.stream()
                        .filter(invariant -> !invariant.isAboutSteps())
                        .map(Invariant::name)
                        .toList());
    }

    @Test
    void aSlotIsInUseIfReferencedCachedOrClaimed() {
        Machine claimed = CLAIMED.machine();
        Machine claimedAlone = claimed.withMm(A, claimed.mm(A).withoutPte(V0));
        for (Machine wanted : List.of(SWAPPED.machine(), CACHED.machine(), claimedAlone)) {
            Checks checks = reached("SlotInUseIsReferenced", wanted);
            assertThat(checks.reached()).isEqualTo(1);
            assertThat(checks.broken()).isEmpty();
        }
    }

    @Test
    void anEmptyMachineReachesOnlyAccountingInvariants() {
        Machine m = BOOT.machine();
        assertThat(Invariants.ALL.stream()
                        .filter(i -> reached(i.name(), m).reached() > 0)
                        .map(Invariant::name))
                .containsExactlyInAnyOrder(
                        "NoLeakedTagStorage",
                        "FreePageHasNoState",
                        "SlotIsWellFormed",
                        "TagStateIsWellFormed",
                        "SwapCountMatchesEntries",
                        "MapcountMatchesMappings",
                        "RefcountMatchesReferences");
    }

    @Test
    void aViolationNamesItsIds() {
        Machine bad = OWNER.machine().withPage(P0, OWNER.machine().page(P0).withData(4));
        assertThat(reached("ProgramReadsItsData", bad).broken())
                .map(Object::toString)
                .containsExactly("A v0");
    }

    @Test
    void reportsLeakedTagsOnce() {
        Machine full = SWAPPED.tagged(A, V1, P1).swapOut(A, V1, Scenario.S1).machine();
        assertThat(withLeakedTags(full).broken()).hasSize(1);
        assertThat(withLeakedTags(BOOT.machine()).broken()).hasSize(1);
    }

    private static Checks withLeakedTags(Machine m) {
        Accounting books = Accounting.of(m);
        Checks checks = new Checks();
        named("NoLeakedTagStorage")
                .judge(
                        m,
                        new Accounting(
                                books.references(),
                                books.mappings(),
                                books.users(),
                                IdMap.empty(List.of()),
                                List.of("A v0")),
                        checks);
        return checks;
    }

    @Test
    void reportsACountOnAFreeObject() {
        Machine m = BOOT.machine();
        Accounting books = Accounting.of(m);
        assertThat(Scenario.broken(
                        m,
                        new Accounting(
                                books.references().with(P0, 1),
                                books.mappings().with(P0, 1),
                                books.users().with(S0, 1),
                                IdMap.empty(List.of()),
                                List.of())))
                .contains("SwapCountMatchesEntries", "MapcountMatchesMappings", "RefcountMatchesReferences");
    }

    // ---- monitors

    /** A sequence of events, and how often the flag was set too early. */
    private record Sequence(
            String monitor, String description, Machine before, List<HardwareEvent> events, int broken) {}

    private static final Translation SMALL =
            new Translation(P0, /* contiguous= */ false, /* writable= */ true, /* writes= */ true, /* tagged= */ true);
    private static final Translation BLOCK =
            new Translation(P0, /* contiguous= */ true, /* writable= */ true, /* writes= */ true, /* tagged= */ true);
    private static final Translation READ_ONLY = new Translation(
            P0, /* contiguous= */ false, /* writable= */ false, /* writes= */ false, /* tagged= */ true);
    private static final Translation OLD = new Translation(
            P0,
            /* contiguous= */ true,
            /* writable= */ true,
            /* writes= */ true,
            /* tagged= */ true,
            /* dirty= */ true,
            /* young= */ false);
    private static final Translation NEXT = block(P1, /* writable= */ true, /* tagged= */ true);
    private static final HardwareEvent FLUSH = new Flushed(A, V0, V0, Set.of(Agent.values()));
    private static final HardwareEvent HERE = new Flushed(A, V0, V0, Set.of(Agent.CPU));

    private static Translation block(Pfn page, boolean writable, boolean tagged) {
        return new Translation(page, /* contiguous= */ true, writable, writable, tagged);
    }

    private static Sequence blockAfterStep(
            String monitor, String description, int broken, @Nullable Translation... entries) {
        return new Sequence(
                monitor,
                description,
                BOOT.machine(),
                List.of(new BlockAfterStep(A, V0, Arrays.asList(entries), Set.of(P0))),
                broken);
    }

    /** A lockless reader of an old PTE returns it young, as its neighbour is. */
    private static Sequence youngFrom(String description, int broken, Translation neighbour) {
        return stored(
                "LocklessReadIsConsistent",
                description,
                broken,
                new HardwareEvent.Held(V0, OLD),
                new HardwareEvent.Held(V1, neighbour),
                new HardwareEvent.ReadLockless(V0, BLOCK));
    }

    private static Sequence stored(String monitor, String description, int broken, HardwareEvent... events) {
        return new Sequence(monitor, description, MANAGED.machine(), List.of(events), broken);
    }

    private static HardwareEvent pteWritten(@Nullable Translation was, @Nullable Translation now) {
        return new PteWritten(A, V0, 1, was, now);
    }

    private static List<Sequence> sequences() {
        Machine boot = BOOT.machine();
        Machine tagged = OWNER.machine();
        Machine clearing = CLEARING.machine();
        List<HardwareEvent> early = List.of(new FlagSet(P0), new TagsWritten(P0));
        List<HardwareEvent> reused = List.of(new Allocated(P0), new FlagSet(P0));
        return List.of(
                new Sequence("FlagAfterTags", "flag, then tags", boot, early, 1),
                new Sequence("FlagAfterTags", "new frame, flag at once", tagged, reused, 1),
                new Sequence(
                        "FlagAfterTags",
                        "another frame's tags",
                        boot,
                        List.of(new TagsWritten(P1), new FlagSet(P0)),
                        1),
                new Sequence(
                        "FlagAfterTags", "tags, then flag", boot, List.of(new TagsWritten(P0), new FlagSet(P0)), 0),
                new Sequence(
                        "FlagAfterTags",
                        "new frame, tags, flag",
                        boot,
                        List.of(new Allocated(P0), new TagsWritten(P0), new FlagSet(P0)),
                        0),
                new Sequence("FlagAfterTags", "cleared in the step before", clearing, List.of(new FlagSet(P0)), 0),
                new Sequence("FlagAfterTags", "tagged before", tagged, List.of(new FlagSet(P0)), 0),
                stored("AgedPteIsFlushed", "flushed afterwards", 0, pteWritten(BLOCK, OLD), FLUSH),
                stored("AgedPteIsFlushed", "cleared and set", 1, pteWritten(BLOCK, null), pteWritten(null, OLD)),
                stored("AgedPteIsFlushed", "flushed before", 1, FLUSH, pteWritten(BLOCK, OLD)),
                stored("AgedPteIsFlushed", "flushed on one CPU", 1, pteWritten(BLOCK, OLD), HERE),
                stored(
                        "BreakBeforeMake",
                        "a PMD split before its flush",
                        1,
                        new PteWritten(A, V0, 2, SMALL, null),
                        pteWritten(null, SMALL),
                        FLUSH),
                new Sequence("BreakBeforeMake", "another size at once", boot, List.of(pteWritten(SMALL, BLOCK)), 1),
                new Sequence(
                        "BreakBeforeMake",
                        "cleared, not flushed",
                        boot,
                        List.of(pteWritten(SMALL, null), pteWritten(null, BLOCK)),
                        1),
                new Sequence(
                        "BreakBeforeMake",
                        "cleared and flushed",
                        boot,
                        List.of(pteWritten(SMALL, null), FLUSH, pteWritten(null, BLOCK)),
                        0),
                stored(
                        "BlockFlushedBeforeSet",
                        "flushed late",
                        1,
                        pteWritten(BLOCK, null),
                        pteWritten(null, block(P0, /* writable= */ false, /* tagged= */ true)),
                        FLUSH),
                stored(
                        "BlockFlushedBeforeSet",
                        "flushed first",
                        0,
                        pteWritten(BLOCK, null),
                        FLUSH,
                        pteWritten(null, block(P0, /* writable= */ false, /* tagged= */ true))),
                stored(
                        "DirtyForHardware",
                        "for software only",
                        1,
                        pteWritten(
                                null,
                                new Translation(
                                        P0,
                                        /* contiguous= */ false,
                                        /* writable= */ true,
                                        /* writes= */ false,
                                        /* tagged= */ true,
                                        /* dirty= */ true,
                                        /* young= */ true))),
                stored("DirtyForHardware", "for both", 0, pteWritten(null, SMALL)),
                new Sequence("BreakBeforeMake", "other permissions", boot, List.of(pteWritten(SMALL, READ_ONLY)), 0),
                new Sequence("NoStaleTranslation", "cleared, not flushed", boot, List.of(pteWritten(SMALL, null)), 1),
                new Sequence(
                        "NoStaleTranslation",
                        "flushed too early",
                        boot,
                        List.of(FLUSH, pteWritten(SMALL, READ_ONLY)),
                        1),
                new Sequence(
                        "NoStaleTranslation",
                        "changed and flushed",
                        boot,
                        List.of(pteWritten(SMALL, READ_ONLY), FLUSH),
                        0),
                new Sequence(
                        "NoStaleTranslation",
                        "flushed from the processors alone",
                        boot,
                        List.of(pteWritten(SMALL, READ_ONLY), HERE),
                        1),
                new Sequence("NoStaleTranslation", "as before", boot, List.of(pteWritten(SMALL, SMALL)), 0),
                blockAfterStep("ContpteBlockIsWhole", "a hole", 1, BLOCK, null),
                blockAfterStep(
                        "ContpteBlockIsWhole",
                        "one that is not contiguous",
                        1,
                        BLOCK,
                        new Translation(
                                P1,
                                /* contiguous= */ false,
                                /* writable= */ true,
                                /* writes= */ true,
                                /* tagged= */ true)),
                blockAfterStep("ContpteBlockIsWhole", "both", 0, BLOCK, NEXT),
                blockAfterStep("ContpteBlockIsAligned", "two frames that do not follow each other", 1, BLOCK, BLOCK),
                blockAfterStep(
                        "ContpteBlockIsAligned",
                        "they begin at p1",
                        1,
                        NEXT,
                        block(P2, /* writable= */ true, /* tagged= */ true)),
                blockAfterStep("ContpteBlockIsAligned", "p0 and p1", 0, BLOCK, NEXT),
                blockAfterStep(
                        "ContpteBlockIsUniform",
                        "one is read-only",
                        1,
                        BLOCK,
                        block(P1, /* writable= */ false, /* tagged= */ true)),
                blockAfterStep(
                        "ContpteBlockIsUniform",
                        "one is not tagged",
                        1,
                        BLOCK,
                        block(P1, /* writable= */ true, /* tagged= */ false)),
                blockAfterStep("ContpteBlockIsUniform", "both writable and tagged", 0, BLOCK, NEXT),
                stored("CachesAreCleanAtChangeOfUse", "dirty data", 1, new BlockReserved(P8, /* dirtyData= */ true)),
                stored("CachesAreCleanAtChangeOfUse", "clean data", 0, new BlockReserved(P8, /* dirtyData= */ false)),
                stored("CachesAreCleanAtChangeOfUse", "dirty tags", 1, new BlockReleased(P8, P1)),
                stored("CachesAreCleanAtChangeOfUse", "clean tags", 0, new BlockReleased(P8, null)),
                stored("TagsAreWrittenInStorage", "somebody's data is spoilt", 1, new TagsWrittenWithoutStorage(P0)),
                stored("TagsAreWrittenInStorage", "there is storage", 0, new TagsWritten(P0)),
                stored(
                        "NoLostDirtyBit",
                        "lost",
                        1,
                        new HardwareEvent.EndedClean(),
                        new HardwareEvent.Marked(V0, /* dirty= */ true, /* contiguous= */ true)),
                stored(
                        "NoLostDirtyBit",
                        "kept",
                        0,
                        new HardwareEvent.Marked(V0, /* dirty= */ true, /* contiguous= */ true)),
                youngFrom("a PTE of the block", 0, NEXT),
                youngFrom("another folio", 1, block(P2, /* writable= */ true, /* tagged= */ true)),
                youngFrom("another protection", 1, block(P1, /* writable= */ false, /* tagged= */ true)),
                stored(
                        "LocklessReadIsConsistent",
                        "a value that it never had",
                        1,
                        new HardwareEvent.Held(V1, NEXT),
                        new HardwareEvent.ReadLockless(V0, OLD)),
                stored("NoSleepUnderSpinlock", "under a lock", 1, new MightSleep(true)),
                stored("NoSleepUnderSpinlock", "without one", 0, new MightSleep(false)),
                new Sequence(
                        "ContpteBlockIsOneFolio",
                        "two folios",
                        boot,
                        List.of(new BlockAfterStep(A, V0, List.of(BLOCK, BLOCK), Set.of(P0, P1))),
                        1),
                blockAfterStep("ContpteBlockIsOneFolio", "one folio", 0, BLOCK, NEXT));
    }

    @TestFactory
    Stream<DynamicTest> monitorsCheckTheOrderOfEvents() {
        return sequences().stream()
                .map(s -> DynamicTest.dynamicTest(s.monitor() + ": " + s.description(), () -> {
                    Checks checks = new Checks();
                    Monitor monitor = Monitors.DECLARED.stream()
                            .filter(m -> m.name().equals(s.monitor()))
                            .findFirst()
                            .orElseThrow();
                    monitor.judge(s.before(), s.events(), checks);
                    assertThat(checks.reached()).isEqualTo(1);
                    assertThat(checks.broken()).hasSize(s.broken());
                }));
    }

    @Test
    void everyMonitorHasABadAndAGoodSequence() {
        for (Monitor monitor : Monitors.DECLARED) {
            assertThat(sequences()).anyMatch(s -> s.monitor().equals(monitor.name()) && s.broken() > 0);
            assertThat(sequences()).anyMatch(s -> s.monitor().equals(monitor.name()) && s.broken() == 0);
        }
    }

    // ---- the sentences

    private static Stream<String> sentences() {
        return Stream.concat(
                Invariants.ALL.stream().map(Invariant::sentence),
                Monitors.DECLARED.stream().map(Monitor::sentence));
    }

    @Test
    void propertiesAreDistinct() {
        assertThat(sentences().toList()).doesNotHaveDuplicates();
        assertThat(Invariants.ALL.stream().map(Invariant::name).toList()).doesNotHaveDuplicates();
    }

    private static Invariant named(String name) {
        return Invariants.ALL.stream()
                .filter(i -> i.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static Checks reached(String name, Machine m) {
        Checks checks = new Checks();
        named(name).judge(m, Accounting.of(m), checks);
        return checks;
    }
}
