package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.monitor.Rationale.Subject;
import dev.pagetwin.spec.state.Pfn;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks the order in which a step writes memory tags: tags are written before they are declared valid, and only to
 * memory that is reserved for them.
 *
 * <p>A block of dynamic tag storage is reserved when it changes to tags, and released when it changes back.
 */
final class TagMonitors {
    /**
     * Code that sees {@code PG_mte_tagged} reads the tags without a lock, so the tags must be written first.
     *
     * <p>A page's tags count as unwritten from its allocation until all of them are written. The monitor does not see
     * earlier steps. So at the start of a step, it assumes that a page's tags are written if the page has
     * {@code PG_mte_lock} or {@code PG_mte_tagged}.
     */
    static final Monitor FLAG_AFTER_TAGS = new Monitor(
            "FlagAfterTags",
            "PG_mte_tagged is set only after the page's tags are written.",
            new Rationale(
                    "the comments in set_page_mte_tagged() and page_mte_tagged()",
                    Subject.PAGE,
                    "a reader of {0} may see stale tags before they are initialised"),
            KernelCheck.NEEDS_RUNNING_CALL,
            (before, events, checks) -> {
                Map<Pfn, Boolean> written = new HashMap<>();
                for (HardwareEvent event : events) {
                    switch (event) {
                        case HardwareEvent.Allocated(Pfn page) -> written.put(page, false);
                        case HardwareEvent.TagsWritten(Pfn page) -> written.put(page, true);
                        case HardwareEvent.FlagSet(Pfn page) -> {
                            boolean writtenBefore = before.tagStates().apply(page) != TagState.UNTAGGED;
                            checks.expect(written.getOrDefault(page, writtenBefore), page);
                        }
                        default -> {}
                    }
                }
            });

    /**
     * The CPU caches a block's data and its tags in separate cache lines, which are not coherent. If a dirty line of
     * the old use is written back late, it corrupts the block's new content. A line stays dirty from a write until the
     * cache is cleaned, which may happen in a later step. At boot, the data lines of every block are dirty.
     */
    static final Monitor CACHES_ARE_CLEAN_AT_CHANGE_OF_USE = new Monitor(
            "CachesAreCleanAtChangeOfUse",
            "No dirty cache line of the old use survives a tag storage block's switch between data and tags.",
            new Rationale(
                    "\"arm64: mte: Perform CMOs for tag blocks\", patch 24 of the tag storage RFC v3",
                    Subject.TAG_BLOCK,
                    "dirty cache lines with {1} overwrite the new content of {0}"),
            KernelCheck.NEEDS_TAG_STORAGE,
            (_, events, checks) -> {
                for (HardwareEvent event : events) {
                    if (event instanceof HardwareEvent.BlockReserved reserved) {
                        checks.expect(!reserved.dirtyData(), reserved.block(), "old data");
                    } else if (event instanceof HardwareEvent.BlockReleased released) {
                        Pfn dirtyPage = released.dirtyPage();
                        checks.expect(dirtyPage == null, released.block(), "the tags of " + dirtyPage);
                    }
                }
            });

    /** Without a reservation, the tags land in a frame that may hold unrelated data. */
    static final Monitor TAGS_ARE_WRITTEN_IN_STORAGE = new Monitor(
            "TagsAreWrittenInStorage",
            "The tags of a page are written only while storage is reserved for it.",
            new Rationale(
                    "Catalin Marinas's reply of 2023-08-24 to \"Add support for arm64 MTE dynamic tag storage"
                            + " reuse\": hardware stores each tag at a fixed place",
                    Subject.PAGE,
                    "the tags of {0} overwrite another page's data"),
            KernelCheck.NEEDS_TAG_STORAGE,
            (before, events, checks) -> {
                for (HardwareEvent event : events) {
                    // A write without storage is always a violation. Ordinary writes are checked too, so that the
                    // coverage report counts them, but only if tag storage is dynamic, that is, if it has regions.
                    if (event instanceof HardwareEvent.TagsWritten written
                            && !before.bounds().regions().isEmpty()) {
                        checks.expect(
                                !events.contains(new HardwareEvent.TagsWrittenWithoutStorage(written.page())),
                                written.page());
                    } else if (event instanceof HardwareEvent.TagsWrittenWithoutStorage write) {
                        checks.expect(false, write.page());
                    }
                }
            });

    /** Reserving tag storage may sleep, because it may have to migrate data out of the block first. */
    static final Monitor NO_SLEEP_UNDER_SPINLOCK = new Monitor(
            "NoSleepUnderSpinlock",
            "Functions that may sleep are called only outside atomic context.",
            new Rationale("the comment on might_sleep()", "tasks that wait for the lock may deadlock"),
            new KernelCheck(
                    KernelCheck.Basis.BUILT_KERNEL, "by the kernel's CONFIG_DEBUG_ATOMIC_SLEEP, without a count"),
            (_, events, checks) -> {
                for (HardwareEvent event : events) {
                    if (event instanceof HardwareEvent.MightSleep sleep) {
                        checks.expect(!sleep.atomic());
                    }
                }
            });

    private TagMonitors() {}
}
