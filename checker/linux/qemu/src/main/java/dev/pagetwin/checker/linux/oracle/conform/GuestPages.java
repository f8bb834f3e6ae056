package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.MmuTrace;
import dev.pagetwin.checker.model.script.page.PageSummary;
import dev.pagetwin.checker.model.script.page.PageSummary.Backing;
import dev.pagetwin.checker.model.script.page.PageSummary.Entry;
import dev.pagetwin.checker.model.script.page.PageSummary.Flag;
import dev.pagetwin.spec.monitor.Descriptor;
import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds the {@link PageSummary} of a real page from three sources: {@code procfs} (pagemap and kpageflags), the raw
 * {@code descriptor}, and the plugin's {@code dump}. Only the dump has the exclusive bit, the swap count and saved
 * tags.
 */
public final class GuestPages {
    /** Descriptors are always decoded with this size, since the bits that matter are the same for every size. */
    static final int PAGE_SIZE = 4096;

    private static final int CONT_PTES = 16;
    private static final long PTE_RDONLY = 1L << 7;
    private static final long PTE_WRITE = 1L << 51;
    private static final long PTE_DIRTY = 1L << 55;

    private GuestPages() {}

    /** As in {@code ptep_get}, a PTE in a contpte block is dirty if any PTE of the block is. */
    static PageSummary withDirtyBits(PageSummary page, PageState procfs, long[] descriptors) {
        if (page.mapcount() == 0) {
            return page;
        }
        int ptesInBlock = procfs.has("cont") ? CONT_PTES : 1;
        int first = procfs.page() - procfs.page() % ptesInBlock;
        boolean dirty = Arrays.stream(descriptors, first, first + ptesInBlock).anyMatch(GuestPages::isDirty);
        return page.with(Flag.DIRTY_PTE, dirty).with(Flag.DIRTY_FOLIO, procfs.has("dirty"));
    }

    /**
     * Software marks a PTE dirty with {@code PTE_DIRTY}, and hardware by clearing {@code PTE_RDONLY} of a writable one.
     */
    private static boolean isDirty(long pte) {
        boolean softwareDirty = (pte & PTE_DIRTY) != 0;
        boolean hardwareDirty = (pte & PTE_WRITE) != 0 && (pte & PTE_RDONLY) == 0;
        return softwareDirty || hardwareDirty;
    }

    /**
     * @throws Unsupported if the plugin and procfs disagree, which means that the plugin has used wrong addresses or
     *     structure offsets for this kernel
     */
    static PageSummary findOrThrow(GuestState dump, PageState procfs, long descriptor) {
        PageSummary page = find(dump, procfs, descriptor, PAGE_SIZE);
        if (page == null) {
            throw new Unsupported(
                    "the kernel's memory has no page like " + procfs + ", so its layout is not that of a stock kernel");
        }
        return page;
    }

    /**
     * Lacks the exclusive, contiguous and dirty bits, the swap cache and the slot. Every non-zero entry that is not
     * present counts as a swap entry.
     */
    public static PageSummary fromProcfs(PageState procfs, long descriptor) {
        if (descriptor == 0 || !procfs.has("present")) {
            return PageSummary.absent(descriptor == 0 ? Entry.NO_PTE : Entry.SWAP_ENTRY, procfs.has("resident"));
        }
        if (procfs.has("zero")) {
            // A zero page that is part of a THP is the huge zero page, which a PMD maps.
            return present(descriptor, Backing.ZERO_PAGE).with(Flag.PMD, procfs.has("thp"));
        }
        // MADV_FREE clears the swapbacked flag of an anonymous page.
        Backing anonymous = procfs.has("swapbacked") ? Backing.ANON : Backing.LAZYFREE;
        return present(descriptor, procfs.has("anon") ? anonymous : Backing.SHMEM)
                .with(Flag.PMD, procfs.has("block")) // arm64 calls a PMD mapping a block
                .with(Flag.LARGE, procfs.has("head") || procfs.has("tail"))
                .with(Flag.MTE_TAGGED, procfs.has("mte-tagged"))
                .withMapcount((int) procfs.mapcount());
    }

    /**
     * Lacks the contiguous and dirty bits. Null if the plugin has read no page that agrees with procfs.
     *
     * @param pageSize in bytes
     */
    public static @Nullable PageSummary find(GuestState dump, PageState procfs, long descriptor, int pageSize) {
        PageSummary page = fromProcfs(procfs, descriptor);
        if (descriptor == 0 || procfs.has("zero")) {
            return page;
        }
        for (GuestState.Mapping mapping : dump.mappings()) {
            if (mapping.descriptor() == descriptor && isSamePageOfPmd(mapping, procfs, pageSize)) {
                return mapping.slot() == GuestState.NO_SLOT
                        ? withFrame(page.with(Flag.PMD, mapping.pmd()), mapping.pfn(), dump)
                        : withSlot(page.with(Flag.EXCLUSIVE, mapping.exclusive()), mapping.slot(), dump);
            }
        }
        return null;
    }

    /** The pages of a PMD mapping share one descriptor, so only their index tells them apart. A hugetlb page is one. */
    private static boolean isSamePageOfPmd(GuestState.Mapping mapping, PageState procfs, int pageSize) {
        if (!mapping.pmd() || procfs.has("huge")) {
            return true;
        }
        int pmdPages = pageSize / Long.BYTES;
        long indexInPmd = (mapping.address() / pageSize) % pmdPages;
        return indexInPmd == procfs.page() % pmdPages;
    }

    private static PageSummary present(long descriptor, Backing folio) {
        Descriptor bits = MmuTrace.decodeIfValid(descriptor, PAGE_SIZE);
        if (bits == null || !bits.user()) {
            return PageSummary.of(Entry.PROT_NONE, folio);
        }
        return PageSummary.of(bits.writable() ? Entry.WRITABLE : Entry.READ_ONLY, folio)
                .with(Flag.TAGGED_PTE, bits.tagged());
    }

    /** Null if the plugin has not read this frame, or if its map count differs from procfs. */
    private static @Nullable PageSummary withFrame(PageSummary page, long pfn, GuestState dump) {
        for (GuestState.Frame frame : dump.frames()) {
            if (frame.pfn() == pfn && frame.mapcount() == page.mapcount()) {
                PageSummary flagged = page.with(Flag.EXCLUSIVE, frame.is(GuestState.Flag.EXCLUSIVE))
                        .with(Flag.MTE_TAGGED, frame.is(GuestState.Flag.TAGGED));
                return frame.slot() == GuestState.NO_SLOT
                        ? flagged
                        : withSlot(flagged.with(Flag.SWAP_CACHE, true), frame.slot(), dump);
            }
        }
        return null;
    }

    /** Null if the plugin has not read that slot. */
    private static @Nullable PageSummary withSlot(PageSummary page, long slotId, GuestState dump) {
        for (GuestState.Slot slot : dump.slots()) {
            if (slot.entry() == slotId) {
                return page.withSlot((int) slot.count(), slot.savedTags());
            }
        }
        return null;
    }
}
