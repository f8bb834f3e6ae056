package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.linux.guest.observe.ObservedPage;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.conform.GuestPages;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.model.script.page.AbstractPage;
import dev.pagetwin.checker.model.script.page.AbstractPage.Flag;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Puts a page into words: those of {@link AbstractPage}, and a few for what that leaves out, such as dirty bits and
 * content.
 */
final class PageWords {
    /** In pagemap, a swap entry has its type in the low bits, and its offset above them. */
    private static final int TYPE_BITS = 5;

    /** The guest has fewer swap devices. Higher types are markers, and migration and hwpoison entries. */
    private static final int SWAP_TYPES = 16;

    /** The runs of equal granules that are spelled out. */
    private static final int RUNS_SHOWN = 3;

    private final Map<PageField, String> words = blank();
    private final PageState procfs;
    private final long frameOrEntry;
    private final String order;
    private final AbstractPage page;

    /** The plugin's reading, or null if it lacks this page. */
    private final @Nullable GuestState state;

    /** Takes the page that call {@code index} of a program has observed with {@code view=each}. */
    PageWords(Program program, Trace trace, int index, int pageSize) {
        Call call = program.calls().get(index - 1);
        int basePage = call.va() << program.setup().get(Arg.HUGETLB);
        long[] descriptors = trace.pageTables(index);
        if (trace.pageStates(index) == null || descriptors == null || basePage >= descriptors.length) {
            throw new GuestException("the guest did not report page " + call.va());
        }
        this.procfs = PageState.of(program, trace, index).get(0);
        long descriptor = descriptors[basePage];
        GuestState read = trace.states().get(index);
        AbstractPage complete = read == null ? null : GuestPages.find(read, procfs, descriptor, pageSize);
        this.order = ObservedPage.of(program, trace, index).get(0).mappedOrder();
        this.frameOrEntry = PageState.frameOrSwapEntry(trace, index);
        this.page = complete == null ? GuestPages.fromProcfs(procfs, descriptor) : complete;
        this.state = complete == null ? null : read;
    }

    /** Whether a load would find the page as it is, without a fault that brings it in. */
    boolean isReadable() {
        return procfs.has("valid") && procfs.has("user");
    }

    /** Returns the words for this page of a VMA. {@code content} is null if it was not read. */
    PageReading reading(Vma vma, @Nullable Content content, boolean readsSavedTags) {
        addPte();
        String frame = "";
        String slot = "";
        if (procfs.has("present")) {
            GuestState.Frame mapped = frame();
            frame = "0x" + Long.toHexString(frameOrEntry);
            addFolio(mapped);
            addContent(content);
            if (procfs.has("swapcache")) {
                boolean slotRead = mapped != null && mapped.slot() != GuestState.NO_SLOT;
                slot = mapped != null && slotRead ? GuestState.Slot.name(mapped.slot()) : "";
                addSlot(slotRead, readsSavedTags);
            }
        } else if (isSwapEntry()) {
            slot = swapType() + ":" + (frameOrEntry >> TYPE_BITS);
            putIfRead(state != null, PageField.EXCLUSIVE_ENTRY, word(Flag.EXCLUSIVE));
            addSlot(state != null, readsSavedTags);
        } else if (vma.fileBacked() && !procfs.has("resident")) {
            // Shmem keeps its swap entries in the page cache, which the plugin does not read.
            addSlot(false, false);
        }
        return new PageReading(words, frame, slot);
    }

    /** The slots of a state that keep a count or saved tags for no PTE. */
    static PageReading leakedSlots(GuestState state, boolean readsSavedTags) {
        List<GuestState.Slot> leaked =
                state.slots().stream().filter(slot -> isLeaked(slot, state)).toList();
        Map<PageField, String> words = blank();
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
        return new PageReading(words, "", name);
    }

    private static boolean isLeaked(GuestState.Slot slot, GuestState state) {
        boolean inPte = state.mappings().stream().anyMatch(mapping -> mapping.slot() == slot.entry());
        return !inPte
                && (slot.use() == GuestState.Use.COUNTED || slot.use() == GuestState.Use.FREE && slot.savedTags());
    }

    private static Map<PageField, String> blank() {
        Map<PageField, String> words = new EnumMap<>(PageField.class);
        for (PageField field : PageField.values()) {
            words.put(field, "");
        }
        return words;
    }

    private void addPte() {
        boolean marker = page.pte() == AbstractPage.Entry.SWAP_ENTRY && !isSwapEntry();
        words.put(PageField.ENTRY, marker ? "non-swap-entry" : page.words().get(0));
        words.put(PageField.BLOCK, procfs.has("cont") && !procfs.has("block") ? "contpte" : word(Flag.PMD));
        words.put(PageField.TAGGED_PTE, word(Flag.TAGGED_PTE));
        boolean hardwareDirty = procfs.has("write") && !procfs.has("read-only");
        words.put(PageField.DIRTY_PTE, hardwareDirty || procfs.has("sw-dirty") ? "dirty" : "");
        words.put(PageField.OLD, procfs.has("valid") && !procfs.has("young") ? "old" : "");
        words.put(PageField.UFFD_WP, bit("uffd-wp"));
        words.put(
                PageField.BACKING,
                page.folio() == AbstractPage.Backing.NO_FOLIO
                        ? ""
                        : page.words().get(1));
    }

    private void addFolio(GuestState.@Nullable Frame frame) {
        if (page.folio() == AbstractPage.Backing.ZERO_PAGE) {
            return;
        }
        words.put(PageField.BACKING, backing(frame));
        words.put(PageField.ORDER, page.has(Flag.LARGE) ? "order=" + order : "");
        putIfRead(frame != null, PageField.EXCLUSIVE_PAGE, word(Flag.EXCLUSIVE));
        // For a tail page, kpageflags may have the flag of the head.
        putIfRead(frame != null || !procfs.has("tail"), PageField.MTE_TAGGED, word(Flag.MTE_TAGGED));
        words.put(PageField.DIRTY_FOLIO, bit("dirty"));
        words.put(PageField.MLOCKED, bit("mlocked"));
        words.put(PageField.SWAP_CACHE, procfs.has("swapcache") ? Flag.SWAP_CACHE.text() : "");
        words.put(PageField.MAPCOUNT, "mapcount=" + page.mapcount());
    }

    /** A kernel has more kinds of folio than the model, and a wrong one may map a page that it has freed. */
    private String backing(GuestState.@Nullable Frame frame) {
        if (frame != null && frame.is(GuestState.Flag.FREE)) {
            return "free";
        }
        if (procfs.has("huge")) {
            return "hugetlb";
        }
        if (procfs.has("special")) {
            return "special";
        }
        return procfs.has("anon") || procfs.has("swapbacked") ? page.words().get(1) : "file";
    }

    private void addSlot(boolean read, boolean readsSavedTags) {
        putIfRead(read, PageField.SWAP_COUNT, "swap-count=" + page.swapCount());
        putIfRead(read && readsSavedTags, PageField.SAVED_TAGS, word(Flag.SAVED_TAGS));
    }

    private void addContent(@Nullable Content content) {
        if (content == null) {
            words.remove(PageField.TAGS);
            words.remove(PageField.DATA);
            return;
        }
        words.put(PageField.TAGS, page.has(Flag.TAGGED_PTE) ? "tags=" + values(content, Content.Field.TAG) : "");
        words.put(PageField.DATA, "data=" + values(content, Content.Field.DATA));
    }

    /** The values of all granules, such as {@code 7*2,1,0...}. After the first few runs, a hash stands for the rest. */
    static String values(Content content, Content.Field field) {
        List<String> runs = new ArrayList<>();
        int start = 0;
        for (int end = 1; end <= Content.GRANULES; end++) {
            int value = content.get(field, start);
            if (end == Content.GRANULES || content.get(field, end) != value) {
                int length = end - start;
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

    private GuestState.@Nullable Frame frame() {
        return state == null
                ? null
                : state.frames().stream()
                        .filter(frame -> frame.pfn() == frameOrEntry)
                        .findFirst()
                        .orElse(null);
    }

    private boolean isSwapEntry() {
        return procfs.has("swapped") && swapType() < SWAP_TYPES;
    }

    private long swapType() {
        return frameOrEntry % (1 << TYPE_BITS);
    }

    private String word(Flag flag) {
        return page.has(flag) ? flag.text() : "";
    }

    private String bit(String name) {
        return procfs.has(name) ? name : "";
    }

    private void putIfRead(boolean read, PageField field, String word) {
        if (read) {
            words.put(field, word);
        } else {
            words.remove(field);
        }
    }
}
