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
 * Builds the {@link PageSummary} of a real kernel's page: a summary of its PTE, folio and swap slot, which can be
 * compared with the model's. When a test program observes a page, we get three sources, which the parameters here name:
 *
 * <ul>
 *   <li>{@code procfs}: the flags that our program in the guest reads from pagemap and kpageflags;
 *   <li>{@code descriptor}: the raw page table entry;
 *   <li>{@code dump}: the frames, swap slots and mappings that our QEMU plugin reads from the kernel's memory. Only
 *       this source has the anon-exclusive bit of a page or swap entry, the swap count and the saved tags.
 * </ul>
 */
public final class GuestPages {
    /**
     * The page size of the kernels that are compared with the model. Descriptors are always decoded with this size,
     * since the bits that matter here are the same for every page size.
     */
    static final int PAGE_SIZE = 4096;

    private static final int CONT_PTES = 16;
    private static final long PTE_RDONLY = 1L << 7;
    private static final long PTE_WRITE = 1L << 51;
    private static final long PTE_DIRTY = 1L << 55;

    private GuestPages() {}

    /**
     * Adds the dirty bits of a mapped page's PTE and folio. As in {@code ptep_get}, a PTE in a contpte block is dirty
     * if any PTE of the block is.
     *
     * @param descriptors the PTEs of all pages that the program uses, indexed like {@code procfs.page()}
     */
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
     * Like {@link #find}, for a distribution's kernel with 4K pages, but never returns null.
     *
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
     * The part of a page's state that needs no plugin. It lacks the anon-exclusive, contiguous and dirty bits, the swap
     * cache and the slot. Every non-zero entry that is not present counts as a swap entry.
     *
     * @param descriptor the page's last-level descriptor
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
     * The state of a page from all three sources, without the contiguous bit and the dirty bits. Returns null if the
     * plugin has read no page that agrees with procfs.
     *
     * @param descriptor the page's last-level descriptor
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

    /**
     * All pages of a PMD-mapped THP share one descriptor, so only their index within the PMD tells them apart. Always
     * true for a mapping by a PTE, and for a hugetlb page ("huge"), which counts as a single page.
     */
    private static boolean isSamePageOfPmd(GuestState.Mapping mapping, PageState procfs, int pageSize) {
        if (!mapping.pmd() || procfs.has("huge")) {
            return true;
        }
        int pmdPages = pageSize / Long.BYTES;
        long indexInPmd = (mapping.address() / pageSize) % pmdPages;
        return indexInPmd == procfs.page() % pmdPages;
    }

    /** A present page, with the permissions and the MTE attribute of its descriptor. */
    private static PageSummary present(long descriptor, Backing folio) {
        Descriptor bits = MmuTrace.decodeIfValid(descriptor, PAGE_SIZE);
        if (bits == null || !bits.user()) {
            return PageSummary.of(Entry.PROT_NONE, folio);
        }
        return PageSummary.of(bits.writable() ? Entry.WRITABLE : Entry.READ_ONLY, folio)
                .with(Flag.TAGGED_PTE, bits.tagged());
    }

    /**
     * Adds what the plugin has read of a page's frame. Returns null if the plugin has not read this frame, or if its
     * map count differs from procfs.
     */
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

    /** Adds the swap count and the saved tags of a slot. Returns null if the plugin has not read that slot. */
    private static @Nullable PageSummary withSlot(PageSummary page, long slotId, GuestState dump) {
        for (GuestState.Slot slot : dump.slots()) {
            if (slot.entry() == slotId) {
                return page.withSlot((int) slot.count(), slot.savedTags());
            }
        }
        return null;
    }
}
