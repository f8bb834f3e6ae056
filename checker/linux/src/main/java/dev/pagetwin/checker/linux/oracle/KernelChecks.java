package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.spec.monitor.MmuRule;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** How each invariant and monitor of the specification is checked on a real kernel, or why it is not. */
public final class KernelChecks {
    /**
     * @param targets the options that check it; empty if none does
     * @param how or why not
     */
    public record Check(List<String> targets, String how) {}

    private static final List<String> ANY = List.of("--kernel", "--linux");
    private static final Map<String, Check> CHECKS = new HashMap<>();

    static {
        Stream.of(MmuRule.values()).forEach(rule -> put(ANY, "on each store, TLBI and barrier", rule.title()));
        put(
                List.of("--linux"),
                "on each store, with the folio's flag at the unlock",
                MmuRule.DIRTY_STATE_IS_KEPT.title());
        StateChecks.CHECKED.keySet().forEach(name -> put(List.of("--linux"), "on the state after each call", name));
        PageTables.CHECKED.forEach(
                name -> put(ANY, "on the caller's page tables, and what it reads through them", name));
        put(
                ANY,
                "only by what processes read, without a count",
                "NoStaleTags OnlyLazyFreeIsDiscardable PinnedPageStays");
        put(
                List.of(),
                "no kernel has dynamic tag storage",
                "AccessibleTagsHaveStorage PteWithoutStorageIsProtNone TagBlockHoldsTagsOrData StorageIsNotTagged"
                        + " TagStorageCoversFolio TagBlockCountMatchesUsers TagReservationsAreSerialised"
                        + " CachesAreCleanAtChangeOfUse TagsAreWrittenInStorage");
        put(
                List.of(),
                "it is about the middle of a call, and the state is read only at rest",
                "MigrationEntryPageIsLocked DestinationHasOneSource TagLockHasOneHolder ClearingPrecedesFlag FlagAfterTags");
        put(List.of(), "VMAs are not read", "WipeOnForkVmaIsPrivate");
        put(List.of(), "swapoff frees the counts with the device", "DisabledSwapDeviceIsEmpty");
        put(List.of("--linux"), "by the kernel's CONFIG_DEBUG_ATOMIC_SLEEP, without a count", "NoSleepUnderSpinlock");
    }

    private KernelChecks() {}

    private static void put(List<String> targets, String how, String names) {
        Stream.of(names.split(" ")).forEach(name -> CHECKS.put(name, new Check(targets, how)));
    }

    /** Throws {@link IllegalArgumentException} for a name that this class lacks. */
    public static Check of(String name) {
        Check check = CHECKS.get(name);
        if (check == null) {
            throw new IllegalArgumentException(name + " is not known to be checked on kernels or not");
        }
        return check;
    }
}
