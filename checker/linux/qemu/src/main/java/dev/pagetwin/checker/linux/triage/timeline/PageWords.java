package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.linux.guest.observe.ObservedPage;
import dev.pagetwin.checker.linux.guest.observe.PageReports;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.conform.GuestPages;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.model.script.page.AbstractPage;
import dev.pagetwin.checker.model.script.page.AbstractPage.Flag;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Describes one page of a real kernel for a {@link StateTable}: a short word for each {@link PageField}, such as
 * {@code writable}, {@code dirty} or {@code mapcount=2}. Most words come from {@link AbstractPage}, which describes a
 * page in the terms of pagetwin's Java model of the kernel.
 *
 * <p>The kernel runs as a QEMU guest, and there are two sources of data. The guest itself reports its procfs files and
 * page tables. Our QEMU plugin reads further details from the kernel's memory, as a {@link GuestState}. The plugin does
 * not always succeed, so some fields may be unread.
 *
 * <p>The constructor gathers the data from both sources, and {@link #describe} turns it into words.
 */
final class PageWords {
    /** In pagemap, a swap entry has its type in the low bits, and its offset above them. */
    private static final int SWAP_TYPE_BITS = 5;

    /** The swap types below this are real devices. Higher types are markers, and migration and hwpoison entries. */
    private static final int FIRST_NON_DEVICE_TYPE = 16;

    /**
     * The description so far, which the {@code add} methods fill. A flag that is clear has the empty string. A field
     * that could not be read is removed from the map.
     */
    private final Map<PageField, String> words = PageReading.allFieldsClear();

    /**
     * The page's flags, which are looked up by name. Some come from pagemap ("present", "swapped"), some from
     * kpageflags ("anon", "huge", "tail", "swapcache"), and some from the hardware PTE ("valid", "user", "cont").
     */
    private final PageState flags;

    /** From pagemap: the PFN of a present page, or else the swap entry. */
    private final long pfnOrSwapEntry;

    private final String folioOrder;

    /** The page in the model's terms. */
    private final AbstractPage modelPage;

    /**
     * The kernel's state as the plugin has read it. Null if the plugin has read nothing, or has not found this page.
     */
    private final @Nullable GuestState pluginState;

    /**
     * Gathers the data on one page from the trace of a run. The program must contain an {@code observe view=each} call
     * for just this page. That call makes the guest report the page's state.
     *
     * @param callNumber the position of the observe call in the program, counted from 1
     */
    PageWords(Program program, Trace trace, int callNumber, int pageSize) {
        Call call = program.calls().get(callNumber - 1);
        // The guest reports a descriptor, a raw page table entry, for each base page. But if the program uses hugetlb,
        // call.va() counts huge pages, and must be converted to base pages.
        int hugePageOrder = program.setup().get(Arg.HUGETLB); // 0 without hugetlb
        int basePage = call.va() << hugePageOrder;
        long[] descriptors = trace.pageTables(callNumber);
        if (trace.pageStates(callNumber) == null || descriptors == null || basePage >= descriptors.length) {
            throw new GuestException("the guest did not report page " + call.va());
        }
        // The call covers a single page, hence get(0) here and below.
        this.flags = PageState.of(program, trace, callNumber).get(0);
        long descriptor = descriptors[basePage];
        GuestState stateAtCall = trace.states().get(callNumber);
        AbstractPage fromPlugin =
                stateAtCall == null ? null : GuestPages.find(stateAtCall, flags, descriptor, pageSize);
        this.folioOrder = ObservedPage.of(program, trace, callNumber).get(0).mappedOrder();
        this.pfnOrSwapEntry = PageReports.frameOrSwapEntry(trace, callNumber);
        this.modelPage = fromPlugin == null ? GuestPages.fromProcfs(flags, descriptor) : fromPlugin;
        this.pluginState = fromPlugin == null ? null : stateAtCall;
    }

    /** Whether a load would find the page as it is, without a fault that brings it in. */
    boolean isReadable() {
        return flags.has("valid") && flags.has("user");
    }

    /**
     * Returns the description of this page.
     *
     * @param vma the VMA that contains the page
     * @param content the page's data and tags; null if they were not read
     * @param readsSavedTags whether the plugin can read saved tags on this kernel. These are the copy of a page's tags
     *     that the kernel keeps while the page is in swap
     */
    PageReading describe(Vma vma, @Nullable Content content, boolean readsSavedTags) {
        addPte();
        if (flags.has("present")) {
            return describePresentPage(content, readsSavedTags);
        }
        if (isSwapEntry()) {
            return describeSwapEntry(readsSavedTags);
        }
        if (vma.fileBacked() && !flags.has("resident")) {
            // A file page that is not in memory may be a shmem page in swap. Shmem keeps its swap entries in the page
            // cache, which the plugin does not read. So mark the slot's fields as unread, and not as clear.
            markSlotUnread();
        }
        return new PageReading(words, /* frame= */ "", /* slot= */ "");
    }

    private PageReading describePresentPage(@Nullable Content content, boolean readsSavedTags) {
        GuestState.Frame mapped = pluginFrame();
        addFolio(mapped);
        addContent(content);
        String slot = "";
        if (flags.has("swapcache")) {
            // Only the plugin can tell which slot a page in the swap cache has.
            if (mapped != null && mapped.slot() != GuestState.NO_SLOT) {
                slot = GuestState.Slot.name(mapped.slot());
                addSlot(readsSavedTags);
            } else {
                markSlotUnread();
            }
        }
        String frame = "0x" + Long.toHexString(pfnOrSwapEntry);
        return new PageReading(words, frame, slot);
    }

    private PageReading describeSwapEntry(boolean readsSavedTags) {
        putIfRead(pluginState != null, PageField.EXCLUSIVE_ENTRY, modelWordIfSet(Flag.EXCLUSIVE));
        if (pluginState != null) {
            addSlot(readsSavedTags);
        } else {
            markSlotUnread();
        }
        long swapOffset = pfnOrSwapEntry >> SWAP_TYPE_BITS;
        return new PageReading(words, /* frame= */ "", /* slot= */ swapType() + ":" + swapOffset);
    }

    /** Sets the fields that describe the PTE. */
    private void addPte() {
        // A migration entry, for example, has the format of a swap entry, but names no swap device.
        boolean isNonSwapEntry = modelPage.pte() == AbstractPage.Entry.SWAP_ENTRY && !isSwapEntry();
        words.put(PageField.ENTRY, isNonSwapEntry ? "non-swap-entry" : kindOfPte());
        // The flag "block" means a PMD mapping. A PMD can have the contiguous bit too, but that is not contpte.
        boolean isContpte = flags.has("cont") && !flags.has("block");
        words.put(PageField.BLOCK, isContpte ? "contpte" : modelWordIfSet(Flag.PMD));
        words.put(PageField.TAGGED_PTE, modelWordIfSet(Flag.TAGGED_PTE));
        // arm64 marks a writable PTE as dirty by clearing its read-only bit.
        boolean hardwareDirty = flags.has("write") && !flags.has("read-only");
        words.put(PageField.DIRTY_PTE, hardwareDirty || flags.has("sw-dirty") ? "dirty" : "");
        words.put(PageField.OLD, flags.has("valid") && !flags.has("young") ? "old" : "");
        words.put(PageField.UFFD_WP, flagNameIfSet("uffd-wp"));
        // For a present page, addFolio may replace this word with a more exact one.
        words.put(PageField.BACKING, modelPage.folio() == AbstractPage.Backing.NO_FOLIO ? "" : modelKindOfFolio());
    }

    /** The kind of PTE, such as {@code writable}. */
    private String kindOfPte() {
        // An AbstractPage's words begin with the kind of PTE, and then the kind of folio.
        return modelPage.words().get(0);
    }

    /** The kind of folio, as the model names it. */
    private String modelKindOfFolio() {
        return modelPage.words().get(1);
    }

    /** Sets the fields that describe the mapped folio. {@code frame} is the plugin's reading of it, or null. */
    private void addFolio(GuestState.@Nullable Frame frame) {
        if (modelPage.folio() == AbstractPage.Backing.ZERO_PAGE) {
            return;
        }
        words.put(PageField.BACKING, kindOfFolio(frame));
        words.put(PageField.ORDER, modelPage.has(Flag.LARGE) ? "order=" + folioOrder : "");
        boolean pluginHasReadFrame = frame != null;
        putIfRead(pluginHasReadFrame, PageField.EXCLUSIVE_PAGE, modelWordIfSet(Flag.EXCLUSIVE));
        // For a tail page, kpageflags may show the head page's PG_mte_tagged. Only the plugin sees the tail's own flag.
        putIfRead(pluginHasReadFrame || !flags.has("tail"), PageField.MTE_TAGGED, modelWordIfSet(Flag.MTE_TAGGED));
        words.put(PageField.DIRTY_FOLIO, flagNameIfSet("dirty"));
        words.put(PageField.MLOCKED, flagNameIfSet("mlocked"));
        words.put(PageField.SWAP_CACHE, flags.has("swapcache") ? Flag.SWAP_CACHE.text() : "");
        words.put(PageField.MAPCOUNT, "mapcount=" + modelPage.mapcount());
    }

    /**
     * The kind of folio. The model's word is right only for anonymous memory and shmem, so this method names the other
     * kinds itself. The kind "free" means that a buggy kernel still maps a page that it has freed.
     */
    private String kindOfFolio(GuestState.@Nullable Frame frame) {
        if (frame != null && frame.is(GuestState.Flag.FREE)) {
            return "free";
        }
        if (flags.has("huge")) {
            return "hugetlb";
        }
        if (flags.has("special")) {
            return "special";
        }
        return flags.has("anon") || flags.has("swapbacked") ? modelKindOfFolio() : "file";
    }

    private void addSlot(boolean readsSavedTags) {
        words.put(PageField.SWAP_COUNT, "swap-count=" + modelPage.swapCount());
        putIfRead(readsSavedTags, PageField.SAVED_TAGS, modelWordIfSet(Flag.SAVED_TAGS));
    }

    private void markSlotUnread() {
        words.remove(PageField.SWAP_COUNT);
        words.remove(PageField.SAVED_TAGS);
    }

    /** Sets the data and the tags, or marks them as unread. */
    private void addContent(@Nullable Content content) {
        if (content == null) {
            words.remove(PageField.TAGS);
            words.remove(PageField.DATA);
            return;
        }
        words.put(
                PageField.TAGS,
                modelPage.has(Flag.TAGGED_PTE) ? "tags=" + ContentText.of(content, Content.Field.TAG) : "");
        words.put(PageField.DATA, "data=" + ContentText.of(content, Content.Field.DATA));
    }

    /** The page's frame as the plugin has read it, or null. */
    private GuestState.@Nullable Frame pluginFrame() {
        return pluginState == null
                ? null
                : pluginState.frames().stream()
                        .filter(frame -> frame.pfn() == pfnOrSwapEntry)
                        .findFirst()
                        .orElse(null);
    }

    private boolean isSwapEntry() {
        return flags.has("swapped") && swapType() < FIRST_NON_DEVICE_TYPE;
    }

    /** The swap type in the low bits of a swap entry, which tells its device. */
    private long swapType() {
        return pfnOrSwapEntry % (1 << SWAP_TYPE_BITS);
    }

    /** The model's word for a flag if the page has it, and else an empty word. */
    private String modelWordIfSet(Flag flag) {
        return modelPage.has(flag) ? flag.text() : "";
    }

    /** The name of a flag if procfs shows it, and else an empty word. */
    private String flagNameIfSet(String name) {
        return flags.has(name) ? name : "";
    }

    /** Sets a field if it was read, and otherwise marks it as unread. */
    private void putIfRead(boolean read, PageField field, String word) {
        if (read) {
            words.put(field, word);
        } else {
            words.remove(field);
        }
    }
}
