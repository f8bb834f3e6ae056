package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.model.script.page.AbstractPage;
import dev.pagetwin.checker.model.script.page.AbstractPage.Flag;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Describes one page of a real kernel for a {@link StateTable}: a short word for each {@link PageField}, such as
 * {@code writable}, {@code dirty} or {@code mapcount=2}. The input is a {@link ProbedPage}.
 *
 * <p>Most of the input comes from procfs and the page tables. Some details, such as swap counts, are known only if our
 * QEMU plugin could read them from the kernel's memory. Otherwise their fields are marked as <i>unread</i>.
 */
final class PageWords {
    /**
     * The description so far, which the {@code add} methods fill. A flag that is clear has the empty string. A field
     * that could not be read is removed from the map.
     */
    private final Map<PageField, String> words = PageReading.allFieldsClear();

    private final ProbedPage page;

    /** The flags from pagemap, kpageflags and the hardware PTE, by name. */
    private final PageState flags;

    /** The page in the terms of pagetwin's Java model of the kernel. Most words are the model's. */
    private final AbstractPage modelPage;

    /** Whether the plugin can read the tags that this kernel has saved for a page in swap. */
    private final boolean canReadSavedTags;

    PageWords(ProbedPage page, boolean canReadSavedTags) {
        this.page = page;
        this.flags = page.flags();
        this.modelPage = page.modelPage();
        this.canReadSavedTags = canReadSavedTags;
    }

    /**
     * Returns the description of this page.
     *
     * @param vma the VMA that contains the page
     * @param content the page's data and tags; null if they were not read
     */
    PageReading describe(Vma vma, @Nullable Content content) {
        addPte();
        if (flags.has("present")) {
            return describePresentPage(content);
        }
        if (page.isSwapEntry()) {
            return describeSwapEntry();
        }
        if (vma.fileBacked() && !flags.has("resident")) {
            // A file page that is not in memory may be a shmem page in swap. Shmem keeps its swap entries in the page
            // cache, which the plugin does not read. So mark the slot's fields as unread, and not as clear.
            markSlotUnread();
        }
        return new PageReading(words, /* frame= */ "", /* slot= */ "");
    }

    private PageReading describePresentPage(@Nullable Content content) {
        GuestState.Frame pluginFrame = page.pluginFrame();
        addFolio(pluginFrame);
        addContent(content);
        String slot = "";
        if (flags.has("swapcache")) {
            // Only the plugin can tell which slot a page in the swap cache has.
            if (pluginFrame != null && pluginFrame.slot() != GuestState.NO_SLOT) {
                slot = GuestState.Slot.name(pluginFrame.slot());
                addSlot();
            } else {
                markSlotUnread();
            }
        }
        String frame = "0x" + Long.toHexString(page.pfnOrSwapEntry());
        return new PageReading(words, frame, slot);
    }

    private PageReading describeSwapEntry() {
        putIfRead(page.wasFoundByPlugin(), PageField.EXCLUSIVE_ENTRY, modelWordIfSet(Flag.EXCLUSIVE));
        if (page.wasFoundByPlugin()) {
            addSlot();
        } else {
            markSlotUnread();
        }
        return new PageReading(words, /* frame= */ "", page.swapSlot());
    }

    /** Sets the fields that describe the PTE. */
    private void addPte() {
        // A migration entry, for example, has the format of a swap entry, but names no swap device.
        boolean isNonSwapEntry = modelPage.pte() == AbstractPage.Entry.SWAP_ENTRY && !page.isSwapEntry();
        words.put(PageField.ENTRY, isNonSwapEntry ? "non-swap-entry" : page.modelKindOfPte());
        // The flag "block" means a PMD mapping. A PMD can have the contiguous bit too, but that is not contpte.
        boolean isContpte = flags.has("cont") && !flags.has("block");
        words.put(PageField.BLOCK, isContpte ? "contpte" : modelWordIfSet(Flag.PMD));
        words.put(PageField.TAGGED_PTE, modelWordIfSet(Flag.TAGGED_PTE));
        // arm64 marks a writable PTE as dirty by clearing its read-only bit.
        boolean hardwareDirty = flags.has("write") && !flags.has("read-only");
        words.put(PageField.DIRTY_PTE, hardwareDirty || flags.has("sw-dirty") ? "dirty" : "");
        words.put(PageField.OLD, flags.has("valid") && !flags.has("young") ? "old" : "");
        words.put(PageField.UFFD_WP, flagNameIfSet("uffd-wp"));
        boolean hasNoFolio = modelPage.folio() == AbstractPage.Backing.NO_FOLIO;
        // For a present page, addFolio may replace this word with a more exact one.
        words.put(PageField.BACKING, hasNoFolio ? "" : page.modelKindOfFolio());
    }

    /** Sets the fields that describe the mapped folio. {@code frame} is the plugin's reading of it, or null. */
    private void addFolio(GuestState.@Nullable Frame frame) {
        if (modelPage.folio() == AbstractPage.Backing.ZERO_PAGE) {
            return;
        }
        words.put(PageField.BACKING, kindOfFolio(frame));
        words.put(PageField.ORDER, modelPage.has(Flag.LARGE) ? "order=" + page.folioOrder() : "");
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
        return flags.has("anon") || flags.has("swapbacked") ? page.modelKindOfFolio() : "file";
    }

    private void addSlot() {
        words.put(PageField.SWAP_COUNT, "swap-count=" + modelPage.swapCount());
        putIfRead(canReadSavedTags, PageField.SAVED_TAGS, modelWordIfSet(Flag.SAVED_TAGS));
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
