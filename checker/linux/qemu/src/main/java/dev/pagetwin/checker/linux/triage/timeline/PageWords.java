package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.linux.guest.observe.ObservedPage;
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
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Describes one page of a real kernel for a {@link StateTable}: a short word for each {@link PageField}, such as
 * {@code writable}, {@code dirty} or {@code mapcount=2}. Most words come from {@link AbstractPage}, which describes a
 * page in the terms of the <i>model</i>, pagetwin's Java implementation of memory management.
 *
 * <p>There are two sources. The guest's procfs files and page tables are always available. The {@link GuestState} that
 * our QEMU plugin reads from the kernel's memory may be missing. So a field has three cases: a word, an empty word for
 * a flag that is clear, and no entry at all if it could not be read.
 */
final class PageWords {
    /** In pagemap, a swap entry has its type in the low bits, and its offset above them. */
    private static final int TYPE_BITS = 5;

    /** The swap types below this are real devices. Higher types are markers, and migration and hwpoison entries. */
    private static final int SWAP_TYPES = 16;

    /** How many runs of equal granules are spelled out in a page's content. */
    private static final int RUNS_SHOWN = 3;

    /** The description so far, which the {@code add} methods fill. */
    private final Map<PageField, String> words = allFieldsClear();

    /**
     * The page's flags, which are looked up by name. Some come from pagemap ("present", "swapped"), some from
     * kpageflags ("anon", "huge", "tail", "swapcache"), and some from the hardware PTE ("valid", "user", "cont").
     */
    private final PageState procfs;

    /** From pagemap: the PFN of a present page, or else the swap entry. */
    private final long frameOrEntry;

    /** The order of the mapped folio, as text. */
    private final String order;

    /** The page in the model's terms. */
    private final AbstractPage page;

    /**
     * The kernel's state as the plugin has read it. Null if the plugin has read nothing, or has not found this page.
     */
    private final @Nullable GuestState pluginState;

    /**
     * Reads the page that an {@code observe view=each} call has reported. That call makes the guest report the state of
     * each page in its range, which here is a single page.
     *
     * @param index the number of that call in the program, counted from 1
     */
    PageWords(Program program, Trace trace, int index, int pageSize) {
        Call call = program.calls().get(index - 1);
        // A descriptor is a raw page table entry, and the guest reports one for each base page. With hugetlb, the call
        // counts huge pages instead. Arg.HUGETLB is their order, and 0 without hugetlb.
        int basePage = call.va() << program.setup().get(Arg.HUGETLB);
        long[] descriptors = trace.pageTables(index);
        if (trace.pageStates(index) == null || descriptors == null || basePage >= descriptors.length) {
            throw new GuestException("the guest did not report page " + call.va());
        }
        this.procfs = PageState.of(program, trace, index).get(0);
        long descriptor = descriptors[basePage];
        GuestState stateAtCall = trace.states().get(index);
        AbstractPage fromPlugin =
                stateAtCall == null ? null : GuestPages.find(stateAtCall, procfs, descriptor, pageSize);
        // The call covers a single page, hence get(0).
        this.order = ObservedPage.of(program, trace, index).get(0).mappedOrder();
        this.frameOrEntry = PageState.frameOrSwapEntry(trace, index);
        this.page = fromPlugin == null ? GuestPages.fromProcfs(procfs, descriptor) : fromPlugin;
        this.pluginState = fromPlugin == null ? null : stateAtCall;
    }

    /** Whether a load would find the page as it is, without a fault that brings it in. */
    boolean isReadable() {
        return procfs.has("valid") && procfs.has("user");
    }

    /**
     * Returns the description of this page.
     *
     * @param vma the VMA that contains the page
     * @param content the page's data and tags; null if they were not read
     * @param readsSavedTags whether the plugin can see, on this kernel, the copy of a page's tags that is kept while
     *     the page is in swap
     */
    PageReading reading(Vma vma, @Nullable Content content, boolean readsSavedTags) {
        addPte();
        String frame = "";
        String slot = "";
        if (procfs.has("present")) {
            GuestState.Frame mapped = pluginFrame();
            frame = "0x" + Long.toHexString(frameOrEntry);
            addFolio(mapped);
            addContent(content);
            if (procfs.has("swapcache")) {
                // Only the plugin can tell which slot a page in the swap cache has.
                boolean slotRead = mapped != null && mapped.slot() != GuestState.NO_SLOT;
                slot = mapped != null && slotRead ? GuestState.Slot.name(mapped.slot()) : "";
                addSlot(slotRead, readsSavedTags);
            }
        } else if (isSwapEntry()) {
            slot = swapType() + ":" + (frameOrEntry >> TYPE_BITS);
            putIfRead(pluginState != null, PageField.EXCLUSIVE_ENTRY, wordIfSet(Flag.EXCLUSIVE));
            addSlot(pluginState != null, readsSavedTags);
        } else if (vma.fileBacked() && !procfs.has("resident")) {
            // A file page that is not in memory may be a shmem page in swap. Shmem keeps its swap entries in the page
            // cache, which the plugin does not read. So mark the slot's fields as unread, and not as clear.
            addSlot(/* read= */ false, /* readsSavedTags= */ false);
        }
        return new PageReading(words, frame, slot);
    }

    /**
     * Describes the first swap slot that has a count or saved tags although no PTE refers to it. All fields are clear
     * if there is none.
     */
    static PageReading leakedSlots(GuestState pluginState, boolean readsSavedTags) {
        List<GuestState.Slot> leaked = pluginState.slots().stream()
                .filter(slot -> isLeaked(slot, pluginState))
                .toList();
        Map<PageField, String> words = allFieldsClear();
        String name = "";
        if (!leaked.isEmpty()) {
            GuestState.Slot first = leaked.get(0);
            name = GuestState.Slot.name(first.entry());
            words.put(PageField.SWAP_COUNT, first.count() == 0 ? "free" : "swap-count=" + first.count());
            words.put(PageField.SAVED_TAGS, first.savedTags() ? Flag.SAVED_TAGS.text() : "");
        }
        if (!readsSavedTags) {
            words.remove(PageField.SAVED_TAGS);
        }
        return new PageReading(words, /* frame= */ "", name);
    }

    /** Whether no PTE refers to a slot, although it has a swap count, or is free and still has saved tags. */
    private static boolean isLeaked(GuestState.Slot slot, GuestState pluginState) {
        boolean inPte = pluginState.mappings().stream().anyMatch(mapping -> mapping.slot() == slot.entry());
        boolean isFreeWithTags = slot.use() == GuestState.Use.FREE && slot.savedTags();
        return !inPte && (slot.use() == GuestState.Use.COUNTED || isFreeWithTags);
    }

    private static Map<PageField, String> allFieldsClear() {
        Map<PageField, String> words = new EnumMap<>(PageField.class);
        for (PageField field : PageField.values()) {
            words.put(field, "");
        }
        return words;
    }

    /** Sets the fields that describe the PTE. */
    private void addPte() {
        // A migration entry, for example, has the format of a swap entry, but names no swap device.
        boolean isNonSwapEntry = page.pte() == AbstractPage.Entry.SWAP_ENTRY && !isSwapEntry();
        words.put(PageField.ENTRY, isNonSwapEntry ? "non-swap-entry" : entryWord());
        // "block" means a PMD mapping. It may have the contiguous bit too, but is then no contpte block.
        boolean isContpte = procfs.has("cont") && !procfs.has("block");
        words.put(PageField.BLOCK, isContpte ? "contpte" : wordIfSet(Flag.PMD));
        words.put(PageField.TAGGED_PTE, wordIfSet(Flag.TAGGED_PTE));
        // arm64 marks a writable PTE as dirty by clearing its read-only bit.
        boolean hardwareDirty = procfs.has("write") && !procfs.has("read-only");
        words.put(PageField.DIRTY_PTE, hardwareDirty || procfs.has("sw-dirty") ? "dirty" : "");
        words.put(PageField.OLD, procfs.has("valid") && !procfs.has("young") ? "old" : "");
        words.put(PageField.UFFD_WP, procfsFlag("uffd-wp"));
        words.put(PageField.BACKING, page.folio() == AbstractPage.Backing.NO_FOLIO ? "" : folioWord());
    }

    /** The kind of PTE, such as {@code writable}. */
    private String entryWord() {
        // An AbstractPage's words begin with the kind of PTE, and then the kind of folio.
        return page.words().get(0);
    }

    /** The kind of folio, as the model names it. */
    private String folioWord() {
        return page.words().get(1);
    }

    /** Sets the fields that describe the mapped folio. {@code frame} is the plugin's reading of it, or null. */
    private void addFolio(GuestState.@Nullable Frame frame) {
        if (page.folio() == AbstractPage.Backing.ZERO_PAGE) {
            return;
        }
        words.put(PageField.BACKING, kindOfFolio(frame));
        words.put(PageField.ORDER, page.has(Flag.LARGE) ? "order=" + order : "");
        putIfRead(frame != null, PageField.EXCLUSIVE_PAGE, wordIfSet(Flag.EXCLUSIVE));
        // For a tail page, kpageflags may show the head page's PG_mte_tagged. So only the plugin can read it there.
        putIfRead(frame != null || !procfs.has("tail"), PageField.MTE_TAGGED, wordIfSet(Flag.MTE_TAGGED));
        words.put(PageField.DIRTY_FOLIO, procfsFlag("dirty"));
        words.put(PageField.MLOCKED, procfsFlag("mlocked"));
        words.put(PageField.SWAP_CACHE, procfs.has("swapcache") ? Flag.SWAP_CACHE.text() : "");
        words.put(PageField.MAPCOUNT, "mapcount=" + page.mapcount());
    }

    /**
     * The kind of folio. The model's word serves only for anonymous memory and shmem, since a real kernel has more
     * kinds of folio. A buggy kernel may even map a page that it has freed.
     */
    private String kindOfFolio(GuestState.@Nullable Frame frame) {
        if (frame != null && frame.is(GuestState.Flag.FREE)) {
            return "free";
        }
        if (procfs.has("huge")) {
            return "hugetlb";
        }
        if (procfs.has("special")) {
            return "special";
        }
        return procfs.has("anon") || procfs.has("swapbacked") ? folioWord() : "file";
    }

    /** Sets the fields that describe the swap slot, or marks them as unread. */
    private void addSlot(boolean read, boolean readsSavedTags) {
        putIfRead(read, PageField.SWAP_COUNT, "swap-count=" + page.swapCount());
        putIfRead(read && readsSavedTags, PageField.SAVED_TAGS, wordIfSet(Flag.SAVED_TAGS));
    }

    /** Sets the data and the tags, or marks them as unread. */
    private void addContent(@Nullable Content content) {
        if (content == null) {
            words.remove(PageField.TAGS);
            words.remove(PageField.DATA);
            return;
        }
        words.put(PageField.TAGS, page.has(Flag.TAGGED_PTE) ? "tags=" + values(content, Content.Field.TAG) : "");
        words.put(PageField.DATA, "data=" + values(content, Content.Field.DATA));
    }

    /**
     * Formats the data or the tags of a page as runs of equal values. There is one value for each granule, the part of
     * a page that has one tag. For example, {@code 7*2,1,0...} is 7 in two granules, 1 in the next, and 0 up to the
     * end. After the first few runs, a hash stands for the rest.
     */
    static String values(Content content, Content.Field field) {
        List<String> runs = new ArrayList<>();
        int start = 0;
        for (int end = 1; end <= Content.GRANULES; end++) {
            int value = content.get(field, start);
            if (end == Content.GRANULES || content.get(field, end) != value) {
                int length = end - start;
                // TORN stands for a granule whose bytes match no value that a program can store.
                String run = value == Content.TORN ? "mixed" : Integer.toString(value);
                if (length > 1) {
                    run += end == Content.GRANULES ? "..." : "*" + length;
                }
                runs.add(run);
                start = end;
            }
        }
        if (runs.size() <= RUNS_SHOWN) {
            return String.join(",", runs);
        }
        return String.join(",", runs.subList(0, RUNS_SHOWN)) + ",#"
                + Integer.toHexString(runs.toString().hashCode());
    }

    /** The page's frame as the plugin has read it, or null. */
    private GuestState.@Nullable Frame pluginFrame() {
        return pluginState == null
                ? null
                : pluginState.frames().stream()
                        .filter(frame -> frame.pfn() == frameOrEntry)
                        .findFirst()
                        .orElse(null);
    }

    private boolean isSwapEntry() {
        return procfs.has("swapped") && swapType() < SWAP_TYPES;
    }

    /** The swap type in the low bits of a swap entry, which tells its device. */
    private long swapType() {
        return frameOrEntry % (1 << TYPE_BITS);
    }

    /** The model's word for a flag if the page has it, and else an empty word. */
    private String wordIfSet(Flag flag) {
        return page.has(flag) ? flag.text() : "";
    }

    /** The name of a flag if procfs shows it, and else an empty word. */
    private String procfsFlag(String name) {
        return procfs.has(name) ? name : "";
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
