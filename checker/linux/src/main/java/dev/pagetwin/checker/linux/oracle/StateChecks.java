package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.vm.GuestState;
import dev.pagetwin.checker.linux.vm.GuestState.Flag;
import dev.pagetwin.checker.linux.vm.GuestState.Frame;
import dev.pagetwin.checker.linux.vm.GuestState.Mapping;
import dev.pagetwin.checker.linux.vm.Layout.Part;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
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
 * The specification's invariants, applied to the states of a trace.
 *
 * @param reached by name, how often the precondition held
 * @param failure the first, or null
 */
public record StateChecks(
        Map<String, Long> reached, @Nullable Failure failure) {
    static final StateChecks NONE = new StateChecks(Map.of(), null);

    /** What is checked, and what must be read for it. */
    public static final Map<String, Part> CHECKED = Stream.of(
                    needing(
                            Part.PAGES,
                            "ExposedTagsAreValid FreePageHasNoState MappedPageIsAllocated WritablePageHasOneOwner"
                                    + " WritableMeansExclusive ExclusivePageHasOneOwner PinnedPageIsExclusive"
                                    + " MapcountMatchesMappings RefcountMatchesReferences ContpteBlockIsOneFolio PmdMapsOneFolio"),
                    needing(
                            Part.SWAP_SLOTS,
                            "SwapEntrySlotIsInUse CachedSlotIsInUse SlotInUseIsReferenced SwapCountMatchesEntries"
                                    + " ShmemSlotHasOneUser SlotHasOnePage"),
                    needing(Part.SAVED_TAGS, "NoLeakedTagStorage"))
            .flatMap(some -> some)
            .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));

    private static final List<Invariant> INVARIANTS = Invariants.ALL.stream()
            .filter(one -> CHECKED.containsKey(one.name()))
            .toList();
    private static final Invariant ONE_FOLIO = INVARIANTS.stream()
            .filter(one -> one.name().equals("PmdMapsOneFolio"))
            .findFirst()
            .orElseThrow();
    private static final List<Monitor> MONITORS =
            Monitors.ALL.stream().filter(one -> CHECKED.containsKey(one.name())).toList();

    private static Stream<Map.Entry<String, Part>> needing(Part part, String names) {
        return Stream.of(names.split(" ")).map(name -> Map.entry(name, part));
    }

    /** The states are by call. */
    static StateChecks of(SortedMap<Integer, GuestState> states) {
        Map<String, Long> reached = new HashMap<>();
        for (Map.Entry<Integer, GuestState> state : states.entrySet()) {
            Failure failure = check(state.getValue(), state.getKey(), reached);
            if (failure != null) {
                return new StateChecks(reached, failure);
            }
        }
        return new StateChecks(reached, null);
    }

    private static @Nullable Failure check(GuestState guest, int call, Map<String, Long> reached) {
        if (guest.frames().isEmpty() && guest.slots().isEmpty()) {
            return null;
        }
        Machine machine = StateAbstraction.machine(guest);
        Accounting accounting = StateAbstraction.accounting(guest, machine);
        for (Invariant invariant : INVARIANTS) {
            Checks checks = new Checks();
            if (hasSubject(guest, CHECKED.getOrDefault(invariant.name(), Part.PAGES))) {
                invariant.judge(machine, accounting, checks);
            }
            if (count(invariant.name(), checks, reached)) {
                return failure(call, invariant.name(), place(guest, checks), invariant.sentence());
            }
        }
        for (Mapping mapping : guest.mappings()) {
            Checks checks = new Checks();
            if (mapping.pmd()) {
                ONE_FOLIO.judge(StateAbstraction.pmdMapping(mapping), accounting, checks);
            }
            if (count(ONE_FOLIO.name(), checks, reached)) {
                return failure(call, ONE_FOLIO.name(), text(guest, mapping), ONE_FOLIO.sentence());
            }
        }
        for (Monitor monitor : MONITORS) {
            Checks checks = new Checks();
            monitor.judge(machine, blocks(guest), checks);
            if (count(monitor.name(), checks, reached)) {
                return failure(call, monitor.name(), place(guest, checks), monitor.sentence());
            }
        }
        return null;
    }

    /** A machine has at least one frame and one slot, which must not count as checked. */
    private static boolean hasSubject(GuestState guest, Part part) {
        return switch (part) {
            case PAGES -> !guest.frames().isEmpty() || guest.mappings().stream().anyMatch(Mapping::exclusive);
            case SWAP_SLOTS -> !guest.slots().isEmpty();
            case SAVED_TAGS -> guest.slots().stream().anyMatch(GuestState.Slot::savedTags);
        };
    }

    /** With the counts of checks that were made elsewhere. */
    StateChecks plus(Map<String, Long> more) {
        Map<String, Long> all = new HashMap<>(reached);
        all.putAll(more);
        return new StateChecks(all, failure);
    }

    /** Returns whether a check has failed. */
    private static boolean count(String name, Checks checks, Map<String, Long> reached) {
        if (checks.reached() > 0) {
            reached.merge(name, checks.reached(), Long::sum);
        }
        return !checks.broken().isEmpty();
    }

    private static List<HardwareEvent> blocks(GuestState guest) {
        HardwareEvent.Translation contiguous = new HardwareEvent.Translation(Pfn.of(0), true, false, false, false);
        return guest.mappings().stream()
                .filter(mapping -> mapping.blockFolios() > 0 && !mapping.pmd())
                .<HardwareEvent>map(mapping -> new HardwareEvent.BlockAfterStep(
                        MmId.of(0),
                        Va.of(guest.mappings().indexOf(mapping)),
                        List.of(contiguous),
                        Set.copyOf(Pfn.first(mapping.blockFolios()))))
                .toList();
    }

    private static Failure failure(int call, String name, String found, String sentence) {
        return new Failure(Failure.Kind.INVARIANT, name, call, found + ". " + sentence, "", null, 0);
    }

    /** Its last id is a mapping, a slot, a frame, or an offset in the file, where the slots follow the frames. */
    private static String place(GuestState guest, Checks checks) {
        String id = checks.broken().get(0).replaceFirst(".* ", "");
        int index = Integer.parseInt(id.substring(1));
        int frames = Math.max(1, guest.frames().size());
        return switch (id.charAt(0)) {
            case 'v' -> text(guest, guest.mappings().get(index));
            case 's' -> text(guest, guest.slots().get(index));
            default ->
                index < frames
                        ? text(guest, guest.frames().get(index))
                        : text(guest, guest.slots().get(index - frames));
        };
    }

    private static String text(GuestState guest, Mapping mapping) {
        String target = Stream.concat(
                        guest.slots().stream()
                                .filter(slot -> slot.entry() == mapping.slot())
                                .map(slot -> text(guest, slot)),
                        guest.frames().stream()
                                .filter(frame -> frame.pfn() == mapping.pfn())
                                .map(frame -> text(guest, frame)))
                .findFirst()
                .orElse("");
        return "the entry 0x" + Long.toHexString(mapping.descriptor()) + " for address 0x"
                + Long.toHexString(mapping.address()) + " refers to " + target;
    }

    private static String text(GuestState guest, Frame frame) {
        long mappings = guest.mappings().stream()
                .filter(one -> one.pfn() == frame.pfn())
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

    private static String text(GuestState guest, GuestState.Slot slot) {
        long entries = guest.mappings().stream()
                .filter(one -> one.slot() == slot.entry())
                .count();
        return "swap slot " + GuestState.Slot.name(slot.entry()) + " (" + Output.lower(slot.use()) + ", swap count "
                + slot.count() + (slot.savedTags() ? ", saved tags" : "") + ") in " + Phrases.count(entries, "PTE");
    }
}
