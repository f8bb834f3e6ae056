package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Mapping;
import dev.pagetwin.checker.linux.guest.vm.Layout.Part;
import dev.pagetwin.checker.linux.oracle.abstraction.CountAbstraction;
import dev.pagetwin.checker.linux.oracle.abstraction.PmdAbstraction;
import dev.pagetwin.checker.linux.oracle.abstraction.StateAbstraction;
import dev.pagetwin.checker.linux.oracle.wording.GuestStatePhrases;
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
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks the specification's invariants on one state of a real kernel: its frames, swap slots and mappings after a
 * call.
 *
 * <p>{@link StateAbstraction} translates the kernel's state into a {@link Machine}, a state of the specification. So
 * the same invariants run here as on the states of the model. An invariant is checked at many <i>places</i>, such as
 * frames or addresses. It records in a {@link Checks} object how many places it applied to, and where it is broken.
 */
final class InvariantChecker {
    /** The invariants that can be checked on a real kernel's state. */
    private static final List<Invariant> INVARIANTS = Invariants.ALL.stream()
            .filter(property -> StateChecks.PART_BY_INVARIANT.containsKey(property.name()))
            .toList();

    /**
     * The invariant that a PMD maps one folio. It cannot be checked on the translation of the whole state, because that
     * makes every frame a folio of its own. So each PMD mapping is translated into a small machine of its own.
     */
    private static final Invariant PMD_MAPS_ONE_FOLIO = INVARIANTS.stream()
            .filter(property -> property.name().equals("PmdMapsOneFolio"))
            .findFirst()
            .orElseThrow();

    /** The rules for contpte blocks that can be checked on a real kernel's state. See {@link #checkContpteBlocks}. */
    private static final List<Monitor> MONITORS = Monitors.ALL.stream()
            .filter(property -> StateChecks.PART_BY_INVARIANT.containsKey(property.name()))
            .toList();

    private final GuestState guest;
    private final GuestStatePhrases phrases;

    /** The number of the call after which the state was read. */
    private final int call;

    /** For the name of each invariant, how many places it has applied to. This checker adds to the counts. */
    private final Map<String, Long> checkCounts;

    InvariantChecker(GuestState guest, int call, Map<String, Long> checkCounts) {
        this.guest = guest;
        this.phrases = new GuestStatePhrases(guest);
        this.call = call;
        this.checkCounts = checkCounts;
    }

    /** Returns the first broken invariant, or null. */
    @Nullable
    Failure check() {
        if (guest.frames().isEmpty() && guest.slots().isEmpty()) {
            return null;
        }
        Machine machine = StateAbstraction.machine(guest);
        // The counts that the kernel keeps, such as map counts, which the invariants compare with the mappings.
        Accounting accounting = CountAbstraction.accounting(guest, machine);
        Failure failure = checkInvariants(machine, accounting);
        if (failure == null) {
            failure = checkPmdMappings(accounting);
        }
        if (failure == null) {
            failure = checkContpteBlocks(machine);
        }
        return failure;
    }

    /** Runs each invariant on the translation of the whole state. Returns the first failure, or null. */
    private @Nullable Failure checkInvariants(Machine machine, Accounting accounting) {
        for (Invariant invariant : INVARIANTS) {
            Checks checks = new Checks();
            Part neededPart = StateChecks.PART_BY_INVARIANT.getOrDefault(invariant.name(), Part.PAGES);
            if (hasAnythingToCheck(neededPart)) {
                invariant.judge(machine, accounting, checks);
            }
            addCounts(invariant.name(), checks);
            if (!checks.broken().isEmpty()) {
                return failure(invariant.name(), phrases.describeFailedPlace(checks), invariant.sentence());
            }
        }
        return null;
    }

    /**
     * Whether the guest has any object of the kind that an invariant is about. A machine always has at least one frame
     * and one slot, which are placeholders if the guest has none. Checking a placeholder must not count as a check.
     */
    private boolean hasAnythingToCheck(Part part) {
        return switch (part) {
            // A swap entry that is marked exclusive counts too, although it has no frame.
            case PAGES -> !guest.frames().isEmpty() || guest.mappings().stream().anyMatch(Mapping::exclusive);
            case SWAP_SLOTS -> !guest.slots().isEmpty();
            case SAVED_TAGS -> guest.slots().stream().anyMatch(GuestState.Slot::savedTags);
        };
    }

    /** Checks that each PMD mapping maps a single folio. Returns the first failure, or null. */
    private @Nullable Failure checkPmdMappings(Accounting accounting) {
        for (Mapping mapping : guest.mappings()) {
            Checks checks = new Checks();
            if (mapping.pmd()) {
                PMD_MAPS_ONE_FOLIO.judge(PmdAbstraction.machine(mapping), accounting, checks);
            }
            addCounts(PMD_MAPS_ONE_FOLIO.name(), checks);
            if (!checks.broken().isEmpty()) {
                return failure(PMD_MAPS_ONE_FOLIO.name(), phrases.describe(mapping), PMD_MAPS_ONE_FOLIO.sentence());
            }
        }
        return null;
    }

    /**
     * Checks the contpte blocks, the runs of PTEs with Arm's contiguous bit. Returns the first failure, or null.
     *
     * <p>The rules for such blocks are {@link Monitor}s. Unlike an invariant, a monitor judges hardware events and not
     * a state. So an event is made up for each PTE in a block.
     */
    private @Nullable Failure checkContpteBlocks(Machine machine) {
        for (Monitor monitor : MONITORS) {
            Checks checks = new Checks();
            monitor.judge(machine, contpteBlockEvents(), checks);
            addCounts(monitor.name(), checks);
            if (!checks.broken().isEmpty()) {
                return failure(monitor.name(), phrases.describeFailedPlace(checks), monitor.sentence());
            }
        }
        return null;
    }

    /**
     * Returns a made-up event for each PTE in a contpte block. The only real information in the event is whether the
     * block lies in one folio or in two. The folios get the dummy PFNs 0 and 1.
     *
     * <p>As its address, the event gets the index of the PTE in {@code guest.mappings()}. So a failure can be traced
     * back to that PTE.
     */
    private List<HardwareEvent> contpteBlockEvents() {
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

    /** Adds the number of places that one invariant has applied to, for the statistics. */
    private void addCounts(String name, Checks checks) {
        if (checks.reached() > 0) {
            checkCounts.merge(name, checks.reached(), Long::sum);
        }
    }

    /** The failure for a broken invariant, whose message says what was found and then states the rule. */
    private Failure failure(String name, String found, String sentence) {
        return Failure.ofInvariant(name, call, found + ". " + sentence);
    }
}
