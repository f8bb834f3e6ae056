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
 * the same invariants run here as on the states of the model.
 *
 * <p>An invariant writes its result into a {@link Checks} object: how often it applied, and where it is broken. For
 * example, an invariant about mapped frames applies 12 times if 12 frames are mapped.
 */
final class InvariantChecker {
    private static final List<Invariant> INVARIANTS = Invariants.ALL.stream()
            .filter(invariant -> canCheckOnRealKernel(invariant.name()))
            .toList();

    /**
     * The invariant that a PMD maps one folio. It cannot be checked on the translation of the whole state, because that
     * makes every frame a folio of its own. So each PMD mapping is translated into a small machine of its own.
     */
    private static final Invariant PMD_MAPS_ONE_FOLIO = INVARIANTS.stream()
            .filter(invariant -> invariant.name().equals("PmdMapsOneFolio"))
            .findFirst()
            .orElseThrow();

    /** The rule that a contpte block, a run of PTEs with Arm's contiguous bit, maps one folio. */
    private static final List<Monitor> CONTPTE_RULES = Monitors.ALL.stream()
            .filter(rule -> canCheckOnRealKernel(rule.name()))
            .toList();

    private final GuestState guest;
    private final GuestStatePhrases phrases;

    /** The number of the call after which the state was read. */
    private final int call;

    /** For the statistics: how often each invariant has applied, by its name. This checker adds to the counts. */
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

    /**
     * Whether the guest has any of the things that an invariant is about: pages, swap slots or saved tags. A machine
     * always has a frame and a slot, which are dummies if the guest has none. Checking a dummy must not count in the
     * statistics.
     */
    private boolean hasAnythingToCheck(Invariant invariant) {
        Part subject = StateChecks.PART_BY_INVARIANT.getOrDefault(invariant.name(), Part.PAGES);
        return switch (subject) {
            // A page keeps its mark "exclusive" in its swap entry. So there can be a mark to check, but no frame.
            case PAGES -> !guest.frames().isEmpty() || guest.mappings().stream().anyMatch(Mapping::exclusive);
            case SWAP_SLOTS -> !guest.slots().isEmpty();
            case SAVED_TAGS -> guest.slots().stream().anyMatch(GuestState.Slot::savedTags);
        };
    }

    /** Checks that each PMD mapping maps a single folio. Returns the first failure, or null. */
    private @Nullable Failure checkPmdMappings(Accounting accounting) {
        for (Mapping mapping : guest.mappings()) {
            if (!mapping.pmd()) {
                continue;
            }
            Checks checks = new Checks();
            PMD_MAPS_ONE_FOLIO.judge(PmdAbstraction.machine(mapping), accounting, checks);
            addCounts(PMD_MAPS_ONE_FOLIO.name(), checks);
            if (!checks.broken().isEmpty()) {
                return failure(PMD_MAPS_ONE_FOLIO.name(), phrases.describe(mapping), PMD_MAPS_ONE_FOLIO.sentence());
            }
        }
        return null;
    }

    /**
     * Checks that each contpte block lies in one folio. Returns the first failure, or null.
     *
     * <p>The specification checks a block whenever a step writes to it: a {@link Monitor} gets an event that describes
     * the block. Here we have only a state, and no steps. So we pretend that each PTE of a block has just been written.
     */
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

    /** Returns the event that describes a PTE's block. Only the number of folios in it is real. */
    private HardwareEvent pretendWriteTo(Mapping pte) {
        // The translation puts the n-th mapping at address n. So a failure can be traced back to this PTE.
        Va address = Va.of(guest.mappings().indexOf(pte));
        HardwareEvent.Translation dummyEntry = new HardwareEvent.Translation(
                Pfn.of(0), /* contiguous= */ true, /* writable= */ false, /* writes= */ false, /* tagged= */ false);
        // {0} if the block lies in one folio, and {0, 1} if it does not.
        Set<Pfn> dummyFolios = Set.copyOf(Pfn.first(pte.blockFolios()));
        return new HardwareEvent.BlockAfterStep(MmId.of(0), address, List.of(dummyEntry), dummyFolios);
    }

    /** Adds how often an invariant has applied to the statistics. */
    private void addCounts(String name, Checks checks) {
        long timesApplied = checks.reached();
        if (timesApplied > 0) {
            checkCounts.merge(name, timesApplied, Long::sum);
        }
    }

    /** The failure for a broken invariant, whose message says what was found and then states the rule. */
    private Failure failure(String name, String found, String sentence) {
        return Failure.ofInvariant(name, call, found + ". " + sentence);
    }
}
