package dev.pagetwin.checker.audit;

import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Justifications for the oracle's checks that no seeded bug needs. Tests compare this list with the results of {@link
 * Redundancy}: it must name exactly the redundant checks.
 */
public final class Reasons {
    private static final Map<String, String> WHY = Map.ofEntries(
            // Comparisons.
            entry(
                    "between-steps",
                    "No seeded bug changes state between steps. Only this check reports such a change "
                            + "at once instead of blaming the next step."),
            entry(
                    "rejections",
                    "No seeded bug writes during a rejected step. Only this check sees such a write to tags "
                            + "that are not yet visible."),
            entry(
                    "outside",
                    "Applies only when the specification covers part of a large machine, which no counterexample does."),
            entry(
                    "address-spaces",
                    "No seeded bug loses or leaks a whole address space, but the comparison must cover all of "
                            + "the state."),
            entry(
                    "pte-waits",
                    "A PTE waiting for tag storage is inaccessible, so its permissions differ too. Only this check "
                            + "names the cause."),
            entry(
                    "pins",
                    "A pin also changes the refcount. Only this check compares the pin's owner and "
                            + "whether the device may write."),
            entry(
                    "file",
                    "Shmem pages and slots also change refcounts and swap counts, but exchanging two pages of "
                            + "the file changes neither."),
            entry(
                    "folios",
                    "A missing folio also changes refcounts and contents. A folio of the wrong order "
                            + "with the same references does not."),
            entry(
                    "folio-lock",
                    "A held lock also changes the refcount and which steps are rejected next. A lock with "
                            + "the wrong owner has the same refcount."),
            entry("folio-destination", "A migration target holds references, but the wrong target holds just as many."),
            entry("folio-ksm", "A wrong KSM state also changes the result of the next merge or write fault."),
            entry(
                    "folio-writeback",
                    "No seeded bug loses track of writeback, but the comparison must cover all of the " + "state."),
            entry(
                    "folio-slot",
                    "The swap cache also holds a reference, but a folio in the wrong slot has the same refcount."),
            entry(
                    "slots",
                    "Its bugs also change a result or break an invariant. Only this check tells a slot in the "
                            + "swap slot cache from a free one."),
            entry(
                    "swap-devices",
                    "Its bug also changes a result and leaves slots in use. Only this check sees an empty swap "
                            + "device that is wrongly on or off."),
            entry(
                    "references",
                    "The implementation's self-check also recounts these, but only against its own tables, "
                            + "and a design need not have a self-check."),
            entry(
                    "mappings",
                    "The implementation's self-check also recounts these, but only against its own tables, "
                            + "and a design need not have a self-check."),
            entry(
                    "users",
                    "The implementation's self-check also recounts these, but only against its own tables, "
                            + "and a design need not have a self-check."),
            entry(
                    "crash",
                    "No seeded bug throws an exception. A user's design may, which would otherwise be an "
                            + "internal error."),
            // Invariants.
            entry(
                    "NoStaleTags",
                    "Its bug also sets PG_mte_tagged too early, which an event monitor detects. A wrong tag behind "
                            + "an untagged PTE breaks only this invariant."),
            entry(
                    "MappedPageIsAllocated",
                    "Its bugs also free a page with visible tags, or miscount. Freeing a page that is still in a "
                            + "shmem file breaks only this invariant."),
            entry(
                    "WritablePageHasOneOwner",
                    "The two PG_anon_exclusive invariants imply it. It states the flag's purpose without "
                            + "relying on the flag."),
            entry(
                    "ShmemSlotHasOneUser",
                    "Its bug also gives a slot two pages. A swap PTE that refers to a shmem file's "
                            + "slot breaks only this invariant."),
            entry(
                    "SwapEntrySlotIsInUse",
                    "Its bug also miscounts. A swap entry that refers to a free slot breaks " + "only this invariant."),
            entry(
                    "SlotInUseIsReferenced",
                    "Its bugs also miscount. An allocated, unreferenced slot whose swap count "
                            + "is correct breaks only this invariant."),
            entry(
                    "ClearingPrecedesFlag",
                    "An event monitor also detects its bug. Exploring the specification alone emits no events, "
                            + "so only this invariant detects it there."),
            entry(
                    "TagBlockHoldsTagsOrData",
                    "Its bugs also corrupt data that a program reads. A tag block that overlaps an unwritten "
                            + "data page breaks only this invariant."),
            entry(
                    "TagStorageCoversFolio",
                    "Its bug also makes a page without tag storage accessible. A folio whose PTEs are "
                            + "all inaccessible breaks only this invariant."));

    private Reasons() {}

    /** The justification for a redundant check, or null if none is listed. */
    public static @Nullable String of(String part) {
        return WHY.get(part);
    }

    /** Fixes the type arguments: the Checker Framework takes a minute to infer this many. */
    private static Map.Entry<String, String> entry(String part, String why) {
        return Map.entry(part, why);
    }
}
