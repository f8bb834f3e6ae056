package dev.pagetwin.checker.model.explore.encoding;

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
 * Decodes what {@link MachineEncoder} has written, relying on arguments being evaluated left to right. Not thread-safe.
 */
public final class MachineDecoder {
    private final Machine initialState;

    private final Bounds bounds;
    private final Mm emptyMm;

    private final FieldReader in;

    public MachineDecoder(Bounds bounds) {
        this.initialState = Machine.boot(bounds);
        this.bounds = bounds;
        this.emptyMm = Mm.empty(bounds.vaIds());
        this.in = new FieldReader(bounds);
    }

    /** The state need not use all {@code length} words. */
    public Machine decode(long[] words, int from, int length) {
        in.load(words, from, length);
        IdMap<MmId, Mm> mms = IdMap.of(bounds.mmIds(), _ -> in.readFlag() ? readAddressSpace() : null);
        IdMap<Pfn, Folio> folios = initialState.folios();
        IdMap<Pfn, Page> pages = initialState.pages();
        for (int i = 0; i < bounds.pages(); i++) {
            boolean isFirstFrameOfFolio = in.readFlag();
            if (isFirstFrameOfFolio) {
                folios = folios.with(Pfn.of(i), readFolio());
            }
            pages = pages.with(Pfn.of(i), readPage());
        }

        IdMap<SlotId, Slot> slots = initialState.slots();
        IdMap<SlotId, Tags> savedTags = initialState.tagStore().saved();
        for (int i = 0; i < bounds.slots(); i++) {
            slots = slots.with(SlotId.of(i), readSlotStateAndData());
            boolean hasSavedTags = in.readFlag();
            if (hasSavedTags) {
                savedTags = savedTags.with(SlotId.of(i), readTags());
            }
        }

        SharedFile file = readFile();
        IdMap<SwapDeviceId, SwapDeviceState> devices = readDevices();
        return new Machine(bounds, mms, file, folios, pages, slots, new TagStore(savedTags), devices);
    }

    private Slot readSlotStateAndData() {
        return new Slot(SlotState.values()[in.readNibble()], /* data= */ in.readNibble());
    }

    private IdMap<SwapDeviceId, SwapDeviceState> readDevices() {
        return IdMap.of(bounds.deviceIds(), _ -> SwapDeviceState.values()[in.readNibble()]);
    }

    public int wordsRead() {
        return in.wordsRead();
    }

    private Mm readAddressSpace() {
        IdMap<Va, Vma> vmas = emptyMm.vmas();
        IdMap<Va, Pte> ptes = emptyMm.ptes();
        IdMap<Va, Content> expectedContents = emptyMm.ghost();
        IdMap<Va, PinnedPage> pins = emptyMm.pins();
        IdMap<Va, Leaf> pmdMappings = emptyMm.leaves();
        for (int i = 0; i < bounds.vas(); i++) {
            Va va = Va.of(i);
            boolean hasVma = in.readFlag();
            if (hasVma) {
                vmas = vmas.with(va, readVma());
            }
            Pte pte = readPte();
            if (pte != null) {
                ptes = ptes.with(va, pte);
            }
            boolean hasExpectedContent = in.readFlag();
            boolean hasPin = in.readFlag();
            boolean hasPmdMapping = in.readFlag();
            if (hasExpectedContent) {
                expectedContents = expectedContents.with(va, readContent());
            }
            if (hasPin) {
                pins = pins.with(va, readPin());
            }
            if (hasPmdMapping) {
                pmdMappings = pmdMappings.with(va, new Leaf(/* order= */ in.readNibble()));
            }
        }
        Call callInProgress = in.readFlag() ? readCall() : null;
        return new Mm(vmas, ptes, expectedContents, callInProgress, pins, pmdMappings);
    }

    private PinnedPage readPin() {
        return new PinnedPage(in.readPfn(), /* write= */ in.readFlag(), /* placed= */ in.readFlag());
    }

    private Vma readVma() {
        Prot prot = in.readProt();
        boolean mte = in.readFlag();
        Offset offset = in.readFlag() ? Offset.of(in.readNumber()) : null;
        boolean locked = in.readFlag();
        boolean dontCopy = in.readFlag();
        boolean wipeOnFork = in.readFlag();
        return new Vma(prot, mte, offset, locked, dontCopy, wipeOnFork);
    }

    private @Nullable Pte readPte() {
        return switch (in.readNibble()) {
            case TypeCodes.PTE_NONE -> null;
            case TypeCodes.PTE_PRESENT ->
                new Pte.Present(
                        in.readPfn(),
                        in.readProt(),
                        /* tagged= */ in.readFlag(),
                        /* dirty= */ in.readFlag(),
                        AccessFlag.values()[in.readNibble()],
                        /* waits= */ in.readFlag());
            case TypeCodes.PTE_SWAP -> new Pte.Swap(in.readSlot(), /* exclusive= */ in.readFlag());
            case TypeCodes.PTE_MIGRATION ->
                new Pte.Migration(
                        in.readPfn(), Pte.Migration.Kind.values()[in.readNibble()], /* dirty= */ in.readFlag());
            case TypeCodes.PTE_ZERO -> new Pte.Zero(/* readable= */ in.readFlag(), /* tagged= */ in.readFlag());
            default -> throw new IllegalStateException("unknown type of PTE");
        };
    }

    private Folio readFolio() {
        int order = in.readNibble();
        FolioLock lock = FolioLock.values()[in.readNibble()];
        Destination migratesTo = in.readFlag() ? readMigrationDestination() : null;
        boolean dirty = in.readFlag();
        boolean writeback = in.readFlag();
        SlotId slot = in.readFlag() ? in.readSlot() : null;
        boolean lazyFree = in.readFlag();
        boolean ksm = in.readFlag();
        return new Folio(order, lock, migratesTo, dirty, writeback, slot, lazyFree, ksm);
    }

    private Destination readMigrationDestination() {
        return new Destination(in.readPfn(), /* moved= */ in.readFlag(), /* empty= */ in.readFlag());
    }

    private Page readPage() {
        return new Page(
                /* data= */ in.readNibble(),
                readTags(),
                TagState.values()[in.readNibble()],
                /* exclusive= */ in.readFlag(),
                /* reserved= */ in.readFlag());
    }

    private Content readContent() {
        return new Content(/* data= */ in.readNibble(), readTags(), /* discardable= */ in.readFlag());
    }

    private Tags readTags() {
        byte[] tags = new byte[bounds.granules()];
        for (int granule = 0; granule < tags.length; granule++) {
            tags[granule] = (byte) in.readNibble();
        }
        return Tags.of(tags);
    }

    private SharedFile readFile() {
        SharedFile file = initialState.file();
        for (int i = 0; i < bounds.offsets(); i++) {
            Offset offset = Offset.of(i);
            file = switch (in.readNibble()) {
                case TypeCodes.FILE_HOLE -> file;
                case TypeCodes.FILE_RESIDENT -> file.with(offset, new FileEntry.Resident(in.readPfn()));
                case TypeCodes.FILE_SWAPPED -> file.with(offset, new FileEntry.Swapped(in.readSlot()));
                default -> throw new IllegalStateException("unknown type of page cache entry");
            };
            file = file.withGhost(offset, readContent());
        }
        return file;
    }

    private Call readCall() {
        return switch (in.readNibble()) {
            case TypeCodes.CALL_SWAPPING_IN ->
                new Call.SwappingIn(
                        in.readVa(), in.readSlot(), /* page= */ in.readOptionalPfn(), /* bypass= */ in.readFlag());
            case TypeCodes.CALL_RESERVING ->
                new Call.Reserving(
                        in.readVa(),
                        /* page= */ in.readPfn(),
                        /* next= */ in.readPfn(),
                        /* tries= */ in.readNibble(),
                        /* allocating= */ in.readFlag());
            case TypeCodes.CALL_PROTECTING ->
                new Call.Protecting(
                        /* next= */ in.readVa(),
                        /* last= */ in.readVa(),
                        /* clearing= */ in.readFlag(),
                        /* sawUntagged= */ in.readFlag());
            case TypeCodes.CALL_MOVING ->
                new Call.Moving(
                        /* from= */ in.readVa(),
                        /* len= */ in.readNumber(),
                        /* to= */ in.readVa(),
                        /* size= */ in.readNumber(),
                        /* next= */ in.readOptionalVa(),
                        /* back= */ in.readFlag());
            case TypeCodes.CALL_FORKING ->
                new Call.Forking(/* child= */ MmId.of(in.readNumber()), /* next= */ in.readVa());
            case TypeCodes.CALL_ZAPPING ->
                new Call.Zapping(
                        /* first= */ in.readVa(), /* last= */ in.readVa(), ZapReason.values()[in.readNibble()]);
            case TypeCodes.CALL_COLLAPSING ->
                new Call.Collapsing(
                        in.readVa(), /* order= */ in.readNibble(), in.readPfn(), /* copied= */ in.readFlag());
            case TypeCodes.CALL_COPYING ->
                new Call.Copying(
                        in.readVa(), /* from= */ in.readPfn(), /* to= */ in.readPfn(), /* unshare= */ in.readFlag());
            case TypeCodes.CALL_POKING -> new Call.Poking(in.readPfn());
            case TypeCodes.CALL_INSTALLING -> new Call.Installing(in.readVa(), in.readSlot(), in.readPfn());
            default -> throw new IllegalStateException("unknown type of call");
        };
    }

    /** Reads the single fields of an encoded state, in the order in which {@link FieldWriter} has appended them. */
    private static final class FieldReader {
        private final int idBits;

        private final Bits in = new Bits();

        FieldReader(Bounds bounds) {
            this.idBits = FieldWriter.idBits(bounds);
        }

        void load(long[] words, int from, int length) {
            in.load(words, from, length);
        }

        int wordsRead() {
            return in.wordsRead();
        }

        Prot readProt() {
            return Prot.values()[readNibble()];
        }

        Pfn readPfn() {
            return Pfn.of(readNumber());
        }

        @Nullable
        Pfn readOptionalPfn() {
            return readFlag() ? readPfn() : null;
        }

        @Nullable
        Va readOptionalVa() {
            return readFlag() ? readVa() : null;
        }

        SlotId readSlot() {
            return SlotId.of(readNumber());
        }

        Va readVa() {
            return Va.of(readNumber());
        }

        int readNumber() {
            return in.read(idBits);
        }

        int readNibble() {
            return in.read(FieldWriter.NIBBLE_BITS);
        }

        boolean readFlag() {
            return in.read(1) == 1;
        }
    }
}
