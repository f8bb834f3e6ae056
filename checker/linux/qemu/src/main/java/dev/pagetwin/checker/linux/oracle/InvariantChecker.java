package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Flag;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Frame;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Mapping;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Use;
import dev.pagetwin.checker.linux.guest.vm.Layout.Part;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Leaf;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Checks the specification's invariants on one state of a real kernel, as {@link StateAbstraction} translates it. */
final class InvariantChecker {
    private static final List<Invariant> INVARIANTS = Invariants.ALL.stream()
            .filter(invariant -> canCheckOnRealKernel(invariant.name()))
            .toList();

    /** Checked on a small machine for each PMD mapping, because the whole state makes every frame its own folio. */
    private static final Invariant PMD_MAPS_ONE_FOLIO = INVARIANTS.stream()
            .filter(invariant -> invariant.name().equals("PmdMapsOneFolio"))
            .findFirst()
            .orElseThrow();

    private static final List<Monitor> CONTPTE_RULES = Monitors.ALL.stream()
            .filter(rule -> canCheckOnRealKernel(rule.name()))
            .toList();

    private static final MmId MM = MmId.of(0);
    private static final int PAGES_PER_PMD = 2;

    private final GuestState guest;
    private final GuestStatePhrases phrases;

    private final int call;

    /** How often each invariant has applied. This checker adds to the counts. */
    private final Map<String, Long> checkCounts;

    InvariantChecker(GuestState guest, int call, Map<String, Long> checkCounts) {
        this.guest = guest;
        this.phrases = new GuestStatePhrases(guest);
        this.call = call;
        this.checkCounts = checkCounts;
    }

    private static boolean canCheckOnRealKernel(String name) {
        return StateChecks.PART_BY_INVARIANT.containsKey(name);
    }

    @Nullable
    Failure check() {
        if (guest.frames().isEmpty() && guest.slots().isEmpty()) {
            return null;
        }
        Machine machine = StateAbstraction.machine(guest);
        Accounting accounting = abstractCounts(guest, machine);
        Failure failure = checkInvariants(machine, accounting);
        if (failure == null) {
            failure = checkPmdMappings(accounting);
        }
        if (failure == null) {
            failure = checkContpteBlocks(machine);
        }
        return failure;
    }

    private @Nullable Failure checkInvariants(Machine machine, Accounting accounting) {
        for (Invariant invariant : INVARIANTS) {
            Checks checks = new Checks();
            if (hasAnythingToCheck(invariant)) {
                invariant.judge(machine, accounting, checks);
            }
            addCounts(invariant.name(), checks);
            if (!checks.broken().isEmpty()) {
                return failure(invariant.name(), phrases.describeFailedPlace(checks), invariant.sentence());
            }
        }
        return null;
    }

    /** A machine has a dummy frame and slot if the guest has none. Checking those must not count in the statistics. */
    private boolean hasAnythingToCheck(Invariant invariant) {
        Part subject = StateChecks.PART_BY_INVARIANT.getOrDefault(invariant.name(), Part.PAGES);
        return switch (subject) {
            // A swap entry keeps the mark "exclusive", so there can be a mark to check, but no frame.
            case PAGES -> !guest.frames().isEmpty() || guest.mappings().stream().anyMatch(Mapping::exclusive);
            case SWAP_SLOTS -> !guest.slots().isEmpty();
            case SAVED_TAGS -> guest.slots().stream().anyMatch(GuestState.Slot::savedTags);
        };
    }

    private @Nullable Failure checkPmdMappings(Accounting accounting) {
        for (Mapping mapping : guest.mappings()) {
            if (!mapping.pmd()) {
                continue;
            }
            Checks checks = new Checks();
            PMD_MAPS_ONE_FOLIO.judge(abstractPmd(mapping), accounting, checks);
            addCounts(PMD_MAPS_ONE_FOLIO.name(), checks);
            if (!checks.broken().isEmpty()) {
                return failure(PMD_MAPS_ONE_FOLIO.name(), phrases.describe(mapping), PMD_MAPS_ONE_FOLIO.sentence());
            }
        }
        return null;
    }

    /** The specification checks a block when a step writes to it, so pretend that each PTE has just been written. */
    private @Nullable Failure checkContpteBlocks(Machine machine) {
        List<HardwareEvent> writes = guest.mappings().stream()
                .filter(InvariantChecker::isInContpteBlock)
                .map(this::pretendWriteTo)
                .toList();
        for (Monitor rule : CONTPTE_RULES) {
            Checks checks = new Checks();
            rule.judge(machine, writes, checks);
            addCounts(rule.name(), checks);
            if (!checks.broken().isEmpty()) {
                return failure(rule.name(), phrases.describeFailedPlace(checks), rule.sentence());
            }
        }
        return null;
    }

    private static boolean isInContpteBlock(Mapping mapping) {
        boolean isInBlockOrPmd = mapping.blockFolios() > 0;
        return isInBlockOrPmd && !mapping.pmd();
    }

    /** Only the event's number of folios is real. */
    private HardwareEvent pretendWriteTo(Mapping pte) {
        // The translation puts the n-th mapping at address n, so a failure can be traced back to this PTE.
        Va address = Va.of(guest.mappings().indexOf(pte));
        HardwareEvent.Translation dummyEntry = new HardwareEvent.Translation(
                Pfn.of(0), /* contiguous= */ true, /* writable= */ false, /* writes= */ false, /* tagged= */ false);
        // {0} if the block lies in one folio, and {0, 1} if it does not.
        Set<Pfn> dummyFolios = Set.copyOf(Pfn.first(pte.blockFolios()));
        return new HardwareEvent.BlockAfterStep(MmId.of(0), address, List.of(dummyEntry), dummyFolios);
    }

    private void addCounts(String name, Checks checks) {
        long timesApplied = checks.reached();
        if (timesApplied > 0) {
            checkCounts.merge(name, timesApplied, Long::sum);
        }
    }

    private Failure failure(String name, String found, String sentence) {
        return Failure.ofInvariant(name, call, found + ". " + sentence);
    }

    /**
     * Translates a kernel's counts into an {@link Accounting}, with frames and slots numbered as by
     * {@link StateAbstraction}. A reference count may rightly be higher than the machine expects, because LRU batches,
     * pipes and buffers hold references that the plugin cannot see. So each reference count is capped at the expected
     * value, and only a count that is too low can fail.
     */
    private static Accounting abstractCounts(GuestState guest, Machine machine) {
        List<Frame> frames = guest.frames();
        List<GuestState.Slot> slots = guest.slots();
        List<Pfn> pfns = machine.bounds().pfns();
        IdMap<Pfn, Integer> references = IdMap.of(
                pfns,
                id -> frames.isEmpty()
                        ? 0
                        : (int) Math.min(frames.get(id.index()).references(), machine.references(id)));
        IdMap<Pfn, Integer> mapCounts = IdMap.of(
                pfns, id -> frames.isEmpty() ? 0 : (int) frames.get(id.index()).mapcount());
        IdMap<SlotId, Integer> swapCounts = IdMap.of(
                machine.bounds().slotIds(),
                id -> slots.isEmpty() ? 0 : (int) slots.get(id.index()).count());
        return new Accounting(
                references,
                mapCounts,
                swapCounts,
                /* storageUsers= */ IdMap.empty(List.of()),
                /* leakedTags= */ freeSlotsWithTags(slots));
    }

    private static List<String> freeSlotsWithTags(List<GuestState.Slot> slots) {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < slots.size(); i++) {
            if (slots.get(i).savedTags() && slots.get(i).use() == Use.FREE) {
                names.add(SlotId.of(i).toString());
            }
        }
        return names;
    }

    /** Scales a PMD mapping down to its first and last page, to check that it maps a single folio. */
    private static Machine abstractPmd(Mapping mapping) {
        int folios = mapping.blockFolios(); // 1 or 2
        int folioOrder = PAGES_PER_PMD - folios; // one folio of order 1, or two folios of order 0
        Bounds bounds = new Bounds(
                /* mms= */ 1,
                /* vas= */ PAGES_PER_PMD,
                PAGES_PER_PMD,
                /* slots= */ PAGES_PER_PMD,
                /* granules= */ 1,
                /* tags= */ 1,
                /* data= */ 1,
                Profile.DEFAULT);
        Machine machine = Machine.boot(bounds.withOrder(1));
        for (int i = 0; i < PAGES_PER_PMD; i++) {
            if (i < folios) {
                machine = machine.withFolio(Pfn.of(i), Folio.of(folioOrder));
            }
            Pte pte = new Pte.Present(Pfn.of(i), Prot.RO, /* tagged= */ false, /* dirty= */ false);
            machine = machine.withPte(MM, Va.of(i), pte);
        }
        return machine.withMm(MM, machine.mm(MM).withLeaf(Va.of(0), new Leaf(/* order= */ 1)));
    }

    /** Describes a real kernel's mappings, frames and swap slots, for the message about a broken invariant. */
    private static final class GuestStatePhrases {
        private final GuestState guest;

        GuestStatePhrases(GuestState guest) {
            this.guest = guest;
        }

        /**
         * The number of a specification's id indexes the guest's lists: {@code Pfn} 3 is {@code guest.frames().get(3)}.
         */
        String describeFailedPlace(Checks checks) {
            // A place is a list of ids, and the last one names the object.
            List<Object> place = checks.broken().get(0).parts();
            Object id = place.isEmpty() ? null : place.getLast();
            return switch (id) {
                case Va va -> describe(guest.mappings().get(va.index()));
                case Pfn pfn -> describe(guest.frames().get(pfn.index()));
                case SlotId slot -> describe(guest.slots().get(slot.index()));
                case Offset offset -> {
                    // The file has the guest's frames, or one placeholder, and then the swap slots.
                    int firstSlotOffset = Math.max(1, guest.frames().size());
                    yield offset.index() < firstSlotOffset
                            ? describe(guest.frames().get(offset.index()))
                            : describe(guest.slots().get(offset.index() - firstSlotOffset));
                }
                // A free swap slot that still has saved tags. Its id is a string, the name of the slot.
                case null, default -> describeSlotNamed(id);
            };
        }

        private String describeSlotNamed(@Nullable Object id) {
            for (int i = 0; i < guest.slots().size(); i++) {
                if (SlotId.of(i).toString().equals(id)) {
                    return describe(guest.slots().get(i));
                }
            }
            return "the check names no mapping, frame or swap slot";
        }

        String describe(Mapping mapping) {
            String target = describeTarget(mapping);
            return "the entry 0x" + Long.toHexString(mapping.descriptor()) + " for address 0x"
                    + Long.toHexString(mapping.address()) + " refers to " + target;
        }

        /** Empty if the plugin has not read the slot or frame. */
        private String describeTarget(Mapping mapping) {
            for (GuestState.Slot slot : guest.slots()) {
                if (slot.entry() == mapping.slot()) {
                    return describe(slot);
                }
            }
            for (Frame frame : guest.frames()) {
                if (frame.pfn() == mapping.pfn()) {
                    return describe(frame);
                }
            }
            return "";
        }

        private String describe(Frame frame) {
            long mappings = guest.mappings().stream()
                    .filter(mapping -> mapping.pfn() == frame.pfn())
                    .count();
            String flags = Stream.of(Flag.values())
                    .filter(frame::is)
                    .map(flag -> Output.lowerCaseName(flag) + ", ")
                    .collect(Collectors.joining());
            return "frame 0x" + Long.toHexString(frame.pfn()) + " (" + flags
                    + (frame.slot() == GuestState.NO_SLOT ? "" : "in the swap cache, ")
                    + "map count " + frame.mapcount() + ", " + Phrases.count(frame.references(), "reference")
                    + ") with "
                    + Phrases.count(mappings, "PTE");
        }

        private String describe(GuestState.Slot slot) {
            long entries = guest.mappings().stream()
                    .filter(mapping -> mapping.slot() == slot.entry())
                    .count();
            return "swap slot " + GuestState.Slot.name(slot.entry()) + " (" + Output.lowerCaseName(slot.use())
                    + ", swap count " + slot.count() + (slot.savedTags() ? ", saved tags" : "") + ") in "
                    + Phrases.count(entries, "PTE");
        }
    }
}
