package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Flag;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Frame;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Mapping;
import dev.pagetwin.checker.linux.guest.vm.Layout.Part;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of checking the specification's invariants on a real kernel, and the code that checks them.
 *
 * <p>After each call, our QEMU plugin reads the kernel's frames, swap slots and mappings into a {@link GuestState}.
 * {@link StateAbstraction} translates that into a state of the specification, called a <i>machine</i>. The same
 * invariants and monitors run on that machine as on the states of the model. Each invariant and monitor declares what
 * it needs to know, and runs only if a real kernel's state provides that. A failure is then described in the guest's
 * terms again.
 *
 * <p>An <i>invariant</i> is a rule about one state, and a <i>monitor</i> is a rule about hardware events. Here the
 * monitors get made-up events that describe the contpte blocks of the state. A <i>contpte block</i> is a run of PTEs
 * with Arm's contiguous bit.
 *
 * <p>An invariant or monitor writes its findings into a {@link Checks}: the number of places, such as frames or
 * addresses, at which its precondition held (the check was <i>reached</i>), and the places at which it is broken.
 *
 * @param reached for the name of each invariant, at how many places its precondition held
 * @param failure the first broken invariant, or null
 */
public record StateChecks(
        Map<String, Long> reached, @Nullable Failure failure) {
    /** The result if no state was read. */
    static final StateChecks NONE = new StateChecks(Map.of(), /* failure= */ null);

    /** The names of the invariants and monitors that are checked, each with the part of the state that it needs. */
    public static final Map<String, Part> CHECKED = partsByInvariant();

    /** The invariants that are named in {@link #CHECKED}. */
    private static final List<Invariant> INVARIANTS = Invariants.ALL.stream()
            .filter(property -> CHECKED.containsKey(property.name()))
            .toList();

    /**
     * The invariant that a PMD maps one folio. The machine of the whole state makes every frame a folio of its own, so
     * each PMD mapping is checked on a separate small machine.
     */
    private static final Invariant PMD_MAPS_ONE_FOLIO = INVARIANTS.stream()
            .filter(property -> property.name().equals("PmdMapsOneFolio"))
            .findFirst()
            .orElseThrow();

    /** The monitors that are named in {@link #CHECKED}. */
    private static final List<Monitor> MONITORS = Monitors.ALL.stream()
            .filter(property -> CHECKED.containsKey(property.name()))
            .toList();

    /** Builds {@link #CHECKED} from what each invariant and monitor declares that it needs of a kernel. */
    private static Map<String, Part> partsByInvariant() {
        Map<String, KernelCheck> declared = new HashMap<>();
        Invariants.ALL.forEach(invariant -> declared.put(invariant.name(), invariant.onKernels()));
        Monitors.ALL.forEach(monitor -> declared.put(monitor.name(), monitor.onKernels()));
        Map<String, Part> parts = new HashMap<>();
        declared.forEach((name, check) -> {
            Part part = partFor(check);
            if (part != null) {
                parts.put(name, part);
            }
        });
        return Map.copyOf(parts);
    }

    /**
     * The part of the guest's state that a check needs; null if the check is not made on a {@link GuestState}, but by
     * other means or not at all.
     */
    private static @Nullable Part partFor(KernelCheck check) {
        return switch (check.basis()) {
            case PAGES -> Part.PAGES;
            case SWAP_SLOTS -> Part.SWAP_SLOTS;
            case SAVED_TAGS -> Part.SAVED_TAGS;
            case BUILT_KERNEL, ANY_KERNEL, NONE -> null;
        };
    }

    /** Checks the state after each call, up to the first failure. */
    static StateChecks of(SortedMap<Integer, GuestState> states) {
        Map<String, Long> reached = new HashMap<>();
        for (Map.Entry<Integer, GuestState> state : states.entrySet()) {
            Failure failure = check(state.getValue(), state.getKey(), reached);
            if (failure != null) {
                return new StateChecks(reached, failure);
            }
        }
        return new StateChecks(reached, /* failure= */ null);
    }

    /**
     * Checks the state after one call, and counts the checks in {@code reached}. Returns the first failure, or null.
     */
    private static @Nullable Failure check(GuestState guest, int call, Map<String, Long> reached) {
        if (guest.frames().isEmpty() && guest.slots().isEmpty()) {
            return null;
        }
        Machine machine = StateAbstraction.machine(guest);
        // The counts that the kernel keeps, such as map counts, which the invariants compare with the mappings.
        Accounting accounting = StateAbstraction.accounting(guest, machine);
        Failure failure = checkInvariants(guest, machine, accounting, call, reached);
        if (failure == null) {
            failure = checkPmdMappings(guest, accounting, call, reached);
        }
        if (failure == null) {
            failure = checkContpteBlocks(guest, machine, call, reached);
        }
        return failure;
    }

    /** Runs each invariant on the machine of the whole state. Returns the first failure, or null. */
    private static @Nullable Failure checkInvariants(
            GuestState guest, Machine machine, Accounting accounting, int call, Map<String, Long> reached) {
        for (Invariant invariant : INVARIANTS) {
            Checks checks = new Checks();
            Part neededPart = CHECKED.getOrDefault(invariant.name(), Part.PAGES);
            if (hasAnythingToCheck(guest, neededPart)) {
                invariant.judge(machine, accounting, checks);
            }
            addCounts(invariant.name(), checks, reached);
            if (!checks.broken().isEmpty()) {
                return failure(call, invariant.name(), describeFailedPlace(guest, checks), invariant.sentence());
            }
        }
        return null;
    }

    /** Checks that each PMD mapping maps a single folio. Returns the first failure, or null. */
    private static @Nullable Failure checkPmdMappings(
            GuestState guest, Accounting accounting, int call, Map<String, Long> reached) {
        for (Mapping mapping : guest.mappings()) {
            Checks checks = new Checks();
            if (mapping.pmd()) {
                PMD_MAPS_ONE_FOLIO.judge(StateAbstraction.pmdMapping(mapping), accounting, checks);
            }
            addCounts(PMD_MAPS_ONE_FOLIO.name(), checks, reached);
            if (!checks.broken().isEmpty()) {
                return failure(
                        call, PMD_MAPS_ONE_FOLIO.name(), describe(guest, mapping), PMD_MAPS_ONE_FOLIO.sentence());
            }
        }
        return null;
    }

    /** Runs the monitors on the contpte blocks. Returns the first failure, or null. */
    private static @Nullable Failure checkContpteBlocks(
            GuestState guest, Machine machine, int call, Map<String, Long> reached) {
        for (Monitor monitor : MONITORS) {
            Checks checks = new Checks();
            monitor.judge(machine, contpteBlockEvents(guest), checks);
            addCounts(monitor.name(), checks, reached);
            if (!checks.broken().isEmpty()) {
                return failure(call, monitor.name(), describeFailedPlace(guest, checks), monitor.sentence());
            }
        }
        return null;
    }

    /**
     * Whether the guest has any object of the kind that an invariant is about. A machine always has at least one frame
     * and one slot, which are placeholders if the guest has none. Checking a placeholder must not count as a check.
     */
    private static boolean hasAnythingToCheck(GuestState guest, Part part) {
        return switch (part) {
            // A swap entry that is marked exclusive counts too, although it has no frame.
            case PAGES -> !guest.frames().isEmpty() || guest.mappings().stream().anyMatch(Mapping::exclusive);
            case SWAP_SLOTS -> !guest.slots().isEmpty();
            case SAVED_TAGS -> guest.slots().stream().anyMatch(GuestState.Slot::savedTags);
        };
    }

    /** Returns these results with the counts of checks that were made elsewhere. */
    StateChecks plus(Map<String, Long> more) {
        Map<String, Long> counts = new HashMap<>(reached);
        counts.putAll(more);
        return new StateChecks(counts, failure);
    }

    /** Adds the number of checks that one invariant has made to {@code reached}. */
    private static void addCounts(String name, Checks checks, Map<String, Long> reached) {
        if (checks.reached() > 0) {
            reached.merge(name, checks.reached(), Long::sum);
        }
    }

    /**
     * Returns an event for each PTE in a contpte block, for the monitors to judge. Only the number of folios in the
     * block is real: a block in n folios is given the made-up PFNs 0 to n - 1. The event's address is the index of the
     * mapping, so that a failure can be traced back to the mapping.
     */
    private static List<HardwareEvent> contpteBlockEvents(GuestState guest) {
        HardwareEvent.Translation contiguous = new HardwareEvent.Translation(
                Pfn.of(0), /* contiguous= */ true, /* writable= */ false, /* writes= */ false, /* tagged= */ false);
        return guest.mappings().stream()
                // blockFolios() is 0 unless the mapping is part of a contpte block or of a PMD mapping.
                .filter(mapping -> mapping.blockFolios() > 0 && !mapping.pmd())
                .<HardwareEvent>map(mapping -> new HardwareEvent.BlockAfterStep(
                        MmId.of(0),
                        Va.of(guest.mappings().indexOf(mapping)),
                        List.of(contiguous),
                        Set.copyOf(Pfn.first(mapping.blockFolios()))))
                .toList();
    }

    /** The failure for a broken invariant, whose message says what was found and then states the rule. */
    private static Failure failure(int call, String name, String found, String sentence) {
        return Failure.ofInvariant(name, call, found + ". " + sentence);
    }

    /**
     * Describes the mapping, slot or frame at which the first check has failed.
     *
     * <p>The specification names a place by a list of ids, such as a process and an address. The type of the last id
     * gives the kind of object, and the number of that id is the index in the guest's list; see
     * {@link StateAbstraction}.
     */
    private static String describeFailedPlace(GuestState guest, Checks checks) {
        // checks.broken() lists the places at which the invariant does not hold.
        List<Object> place = checks.broken().get(0).parts();
        Object id = place.isEmpty() ? null : place.get(place.size() - 1);
        if (id instanceof Va va) {
            return describe(guest, guest.mappings().get(va.index()));
        }
        if (id instanceof Pfn pfn) {
            return describe(guest, guest.frames().get(pfn.index()));
        }
        if (id instanceof SlotId slot) {
            return describe(guest, guest.slots().get(slot.index()));
        }
        if (id instanceof Offset offset) {
            // An offset is a place in the machine's only file. That file has frame n at offset n, and then the swap
            // slots. The machine has a placeholder frame if the guest has no frame.
            int frames = Math.max(1, guest.frames().size());
            return offset.index() < frames
                    ? describe(guest, guest.frames().get(offset.index()))
                    : describe(guest, guest.slots().get(offset.index() - frames));
        }
        // One case remains: a free swap slot that still has the saved MTE tags of its page. There the id is a string,
        // the name of the slot.
        for (int i = 0; i < guest.slots().size(); i++) {
            if (SlotId.of(i).toString().equals(id)) {
                return describe(guest, guest.slots().get(i));
            }
        }
        return "the check names no mapping, frame or swap slot";
    }

    /** Describes a page table entry, and the frame or swap slot that it refers to. */
    private static String describe(GuestState guest, Mapping mapping) {
        String target = describeTarget(guest, mapping);
        return "the entry 0x" + Long.toHexString(mapping.descriptor()) + " for address 0x"
                + Long.toHexString(mapping.address()) + " refers to " + target;
    }

    /** Describes the swap slot or the frame that a mapping refers to; empty if the plugin has not read it. */
    private static String describeTarget(GuestState guest, Mapping mapping) {
        for (GuestState.Slot slot : guest.slots()) {
            if (slot.entry() == mapping.slot()) {
                return describe(guest, slot);
            }
        }
        for (Frame frame : guest.frames()) {
            if (frame.pfn() == mapping.pfn()) {
                return describe(guest, frame);
            }
        }
        return "";
    }

    /** Describes a frame with its flags, its counts and the number of PTEs that map it. */
    private static String describe(GuestState guest, Frame frame) {
        long mappings = guest.mappings().stream()
                .filter(mapping -> mapping.pfn() == frame.pfn())
                .count();
        return "frame 0x" + Long.toHexString(frame.pfn()) + " ("
                + Stream.of(Flag.values())
                        .filter(frame::is)
                        .map(flag -> Output.lower(flag) + ", ")
                        .collect(Collectors.joining())
                + (frame.slot() == GuestState.NO_SLOT ? "" : "in the swap cache, ")
                + "map count " + frame.mapcount() + ", " + Phrases.count(frame.references(), "reference") + ") with "
                + Phrases.count(mappings, "PTE");
    }

    /** Describes a swap slot with its state, its count and the number of PTEs that refer to it. */
    private static String describe(GuestState guest, GuestState.Slot slot) {
        long entries = guest.mappings().stream()
                .filter(mapping -> mapping.slot() == slot.entry())
                .count();
        return "swap slot " + GuestState.Slot.name(slot.entry()) + " (" + Output.lower(slot.use()) + ", swap count "
                + slot.count() + (slot.savedTags() ? ", saved tags" : "") + ") in " + Phrases.count(entries, "PTE");
    }
}
