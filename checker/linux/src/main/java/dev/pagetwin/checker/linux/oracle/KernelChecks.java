package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.spec.monitor.MmuRule;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** How each invariant and monitor of the specification is checked on a real kernel, or why it is not. */
public final class KernelChecks {
    /**
     * How one invariant or monitor is checked.
     *
     * @param targets the options that check it; empty if none does
     * @param method the way in which it is checked, or the reason why it is not
     */
    public record Check(List<String> targets, String method) {}

    private static final List<String> ANY_KERNEL = List.of("--kernel", "--linux");
    private static final List<String> BUILT_KERNEL = List.of("--linux");
    private static final List<String> NO_KERNEL = List.of();
    private static final Map<String, Check> CHECKS = new HashMap<>();

    static {
        Stream.of(MmuRule.values()).forEach(rule -> put(ANY_KERNEL, "on each store, TLBI and barrier", rule.title()));
        put(BUILT_KERNEL, "on each store, with the folio's flag at the unlock", MmuRule.DIRTY_STATE_IS_KEPT.title());
        StateChecks.CHECKED.keySet().forEach(name -> put(BUILT_KERNEL, "on the state after each call", name));
        PageTables.CHECKED.forEach(
                name -> put(ANY_KERNEL, "on the caller's page tables, and what it reads through them", name));
        put(
                ANY_KERNEL,
                "only by what processes read, without a count",
                "NoStaleTags OnlyLazyFreeIsDiscardable PinnedPageStays");
        put(
                NO_KERNEL,
                "no kernel has dynamic tag storage",
                "AccessibleTagsHaveStorage PteWithoutStorageIsProtNone TagBlockHoldsTagsOrData StorageIsNotTagged"
                        + " TagStorageCoversFolio TagBlockCountMatchesUsers TagReservationsAreSerialised"
                        + " CachesAreCleanAtChangeOfUse TagsAreWrittenInStorage");
        put(
                NO_KERNEL,
                "it is about the middle of a call, and the state is read only at rest",
                "MigrationEntryPageIsLocked DestinationHasOneSource TagLockHasOneHolder ClearingPrecedesFlag FlagAfterTags");
        put(NO_KERNEL, "only explore checks it, on the steps of the model", "CallsFinish TeardownFreesAll");
        put(
                NO_KERNEL,
                "loads of PTEs are not traced; --source tests contpte.c in the model",
                "LocklessReadIsConsistent");
        put(NO_KERNEL, "VMAs are not read", "WipeOnForkVmaIsPrivate");
        put(NO_KERNEL, "swapoff frees the counts with the device", "DisabledSwapDeviceIsEmpty");
        put(BUILT_KERNEL, "by the kernel's CONFIG_DEBUG_ATOMIC_SLEEP, without a count", "NoSleepUnderSpinlock");
    }

    private KernelChecks() {}

    /** Records the check of each name in a list that is separated by spaces. */
    private static void put(List<String> targets, String method, String names) {
        Stream.of(names.split(" ")).forEach(name -> CHECKS.put(name, new Check(targets, method)));
    }

    /**
     * Returns how the invariant or monitor with this name is checked.
     *
     * @throws IllegalArgumentException if this class does not know the name
     */
    public static Check of(String name) {
        Check check = CHECKS.get(name);
        if (check == null) {
            throw new IllegalArgumentException(name + " is not known to be checked on kernels or not");
        }
        return check;
    }
}
