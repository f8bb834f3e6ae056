package dev.pagetwin.impl.page;

import dev.pagetwin.impl.FreeListener;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.SparseIntArray;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.TagState;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The physical memory: all page frames, each with its {@code struct page}, its data and its tags. One value, 0 to 15,
 * stands for the whole data of a page. In an array named {@code packed}, tags are stored two to a byte. Freeing a frame
 * zeroes its data but, as on hardware, leaves stale tags. Only the flag {@code PG_mte_tagged} says whether the tags are
 * valid.
 *
 * <p>The head page holds the folio's refcount, lock, dirty flag, swap cache slot and migration destination. The
 * accessors for these fields accept any page of the folio. Mapcounts, data and tags are per page.
 *
 * <p>For example, an order-2 folio in the frames 4 to 7, in the swap cache at slot 8, with two pages mapped:
 *
 * <pre>
 * PFN        4    5    6    7
 * order      2    2    2    2    in every page, so that head(6) can round down to 4
 * refcount   6    0    0    0    4 for the swap cache and 2 for the PTEs; refcount(6) returns 6
 * mapcount   1    1    0    0
 * slot       8    -    -    -    slot(6) returns 8 + 2
 * </pre>
 */
public final class Frames {
    private static final FolioLock[] LOCKS = FolioLock.values();

    private final FrameWords structPages;

    private final long[] words;

    private final SparseIntArray pincount;

    private final SparseIntArray migrationTo;

    private final TagMemory tags;

    /**
     * Whether the tags of a page are stored in another frame, which the kernel may also lend out for data. A write of
     * tags can then corrupt data, and the other way round.
     */
    private final boolean hasDynamicTagStorage;

    private final TagStorageFrames tagStorage;

    private @Nullable HardwareListener listener;

    private @Nullable FreeListener freeListener;

    /** @throws IllegalArgumentException if the machine's highest swap slot does not fit in a word's slot field */
    public Frames(Geometry geometry) {
        int frameCount = geometry.frames();
        structPages = new FrameWords(frameCount, geometry.thresholds());
        words = structPages.words;
        pincount = new SparseIntArray(frameCount, /* defaultValue= */ 0, geometry.thresholds());
        migrationTo = new SparseIntArray(frameCount, Ids.NO_PFN, geometry.thresholds());
        tags = TagMemory.create(geometry);
        hasDynamicTagStorage = !geometry.regions().isEmpty();
        tagStorage = new TagStorageFrames(geometry, structPages, tags);
        if (geometry.slots() - 1 > FrameWords.LAST_SLOT) {
            throw new IllegalArgumentException(
                    geometry.slots() + " slots, expected " + (FrameWords.LAST_SLOT + 1) + " at most");
        }
    }

    public void setListener(@Nullable HardwareListener value) {
        listener = value;
    }

    public void setFreeListener(FreeListener value) {
        freeListener = value;
    }

    public @Nullable FreeListener freeListener() {
        return freeListener;
    }

    // ---- allocation and references

    public boolean isFree(@PfnNo int pfn) {
        return !hasFlag(pfn, FrameWord.ALLOCATED);
    }

    /**
     * Allocates a frame with one reference and zeroed data. Keeps any tag flags that the last owner has left, so that
     * the checker notices if the kernel forgets to clear them.
     */
    public void allocate(@PfnNo int pfn) {
        if (listener != null) {
            listener.allocated(pfn);
        }
        structPages.keepOnly(pfn, ~(FrameWords.DATA | FrameWords.COUNTS));
        words[pfn] |= FrameWord.ALLOCATED | FrameWords.ONE_REFERENCE;
        setData(pfn, 0);
    }

    /** {@code prep_compound_page}: forms a folio of this order, with one reference, from newly allocated frames. */
    public void prepCompound(@PfnNo int pfn, int order) {
        structPages.setOrder(pfn, order);
        for (int i = 1; i < (1 << order); i++) {
            structPages.setOrder(pfn + i, order);
            // A tail page has no refcount of its own.
            structPages.setCount(pfn + i, FrameWords.REFCOUNT_SHIFT, 0);
        }
    }

    /**
     * Splits the folio with the head page {@code pfn} into folios of this order. Each new folio gets one reference, for
     * the task that does the split. If the folio is in the swap cache, each new folio also gets one reference for each
     * of its pages.
     */
    public void split(@PfnNo int pfn, int order) {
        int size = 1 << order;
        int swapCacheRefs = inSwapCache(pfn) ? size : 0;
        for (int i = pages(pfn) - 1; i >= 0; i--) {
            structPages.setOrder(pfn + i, order);
            boolean becomesHead = i > 0 && i % size == 0;
            if (becomesHead) {
                // The new head takes its share of the swap cache's references from the old head.
                structPages.setCount(pfn + i, FrameWords.REFCOUNT_SHIFT, 1 + swapCacheRefs);
                addToRefcount(pfn, -swapCacheRefs);
            }
        }
    }

    /** Frees a frame without clearing its tag flags. */
    public void release(@PfnNo int pfn) {
        structPages.keepOnly(pfn, FrameWord.MTE_BITS);
        pincount.set(pfn, 0);
        migrationTo.set(pfn, Ids.NO_PFN);
        if (freeListener != null) {
            freeListener.frameFreed(pfn);
        }
    }

    /** The folio's head page, or the frame itself if it is free. */
    public @PfnNo int head(@PfnNo int pfn) {
        int alignmentMask = -1 << structPages.order(pfn);
        return Ids.pfn(pfn & alignmentMask);
    }

    public int order(@PfnNo int pfn) {
        return structPages.order(pfn);
    }

    public boolean large(@PfnNo int pfn) {
        return order(pfn) > 0;
    }

    /** {@code folio_nr_pages}. */
    public int pages(@PfnNo int pfn) {
        return 1 << structPages.order(pfn);
    }

    public int refcount(@PfnNo int pfn) {
        return structPages.count(head(pfn), FrameWords.REFCOUNT_SHIFT);
    }

    /** {@code folio_get}. */
    public void get(@PfnNo int pfn) {
        addToRefcount(head(pfn), 1);
    }

    /** {@code folio_put_testzero}: drops a reference and returns whether it was the last. */
    public boolean putTestZero(@PfnNo int pfn) {
        return addToRefcount(head(pfn), -1) == 0;
    }

    public int mapcount(@PfnNo int pfn) {
        return structPages.count(pfn, FrameWords.MAPCOUNT_SHIFT);
    }

    /** How many PTEs map a page of the folio ({@code folio_mapcount}). */
    public int folioMapcount(@PfnNo int pfn) {
        int mappings = 0;
        for (int i = 0; i < pages(pfn); i++) {
            mappings += structPages.count(head(pfn) + i, FrameWords.MAPCOUNT_SHIFT);
        }
        return mappings;
    }

    /** {@code folio_add_anon_rmap}: increments the mapcount. */
    public void addRmap(@PfnNo int pfn) {
        addToMapcount(pfn, 1);
    }

    /** {@code folio_remove_rmap}: decrements the mapcount, and clears {@code PageAnonExclusive} at zero. */
    public void removeRmap(@PfnNo int pfn) {
        if (addToMapcount(pfn, -1) == 0) {
            setFlag(pfn, FrameWord.ANON_EXCLUSIVE, false);
        }
    }

    /** {@code PageAnonExclusive}. */
    public boolean anonExclusive(@PfnNo int pfn) {
        return hasFlag(pfn, FrameWord.ANON_EXCLUSIVE);
    }

    public void setAnonExclusive(@PfnNo int pfn, boolean value) {
        setFlag(pfn, FrameWord.ANON_EXCLUSIVE, value);
    }

    public int pincount(@PfnNo int pfn) {
        return pincount.get(head(pfn));
    }

    /**
     * Changes the pin count: {@code delta} is 1 to pin ({@code try_grab_page}) and -1 to unpin. The caller adjusts the
     * refcount.
     */
    public void addPin(@PfnNo int pfn, int delta) {
        pincount.set(head(pfn), pincount(pfn) + delta);
    }

    // ---- folio state

    public FolioLock lock(@PfnNo int pfn) {
        return LOCKS[structPages.lock(head(pfn))];
    }

    public boolean locked(@PfnNo int pfn) {
        return lock(pfn) != FolioLock.NONE;
    }

    public void setLock(@PfnNo int pfn, FolioLock value) {
        structPages.setLock(head(pfn), value.ordinal());
    }

    /** {@code folio_test_dirty}. */
    public boolean dirty(@PfnNo int pfn) {
        return hasFlag(head(pfn), FrameWord.DIRTY);
    }

    public void setDirty(@PfnNo int pfn, boolean value) {
        setFlag(head(pfn), FrameWord.DIRTY, value);
    }

    /**
     * Whether the folio was freed with {@code MADV_FREE} (it lacks {@code PG_swapbacked}), so reclaim may discard it.
     */
    public boolean lazyFree(@PfnNo int pfn) {
        return hasFlag(head(pfn), FrameWord.LAZY_FREE);
    }

    public void setLazyFree(@PfnNo int pfn, boolean value) {
        setFlag(head(pfn), FrameWord.LAZY_FREE, value);
    }

    /** {@code PageKsm}. */
    public boolean ksm(@PfnNo int pfn) {
        return hasFlag(pfn, FrameWord.KSM);
    }

    public void setKsm(@PfnNo int pfn, boolean value) {
        setFlag(pfn, FrameWord.KSM, value);
    }

    public boolean writeback(@PfnNo int pfn) {
        return hasFlag(head(pfn), FrameWord.WRITEBACK);
    }

    public void setWriteback(@PfnNo int pfn, boolean value) {
        setFlag(head(pfn), FrameWord.WRITEBACK, value);
    }

    /** The slot of a page in the swap cache ({@code page_private}), or {@link Ids#NO_SLOT}. */
    public @SlotNo int slot(@PfnNo int pfn) {
        int slotOfHead = structPages.slot(head(pfn));
        // The pages of a folio have consecutive slots.
        return slotOfHead == Ids.NO_SLOT ? Ids.NO_SLOT : Ids.slot(slotOfHead + pfn - head(pfn));
    }

    /** Sets the swap cache slot of the head page. Tail pages use the following slots. */
    public void setSlot(@PfnNo int pfn, @SlotNo int value) {
        structPages.setSlot(head(pfn), value);
    }

    public boolean inSwapCache(@PfnNo int pfn) {
        // The field holds the slot plus 1, so 0 means no slot.
        return (words[head(pfn)] & FrameWords.SLOT) != 0;
    }

    public int data(@PfnNo int pfn) {
        return structPages.data(pfn);
    }

    public void setData(@PfnNo int pfn, int value) {
        structPages.setData(pfn, value);
        if (hasDynamicTagStorage) {
            tagStorage.afterDataWrite(pfn, listener);
        }
    }

    // ---- migration

    public @PfnNo int migrationTo(@PfnNo int pfn) {
        int destinationHead = migrationTo.get(head(pfn));
        return destinationHead == Ids.NO_PFN ? Ids.NO_PFN : Ids.pfn(destinationHead + pfn - head(pfn));
    }

    public boolean moved(@PfnNo int pfn) {
        // On the destination of a migration, the same bit means AWAITS_COPY.
        return hasFlag(head(pfn), FrameWord.MOVED) && lock(pfn) != FolioLock.DESTINATION;
    }

    public boolean awaitsCopy(@PfnNo int pfn) {
        @PfnNo int to = migrationTo(head(pfn));
        return to != Ids.NO_PFN && hasFlag(to, FrameWord.AWAITS_COPY);
    }

    /**
     * Sets or clears {@code AWAITS_COPY} on {@code to}, the head page of a migration destination. Clear the flag before
     * unlocking the destination: {@link #moved} recognises a destination by its lock, and would misread the bit.
     */
    public void setAwaitsCopy(@PfnNo int to, boolean value) {
        setFlag(to, FrameWord.AWAITS_COPY, value);
    }

    /** @param to the head page of the destination, or {@link Ids#NO_PFN} */
    public void setMigrationTo(@PfnNo int pfn, @PfnNo int to, boolean moved) {
        migrationTo.set(head(pfn), to);
        setFlag(head(pfn), FrameWord.MOVED, moved);
    }

    // ---- tags

    /** The raw tag memory of a granule, regardless of {@code PG_mte_tagged}. */
    public int tag(@PfnNo int pfn, int granule) {
        return tags.get(pfn, granule);
    }

    /** A store to one tag, by user space or by ptrace. */
    public void setTag(@PfnNo int pfn, int granule, int tag) {
        tags.set(pfn, granule, tag);
        afterTagWrite(pfn);
    }

    /**
     * Sets all tags of the page, as user space would with one tag store for each granule. Unlike {@link #writeTags},
     * this does not tell the listener that the kernel has initialised the page's tags.
     */
    public void setTags(@PfnNo int pfn, byte[] packed) {
        tags.write(pfn, packed);
        afterTagWrite(pfn);
    }

    /** Changes the tags of a free frame behind the kernel's back, so no cache line gets dirty. */
    public void replaceStaleTags(@PfnNo int pfn, byte[] packed) {
        tags.write(pfn, packed);
    }

    /** Copies the page's tag memory out, packed ({@link Geometry#tagBytes} bytes). */
    public void readTags(@PfnNo int pfn, byte[] packed) {
        tags.read(pfn, packed);
    }

    /** A write by the kernel to all tags of the page. */
    public void writeTags(@PfnNo int pfn, byte[] packed) {
        tags.write(pfn, packed);
        reportTagsWritten(pfn);
    }

    public void zeroTags(@PfnNo int pfn) {
        tags.zero(pfn);
        reportTagsWritten(pfn);
    }

    public void copyTags(@PfnNo int to, @PfnNo int from) {
        tags.copy(to, from);
        reportTagsWritten(to);
    }

    private void reportTagsWritten(@PfnNo int pfn) {
        afterTagWrite(pfn);
        if (listener != null) {
            listener.tagsWritten(pfn);
        }
    }

    private void afterTagWrite(@PfnNo int pfn) {
        if (hasDynamicTagStorage) {
            tagStorage.afterTagWrite(pfn, listener);
        }
    }

    public TagMemory tagMemory() {
        return tags;
    }

    // ---- the flags that say whether the tags are valid

    public TagState tagState(@PfnNo int pfn) {
        if (hasFlag(pfn, FrameWord.MTE_TAGGED)) {
            return TagState.TAGGED;
        }
        return hasFlag(pfn, FrameWord.MTE_LOCK) ? TagState.LOCKED : TagState.UNTAGGED;
    }

    /** {@code PG_mte_tagged}: whether the tags of the page are valid. */
    public boolean tagged(@PfnNo int pfn) {
        return hasFlag(pfn, FrameWord.MTE_TAGGED);
    }

    /**
     * {@code set_page_mte_tagged}: sets {@code PG_mte_tagged}, and {@code PG_mte_lock} too. A task sets
     * {@code PG_mte_lock} to win the right to initialise the tags. The bit stays set, so that nobody does it again.
     */
    public void setTagged(@PfnNo int pfn) {
        setFlag(pfn, FrameWord.MTE_BITS, true);
        if (listener != null) {
            listener.flagSet(pfn);
        }
    }

    /**
     * Whether {@code PG_mte_lock} is set but {@code PG_mte_tagged} is not yet. Other tasks must then wait for the tags.
     */
    public boolean tagsLocked(@PfnNo int pfn) {
        return (words[pfn] & FrameWord.MTE_BITS) == FrameWord.MTE_LOCK;
    }

    /** {@code try_page_mte_tagging}: sets {@code PG_mte_lock} and returns whether it was clear. */
    public boolean tryTagLock(@PfnNo int pfn) {
        boolean acquired = !hasFlag(pfn, FrameWord.MTE_LOCK);
        setFlag(pfn, FrameWord.MTE_LOCK, true);
        return acquired;
    }

    /** Clears {@code PG_mte_tagged} and {@code PG_mte_lock}. The tags themselves stay. */
    public void clearTagFlags(@PfnNo int pfn) {
        setFlag(pfn, FrameWord.MTE_BITS, false);
    }

    // ---- dynamic tag storage

    /**
     * {@code page_tag_storage_reserved}: whether the frame that stores this page's tags has been reserved for them, so
     * that it is not lent out for data. This is unrelated to Linux's {@code PG_reserved}.
     */
    public boolean reserved(@PfnNo int pfn) {
        return tagStorage.isReserved(pfn);
    }

    public void setReserved(@PfnNo int pfn, boolean value) {
        tagStorage.setReserved(pfn, value);
    }

    /** Notes that all tag storage was set aside for tags at boot, so that writing tags needs no reservation. */
    public void carveOut() {
        tagStorage.carveOut();
    }

    // ---- shortcuts for bulk operations: loops that run a system call over many order-0 pages at once

    /** With a listener, bulk operations must avoid the shortcuts that would not notify it. */
    public boolean hasListener() {
        return listener != null;
    }

    public long[] words() {
        return words;
    }

    /** The bits of a word that a fast loop must find clear before it adds 1 to the counts, or subtracts 1. */
    public long highCounts() {
        return structPages.highCounts;
    }

    public boolean noneLarge() {
        return structPages.noneLarge();
    }

    /** Whether no page is pinned or has a migration destination, so that {@link #words} holds all page metadata. */
    public boolean noPinsOrMigrations() {
        return pincount.isAllDefault() && migrationTo.isAllDefault();
    }

    /**
     * Shares a page with the child of a fork: adds a reference and a mapping, and clears {@code PageAnonExclusive}.
     * Returns false and changes nothing if the folio is large, or if the page is exclusive and pinned, so that fork
     * must copy it.
     */
    public boolean tryShareWithChild(@PfnNo int pfn) {
        long word = words[pfn];
        boolean isLarge = (word & FrameWords.ORDER) != 0;
        boolean isExclusive = (word & FrameWord.ANON_EXCLUSIVE) != 0;
        if (isLarge || (isExclusive && pincount.get(pfn) > 0)) {
            return false;
        }
        words[pfn] = word & ~(long) FrameWord.ANON_EXCLUSIVE;
        if (structPages.canIncrementCounts(word)) {
            // Neither count will overflow its bit field, so one addition increments both counts.
            words[pfn] += FrameWords.ONE_REFERENCE + FrameWords.ONE_MAPPING;
        } else {
            addToRefcount(pfn, 1);
            addToMapcount(pfn, 1);
        }
        return true;
    }

    /** Shares {@code count} pages of one folio, which is not pinned, with the child of a fork. */
    public void shareWithChild(@PfnNo int first, int count) {
        for (int pfn = first; pfn < first + count; pfn++) {
            words[pfn] &= ~(long) FrameWord.ANON_EXCLUSIVE;
            addToMapcount(pfn, 1);
        }
        addToRefcount(head(first), count);
    }

    /** Returns whether the folio's last references are gone. */
    public boolean dropMappingsAndReferences(@PfnNo int head) {
        int pages = pages(head);
        for (int i = 0; i < pages; i++) {
            removeRmap(Ids.pfn(head + i));
        }
        return addToRefcount(head, -pages) == 0;
    }

    public boolean isSmallAndUncached(@PfnNo int pfn) {
        return (words[pfn] & (FrameWords.ORDER | FrameWords.SLOT)) == 0;
    }

    /** For an order-0 page. Returns whether its last reference is gone. */
    public boolean dropMappingAndReference(@PfnNo int pfn, boolean dirty) {
        boolean wasLastMapping = addToMapcount(pfn, -1) == 0;
        // A page that nobody maps is no longer exclusive to a process.
        long word = wasLastMapping ? words[pfn] & ~(long) FrameWord.ANON_EXCLUSIVE : words[pfn];
        words[pfn] = dirty ? word | FrameWord.DIRTY : word;
        return addToRefcount(pfn, -1) == 0;
    }

    // ---- single fields of a word

    /** Changes exactly this frame, which should be a head page. */
    private int addToRefcount(int pfn, int delta) {
        return structPages.addToCount(pfn, FrameWords.REFCOUNT_SHIFT, delta);
    }

    private int addToMapcount(int pfn, int delta) {
        return structPages.addToCount(pfn, FrameWords.MAPCOUNT_SHIFT, delta);
    }

    /** Whether the word of exactly this frame, not of its head page, has the flag bit. */
    private boolean hasFlag(@PfnNo int pfn, int flag) {
        return structPages.has(pfn, flag);
    }

    private void setFlag(@PfnNo int pfn, int flag, boolean value) {
        structPages.set(pfn, flag, value);
    }

    // ---- snapshots: saved copies of the state, to which the checker can return

    public void save(Snapshot.Writer out) {
        structPages.save(out);
        pincount.save(out);
        migrationTo.save(out);
        tags.save(out);
        tagStorage.save(out);
        if (listener != null) {
            // The listener tracks dirty cache lines, which are part of the machine's state.
            listener.save(out);
        }
    }

    public void load(Snapshot.Reader in) {
        structPages.load(in);
        pincount.load(in);
        migrationTo.load(in);
        tags.load(in);
        tagStorage.load(in);
        if (listener != null) {
            listener.load(in);
        }
    }
}
