package dev.pagetwin.checker.linux.conform;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.observe.PageState;
import dev.pagetwin.checker.linux.vm.GuestState;
import dev.pagetwin.checker.linux.vm.MmuTrace;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.page.AbstractPage;
import dev.pagetwin.spec.page.AbstractPage.Backing;
import dev.pagetwin.spec.page.AbstractPage.Entry;
import dev.pagetwin.spec.page.AbstractPage.Flag;
import java.util.List;
import java.util.function.Predicate;

/** Turns what the plugin and the executor have read in an {@code observe} call into an {@link AbstractPage}. */
final class GuestPages {
    static final int PAGE_SIZE = 4096;

    private static final int PMD_PAGES = 1 << Bounds.MAX_ORDER;

    private GuestPages() {}

    /**
     * @param state the plugin's reading, which must include the page
     * @param descriptor the page's last-level descriptor
     * @throws Unsupported if the plugin and procfs disagree, which means that the kernel's layout is wrong
     */
    static AbstractPage of(GuestState state, PageState procfs, long descriptor) {
        if (descriptor == 0) {
            return AbstractPage.absent(Entry.NO_PTE, procfs.has("resident"));
        }
        if (procfs.has("zero")) {
            return present(descriptor, Backing.ZERO_PAGE).with(Flag.PMD, procfs.has("thp"));
        }
        GuestState.Mapping mapping = find(
                state.mappings(),
                procfs,
                entry -> entry.descriptor() == descriptor
                        && entry.address() / PAGE_SIZE % PMD_PAGES == procfs.page() % PMD_PAGES);
        if (mapping.slot() != GuestState.NO_SLOT) {
            AbstractPage swapped = AbstractPage.absent(Entry.SWAP_ENTRY, procfs.has("resident"));
            return withSlot(swapped.with(Flag.EXCLUSIVE, mapping.exclusive()), mapping.slot(), state, procfs);
        }
        GuestState.Frame frame = find(
                state.frames(),
                procfs,
                candidate -> candidate.pfn() == mapping.pfn() && candidate.mapcount() == procfs.mapcount());
        Backing anonymous = procfs.has("swapbacked") ? Backing.ANON : Backing.LAZYFREE;
        AbstractPage page = present(descriptor, frame.is(GuestState.Flag.ANONYMOUS) ? anonymous : Backing.SHMEM)
                .with(Flag.PMD, mapping.pmd())
                .with(Flag.LARGE, procfs.has("head") || procfs.has("tail"))
                .with(Flag.EXCLUSIVE, frame.is(GuestState.Flag.EXCLUSIVE))
                .with(Flag.MTE_TAGGED, frame.is(GuestState.Flag.TAGGED))
                .withMapcount((int) frame.mapcount());
        if (frame.slot() == GuestState.NO_SLOT) {
            return page;
        }
        return withSlot(page.with(Flag.SWAP_CACHE, true), frame.slot(), state, procfs);
    }

    private static AbstractPage present(long descriptor, Backing folio) {
        Descriptor bits = MmuTrace.leaf(descriptor, PAGE_SIZE);
        if (bits == null || !bits.user()) {
            return AbstractPage.of(Entry.PROT_NONE, folio);
        }
        return AbstractPage.of(bits.writable() ? Entry.WRITABLE : Entry.READ_ONLY, folio)
                .with(Flag.TAGGED_PTE, bits.tagged());
    }

    private static AbstractPage withSlot(AbstractPage page, long entry, GuestState state, PageState procfs) {
        GuestState.Slot slot = find(state.slots(), procfs, candidate -> candidate.entry() == entry);
        return page.withSlot((int) slot.count(), slot.savedTags());
    }

    private static <T> T find(List<T> read, PageState procfs, Predicate<T> matches) {
        for (T item : read) {
            if (matches.test(item)) {
                return item;
            }
        }
        throw new Unsupported(
                "found no page like " + procfs + " in the kernel's memory, expected the layout of a stock kernel");
    }
}
