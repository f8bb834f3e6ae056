package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.model.script.page.PageSummary;
import dev.pagetwin.checker.model.script.page.PageSummary.Flag;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Describes a {@link ProbedPage} with a short word for each {@link PageField}, such as {@code mapcount=2}. A field that
 * the QEMU plugin could not read is <i>unread</i>, and is not compared between kernels.
 */
final class PageWords {
    private final ProbedPage page;

    private final PageSummary decoded;

    private final boolean canReadSavedTags;

    private final Description description = new Description();

    PageWords(ProbedPage page, boolean canReadSavedTags) {
        this.page = page;
        this.decoded = page.modelPage();
        this.canReadSavedTags = canReadSavedTags;
    }

    /** {@code content} is null if it was not read. */
    PageReading describe(Vma vma, @Nullable Content content) {
        addPte();
        description.set(PageField.BACKING, kindOfFolio());
        if (hasRawFlag("present")) {
            return describePresentPage(content);
        }
        if (page.isSwapEntry()) {
            return describeSwapEntry();
        }
        if (vma.fileBacked() && !hasRawFlag("resident")) {
            // This may be a shmem page in swap, whose entry is in the page cache, which the plugin does not read.
            markSlotUnread();
        }
        return description.toReading(/* frame= */ "", /* slot= */ "");
    }

    private PageReading describePresentPage(@Nullable Content content) {
        if (!isZeroPage()) {
            addFolio();
        }
        addContent(content);
        String slot = "";
        if (hasRawFlag("swapcache")) {
            // Only the plugin can tell which slot a page in the swap cache has.
            GuestState.Frame pluginFrame = page.pluginFrame();
            if (pluginFrame != null && pluginFrame.slot() != GuestState.NO_SLOT) {
                slot = GuestState.Slot.name(pluginFrame.slot());
                addSlot();
            } else {
                markSlotUnread();
            }
        }
        String frame = "0x" + Long.toHexString(page.pfnOrSwapEntry());
        return description.toReading(frame, slot);
    }

    private PageReading describeSwapEntry() {
        if (page.wasFoundByPlugin()) {
            addDecodedFlag(PageField.EXCLUSIVE_ENTRY, Flag.EXCLUSIVE);
            addSlot();
        } else {
            description.markUnread(PageField.EXCLUSIVE_ENTRY);
            markSlotUnread();
        }
        return description.toReading(/* frame= */ "", page.swapSlot());
    }

    private void addPte() {
        // A migration entry, for example, has the format of a swap entry, but names no swap device.
        boolean isNonSwapEntry = decoded.pte() == PageSummary.Entry.SWAP_ENTRY && !page.isSwapEntry();
        description.set(PageField.ENTRY, isNonSwapEntry ? "non-swap-entry" : page.modelKindOfPte());

        boolean isPmdMapping = hasRawFlag("block"); // arm64's term
        // A PMD can have the contiguous bit too, but that is not contpte.
        if (hasRawFlag("cont") && !isPmdMapping) {
            description.set(PageField.BLOCK, "contpte");
        } else {
            addDecodedFlag(PageField.BLOCK, Flag.PMD);
        }

        addDecodedFlag(PageField.TAGGED_PTE, Flag.TAGGED_PTE);
        // arm64 marks a writable PTE as dirty by clearing its read-only bit.
        boolean hardwareDirty = hasRawFlag("write") && !hasRawFlag("read-only");
        description.setFlag(PageField.DIRTY_PTE, "dirty", hardwareDirty || hasRawFlag("sw-dirty"));
        description.setFlag(PageField.OLD, "old", hasRawFlag("valid") && !hasRawFlag("young"));
        description.setFlag(PageField.UFFD_WP, "uffd-wp", hasRawFlag("uffd-wp"));
    }

    private String kindOfFolio() {
        if (!hasRawFlag("present") || isZeroPage()) {
            return decoded.folio() == PageSummary.Backing.NO_FOLIO ? "" : page.modelKindOfFolio();
        }
        GuestState.Frame pluginFrame = page.pluginFrame();
        boolean isMappedAfterFree = pluginFrame != null && pluginFrame.is(GuestState.Flag.FREE);
        if (isMappedAfterFree) {
            return "free";
        }
        boolean isHugetlb = hasRawFlag("huge");
        if (isHugetlb) {
            return "hugetlb";
        }
        boolean isPteSpecial = hasRawFlag("special");
        if (isPteSpecial) {
            return "special";
        }
        // The model has no word for the pages of an ordinary file.
        boolean isAnonOrShmem = hasRawFlag("anon") || hasRawFlag("swapbacked");
        return isAnonOrShmem ? page.modelKindOfFolio() : "file";
    }

    private void addFolio() {
        description.setFlag(PageField.ORDER, "order=" + page.folioOrder(), decoded.has(Flag.LARGE));
        boolean pluginHasReadFrame = page.pluginFrame() != null;
        addDecodedFlagIfRead(PageField.EXCLUSIVE_PAGE, Flag.EXCLUSIVE, pluginHasReadFrame);
        // For a tail page, kpageflags may show the head page's PG_mte_tagged. Only the plugin sees the tail's own flag.
        addDecodedFlagIfRead(PageField.MTE_TAGGED, Flag.MTE_TAGGED, pluginHasReadFrame || !hasRawFlag("tail"));
        description.setFlag(PageField.DIRTY_FOLIO, "dirty", hasRawFlag("dirty"));
        description.setFlag(PageField.MLOCKED, "mlocked", hasRawFlag("mlocked"));
        description.setFlag(PageField.SWAP_CACHE, Flag.SWAP_CACHE.text(), hasRawFlag("swapcache"));
        description.set(PageField.MAPCOUNT, "mapcount=" + decoded.mapcount());
    }

    private void addContent(@Nullable Content content) {
        if (content == null) {
            description.markUnread(PageField.TAGS);
            description.markUnread(PageField.DATA);
            return;
        }
        if (decoded.has(Flag.TAGGED_PTE)) {
            description.set(PageField.TAGS, "tags=" + ContentText.of(content, Content.Field.TAG));
        }
        description.set(PageField.DATA, "data=" + ContentText.of(content, Content.Field.DATA));
    }

    private void addSlot() {
        description.set(PageField.SWAP_COUNT, "swap-count=" + decoded.swapCount());
        addDecodedFlagIfRead(PageField.SAVED_TAGS, Flag.SAVED_TAGS, canReadSavedTags);
    }

    private void markSlotUnread() {
        description.markUnread(PageField.SWAP_COUNT);
        description.markUnread(PageField.SAVED_TAGS);
    }

    private void addDecodedFlagIfRead(PageField field, Flag flag, boolean wasRead) {
        if (wasRead) {
            addDecodedFlag(field, flag);
        } else {
            description.markUnread(field);
        }
    }

    private void addDecodedFlag(PageField field, Flag flag) {
        description.setFlag(field, flag.text(), decoded.has(flag));
    }

    private boolean isZeroPage() {
        return decoded.folio() == PageSummary.Backing.ZERO_PAGE;
    }

    private boolean hasRawFlag(String name) {
        return page.flags().has(name);
    }

    private static final class Description {
        private final Map<PageField, String> words = PageReading.allFieldsClear();

        void set(PageField field, String word) {
            words.put(field, word);
        }

        void setFlag(PageField field, String word, boolean isSet) {
            words.put(field, isSet ? word : "");
        }

        void markUnread(PageField field) {
            words.remove(field);
        }

        PageReading toReading(String frame, String slot) {
            return new PageReading(words, frame, slot);
        }
    }

    /** Formats the data or the tags of a page in a few characters, for a {@link StateTable}. */
    static final class ContentText {
        private static final int RUNS_SHOWN = 3;

        private ContentText() {}

        /**
         * Formats runs of equal granules: {@code 7*2,1,0...} is 7 in two granules, 1 in the next, and 0 up to the end.
         * After the first few runs, a hash stands for the rest.
         */
        static String of(Content content, Content.Field field) {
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
    }
}
