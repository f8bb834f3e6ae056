package dev.pagetwin.checker.model.explore;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.Destination;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Leaf;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.PinnedPage;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SharedFile;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.TagStore;
import dev.pagetwin.spec.state.Tags;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decodes a state of the specification from the bit string that {@link MachineEncoder} has written. Each method here
 * reads what the encoder's method of the same name writes. Java evaluates arguments from left to
 * right, so a constructor call reads its components in their order. An optional value is a flag, followed by the value
 * if the flag is set. Not thread-safe.
 *
 * <p>A <em>flag</em> is one bit, and a <em>nibble</em> is four: enough for an enum constant, a tag or a data value. The
 * <em>ghost</em> of an address is the specification's record of what user space has stored there. A <em>leaf</em> is a
 * PMD mapping. An enum constant is stored as its ordinal. An {@link IdMap} is immutable, and {@code with} returns a
 * copy that has one more entry.
 */
final class MachineDecoder {
    /** The state at boot. A decoded state is built by adding to its maps. */
    private final Machine boot;

    private final Bounds bounds;
    private final Mm emptyMm;

    /** The width of an id or a length in the encoding. */
    private final int idBits;

    private final Bits in = new Bits();

    MachineDecoder(Bounds bounds) {
        this.boot = Machine.boot(bounds);
        this.bounds = bounds;
        this.emptyMm = Mm.empty(bounds.vaIds());
        this.idBits = MachineEncoder.idBits(bounds);
    }

    /** Decodes the state that begins at {@code words[from]}. The state need not use all {@code length} words. */
    Machine get(long[] words, int from, int length) {
        in.load(words, from, length);
        // The flag before each address space says whether its process exists.
        IdMap<MmId, Mm> mms = IdMap.of(bounds.mmIds(), id -> flag() ? mm() : null);
        IdMap<Pfn, Folio> folios = boot.folios();
        IdMap<Pfn, Page> pages = boot.pages();
        for (int i = 0; i < bounds.pages(); i++) {
            boolean isFirstFrameOfFolio = flag();
            if (isFirstFrameOfFolio) {
                folios = folios.with(Pfn.of(i), folio());
            }
            pages = pages.with(Pfn.of(i), page());
        }
        IdMap<SlotId, Slot> slots = boot.slots();
        IdMap<SlotId, Tags> savedTags = boot.tagStore().saved();
        for (int i = 0; i < bounds.slots(); i++) {
            slots = slots.with(SlotId.of(i), new Slot(SlotState.values()[nibble()], /* data= */ nibble()));
            boolean hasSavedTags = flag();
            if (hasSavedTags) {
                savedTags = savedTags.with(SlotId.of(i), tags());
            }
        }
        SharedFile file = file();
        IdMap<SwapDeviceId, SwapDeviceState> devices =
                IdMap.of(bounds.deviceIds(), id -> SwapDeviceState.values()[nibble()]);
        return new Machine(bounds, mms, file, folios, pages, slots, new TagStore(savedTags), devices);
    }

    /** The length in words of the state that was decoded last. */
    int wordsRead() {
        return in.wordsRead();
    }

    private Mm mm() {
        IdMap<Va, Vma> vmas = emptyMm.vmas();
        IdMap<Va, Pte> ptes = emptyMm.ptes();
        IdMap<Va, Content> ghost = emptyMm.ghost();
        IdMap<Va, PinnedPage> pins = emptyMm.pins();
        IdMap<Va, Leaf> leaves = emptyMm.leaves();
        for (int i = 0; i < bounds.vas(); i++) {
            Va va = Va.of(i);
            boolean hasVma = flag();
            if (hasVma) {
                vmas = vmas.with(va, vma());
            }
            Pte pte = pte();
            if (pte != null) {
                ptes = ptes.with(va, pte);
            }
            boolean hasGhost = flag();
            boolean hasPin = flag();
            boolean hasLeaf = flag();
            if (hasGhost) {
                ghost = ghost.with(va, content());
            }
            if (hasPin) {
                pins = pins.with(va, new PinnedPage(pfn(), /* write= */ flag(), /* placed= */ flag()));
            }
            if (hasLeaf) {
                leaves = leaves.with(va, new Leaf(/* order= */ nibble()));
            }
        }
        Call callInProgress = flag() ? call() : null;
        return new Mm(vmas, ptes, ghost, callInProgress, pins, leaves);
    }

    private Vma vma() {
        Prot prot = prot();
        boolean mte = flag();
        Offset offset = flag() ? Offset.of(number()) : null;
        boolean locked = flag();
        boolean dontCopy = flag();
        boolean wipeOnFork = flag();
        return new Vma(prot, mte, offset, locked, dontCopy, wipeOnFork);
    }

    /** Reads a PTE, which starts with the number of its type; null for an empty one. */
    private @Nullable Pte pte() {
        return switch (nibble()) {
            case TypeCodes.PTE_NONE -> null;
            case TypeCodes.PTE_PRESENT ->
                new Pte.Present(
                        pfn(),
                        prot(),
                        /* tagged= */ flag(),
                        /* dirty= */ flag(),
                        AccessFlag.values()[nibble()],
                        /* waits= */ flag());
            case TypeCodes.PTE_SWAP -> new Pte.Swap(slot(), /* exclusive= */ flag());
            case TypeCodes.PTE_MIGRATION ->
                new Pte.Migration(pfn(), Pte.Migration.Kind.values()[nibble()], /* dirty= */ flag());
            case TypeCodes.PTE_ZERO -> new Pte.Zero(/* readable= */ flag(), /* tagged= */ flag());
            default -> throw new IllegalStateException("unknown type of PTE");
        };
    }

    /** Reads the call that a process has in progress, which starts with the number of its type. */
    private Call call() {
        return switch (nibble()) {
            case TypeCodes.CALL_SWAPPING_IN ->
                new Call.SwappingIn(va(), slot(), /* page= */ flag() ? pfn() : null, /* bypass= */ flag());
            case TypeCodes.CALL_RESERVING ->
                new Call.Reserving(
                        va(), /* page= */ pfn(), /* next= */ pfn(), /* tries= */ nibble(), /* allocating= */ flag());
            case TypeCodes.CALL_PROTECTING ->
                new Call.Protecting(
                        /* next= */ va(), /* last= */ va(), /* clearing= */ flag(), /* sawUntagged= */ flag());
            case TypeCodes.CALL_MOVING ->
                new Call.Moving(
                        /* from= */ va(),
                        /* len= */ number(),
                        /* to= */ va(),
                        /* size= */ number(),
                        /* next= */ flag() ? va() : null,
                        /* back= */ flag());
            case TypeCodes.CALL_FORKING -> new Call.Forking(/* child= */ MmId.of(number()), /* next= */ va());
            case TypeCodes.CALL_ZAPPING ->
                new Call.Zapping(/* first= */ va(), /* last= */ va(), ZapReason.values()[nibble()]);
            case TypeCodes.CALL_COLLAPSING ->
                new Call.Collapsing(va(), /* order= */ nibble(), pfn(), /* copied= */ flag());
            case TypeCodes.CALL_COPYING ->
                new Call.Copying(va(), /* from= */ pfn(), /* to= */ pfn(), /* unshare= */ flag());
            case TypeCodes.CALL_POKING -> new Call.Poking(pfn());
            case TypeCodes.CALL_INSTALLING -> new Call.Installing(va(), slot(), pfn());
            default -> throw new IllegalStateException("unknown type of call");
        };
    }

    private Folio folio() {
        int order = nibble();
        FolioLock lock = FolioLock.values()[nibble()];
        Destination migratesTo = flag() ? new Destination(pfn(), /* moved= */ flag(), /* empty= */ flag()) : null;
        boolean dirty = flag();
        boolean writeback = flag();
        SlotId slot = flag() ? slot() : null;
        boolean lazyFree = flag();
        boolean ksm = flag();
        return new Folio(order, lock, migratesTo, dirty, writeback, slot, lazyFree, ksm);
    }

    private Page page() {
        return new Page(
                /* data= */ nibble(),
                tags(),
                TagState.values()[nibble()],
                /* exclusive= */ flag(),
                /* reserved= */ flag());
    }

    private Content content() {
        return new Content(/* data= */ nibble(), tags(), /* discardable= */ flag());
    }

    private Tags tags() {
        byte[] tags = new byte[bounds.granules()];
        for (int granule = 0; granule < tags.length; granule++) {
            tags[granule] = (byte) nibble();
        }
        return Tags.of(tags);
    }

    /** Reads the shmem file: for each offset, its page cache entry and then its ghost. */
    private SharedFile file() {
        SharedFile file = boot.file();
        for (int i = 0; i < bounds.offsets(); i++) {
            Offset offset = Offset.of(i);
            file = switch (nibble()) {
                case TypeCodes.FILE_HOLE -> file;
                case TypeCodes.FILE_RESIDENT -> file.with(offset, new FileEntry.Resident(pfn()));
                case TypeCodes.FILE_SWAPPED -> file.with(offset, new FileEntry.Swapped(slot()));
                default -> throw new IllegalStateException("unknown type of page cache entry");
            };
            file = file.withGhost(offset, content());
        }
        return file;
    }

    // ---- single values

    private Prot prot() {
        return Prot.values()[nibble()];
    }

    private Pfn pfn() {
        return Pfn.of(number());
    }

    private SlotId slot() {
        return SlotId.of(number());
    }

    private Va va() {
        return Va.of(number());
    }

    /** Reads an id or a length in pages. */
    private int number() {
        return in.get(idBits);
    }

    private int nibble() {
        return in.get(MachineEncoder.NIBBLE);
    }

    private boolean flag() {
        return in.get(1) == 1;
    }
}
