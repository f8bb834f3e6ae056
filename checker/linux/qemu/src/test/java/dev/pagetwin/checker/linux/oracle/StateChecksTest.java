package dev.pagetwin.checker.linux.oracle;

import static dev.pagetwin.checker.linux.guest.vm.GuestState.Flag.ANONYMOUS;
import static dev.pagetwin.checker.linux.guest.vm.GuestState.Flag.EXCLUSIVE;
import static dev.pagetwin.checker.linux.guest.vm.GuestState.Flag.FREE;
import static dev.pagetwin.checker.linux.guest.vm.GuestState.Flag.PINNED;
import static dev.pagetwin.checker.linux.guest.vm.GuestState.Flag.TAGGED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Flag;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Frame;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Mapping;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Slot;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Use;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.Monitors;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StateChecksTest {
    private static final long PFN = 0x43210;
    private static final long ENTRY = 1L << 48 | 12;
    private static final Mapping READ_ONLY = pte(0xc3, 0);
    private static final Mapping WRITABLE = pte(0x43, 0);
    private static final Mapping SWAPPED = new Mapping(0, 0x1000, 0xc040, 0, ENTRY, /* exclusive= */ false, 0);

    private static final Map<String, List<Object>> WRONG = Map.ofEntries(
            wrong("ExposedTagsAreValid", frame(1, 1, ANONYMOUS), pte(0xc7, 0)),
            wrong("FreePageHasNoState", frame(0, 0, FREE, TAGGED)),
            wrong("MappedPageIsAllocated", frame(0, 0, FREE), READ_ONLY),
            wrong("WritablePageHasOneOwner", frame(2, 2, ANONYMOUS), WRITABLE, READ_ONLY),
            wrong("WritableMeansExclusive", frame(1, 1, ANONYMOUS), WRITABLE),
            wrong("ExclusivePageHasOneOwner", frame(2, 2, ANONYMOUS, EXCLUSIVE), READ_ONLY, READ_ONLY),
            wrong("PinnedPageIsExclusive", frame(1, 1025, ANONYMOUS, PINNED), READ_ONLY),
            wrong("MapcountMatchesMappings", frame(1, 3), READ_ONLY, READ_ONLY),
            wrong("RefcountMatchesReferences", frame(1, 1), READ_ONLY),
            wrong("ContpteBlockIsOneFolio", frame(1, 2), pte(0xc3, 2)),
            wrong("PmdMapsOneFolio", frame(1, 2), pte(0xc1, 2)),
            wrong("ShmemSlotHasOneUser", new Slot(ENTRY, Use.SHMEM, 1, /* savedTags= */ false), SWAPPED),
            wrong(
                    "SlotHasOnePage",
                    new Frame(PFN, 1 << ANONYMOUS.ordinal(), 0, 1, ENTRY),
                    new Frame(PFN + 1, 1 << ANONYMOUS.ordinal(), 0, 1, ENTRY),
                    new Slot(ENTRY, Use.CACHED, 0, /* savedTags= */ false)),
            wrong("SwapEntrySlotIsInUse", new Slot(ENTRY, Use.CACHED, 0, /* savedTags= */ false), SWAPPED),
            wrong(
                    "CachedSlotIsInUse",
                    new Frame(PFN, 1 << ANONYMOUS.ordinal(), 0, 1, ENTRY),
                    new Slot(ENTRY, Use.FREE, 0, /* savedTags= */ false)),
            wrong("SlotInUseIsReferenced", new Slot(ENTRY, Use.COUNTED, 1, /* savedTags= */ false)),
            wrong("SwapCountMatchesEntries", new Slot(ENTRY, Use.COUNTED, 2, /* savedTags= */ false), SWAPPED),
            wrong("NoLeakedTagStorage", new Slot(ENTRY, Use.FREE, 0, /* savedTags= */ true)));

    private static Map.Entry<String, List<Object>> wrong(String invariant, Object... parts) {
        return Map.entry(invariant, List.of(parts));
    }

    private static Mapping pte(long descriptor, int blockFolios) {
        return new Mapping(0, 0x1000, descriptor, PFN, GuestState.NO_SLOT, /* exclusive= */ false, blockFolios);
    }

    private static Frame frame(long mapcount, long references, Flag... flags) {
        return new Frame(
                PFN,
                Stream.of(flags).mapToLong(flag -> 1L << flag.ordinal()).sum(),
                mapcount,
                references,
                GuestState.NO_SLOT);
    }

    private static <T> List<T> partsOfType(Class<T> type, List<Object> parts) {
        return parts.stream().filter(type::isInstance).map(type::cast).toList();
    }

    private static StateChecks check(List<Object> parts) {
        GuestState state = new GuestState(
                partsOfType(Frame.class, parts), partsOfType(Slot.class, parts), partsOfType(Mapping.class, parts));
        return StateChecks.of(new TreeMap<>(Map.of(3, state)));
    }

    @Test
    void eachInvariantCanFail() {
        assertThat(WRONG.keySet()).hasSameElementsAs(StateChecks.PART_BY_INVARIANT.keySet());
        WRONG.forEach((name, parts) -> {
            Failure failure = check(parts).failure();
            assertThat(failure).as(name).isNotNull();
            assertThat(failure.text()).startsWith(name + " at call 3: ");
            assertThat(Failure.parseTitle(failure.source(), failure.title()).sameAs(failure))
                    .isTrue();
        });
    }

    @Test
    void aFrameThatHasLostItsOwnerMayNotBeMapped() {
        assertThat(check(List.of(frame(0, 0, Flag.OWNERLESS), READ_ONLY))
                        .failure()
                        .title())
                .isEqualTo("MappedPageIsAllocated");
    }

    @Test
    void aLeakNamesItsSlot() {
        assertThat(check(WRONG.get("NoLeakedTagStorage")).failure().message())
                .startsWith("swap slot 1:12 (free, swap count 0, saved tags) in 0 PTEs");
    }

    @Test
    void legalQuiescentStatesPass() {
        List<List<Object>> right = List.of(
                List.of(frame(1, 3, ANONYMOUS, EXCLUSIVE, TAGGED), pte(0x47, 1)),
                List.of(frame(2, 3), WRITABLE, WRITABLE),
                List.of(frame(1, 2), pte(0xc1, 1)),
                List.of(frame(0, 0, Flag.OWNERLESS)),
                List.of(frame(1, 1, ANONYMOUS), pte(0x8c6 /* PROT_NONE and tagged */, 0)),
                List.of(new Slot(ENTRY, Use.CACHED, 0, /* savedTags= */ true)),
                List.of(new Slot(ENTRY, Use.SHMEM, 1, /* savedTags= */ true)),
                List.of(new Slot(ENTRY, Use.COUNTED, 2, /* savedTags= */ true), SWAPPED, SWAPPED));
        assertThat(right).allSatisfy(parts -> assertThat(check(parts).failure()).isNull());
    }

    @Test
    void countsOnlyInvariantsWhoseStateWasRead() {
        assertThat(check(List.of(new Slot(ENTRY, Use.SHMEM, 1, /* savedTags= */ false)))
                        .checkCounts())
                .containsOnlyKeys(
                        "SwapEntrySlotIsInUse",
                        "SlotInUseIsReferenced",
                        "SwapCountMatchesEntries",
                        "ShmemSlotHasOneUser");
    }

    @Test
    void pageTablesChecksThePropertiesThatSaySo() {
        Map<String, KernelCheck> declared = new HashMap<>();
        Invariants.ALL.forEach(invariant -> declared.put(invariant.name(), invariant.onKernels()));
        Monitors.DECLARED.forEach(monitor -> declared.put(monitor.name(), monitor.onKernels()));
        RuleRow.ALL.forEach(rule -> declared.put(rule.name(), rule.onKernels()));
        declared.values().removeIf(check -> !check.equals(KernelCheck.PAGE_TABLES));
        assertThat(PageTables.CHECKED_RULES).hasSameElementsAs(declared.keySet());
    }
}
