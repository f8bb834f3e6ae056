package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.Substitution;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.mte.Mte;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the user's C code as the MTE tag store, and its {@code copy_highpage} and {@code mte_sync_tags} if it has them.
 * A hook that takes one page is called for each page of a folio, which the report notes as a {@link Substitution}. The
 * exception is {@code arch_prepare_to_swap}, which is always called once per folio.
 */
class StoreInC extends Mte {
    private final SourceCompiler compiler;

    private final boolean savesFolios;

    private final boolean restoresFolios;

    /** Created on first use, when the model's size is known. */
    private @MonotonicNonNull TagCalls cFunctions;

    /** Replaced by a cache of the right size when {@link #cFunctions} is created. */
    private SavedTagsCache cache = new SavedTagsCache(/* slots= */ 0);

    private boolean reportsLeaks = true;

    StoreInC(SourceCompiler compiler) {
        this.compiler = compiler;
        Map<String, String> functions = compiler.functionSignatures();
        this.savesFolios = savesWholeFolios(functions);
        this.restoresFolios =
                EntryPoints.takesFolio(functions, "arch_swap_restore", /* fallback= */ "mte_restore_tags");
    }

    private static boolean savesWholeFolios(Map<String, String> functions) {
        if (functions.containsKey("arch_prepare_to_swap")) {
            return true; // in some kernels it takes a page, but core mm still calls it only once per folio
        }
        // Without that hook, pagetwin calls mte_save_tags in its place.
        return EntryPoints.takesFolio(functions, "arch_prepare_to_swap", /* fallback= */ "mte_save_tags");
    }

    /** Whether the C code defines a tag store, rather than only functions for resident pages. */
    static boolean isDefinedBy(SourceCompiler compiler) {
        return compiler.functionSignatures().containsKey("mte_save_tags")
                || compiler.functionSignatures().keySet().stream().anyMatch(Shim::isSwapHook);
    }

    /** Call {@link #invalidateCaches} along with any function that may change saved tags. */
    final TagCalls cFunctions() {
        TagCalls functions = cFunctions;
        if (functions == null) {
            functions = new TagCalls(compiler, env());
            if (!reportsLeaks) {
                functions.ignoreLeaks();
            }
            cache = new SavedTagsCache(env().geometry().slots());
            cFunctions = functions;
        }
        return functions;
    }

    /** Call this whenever the C state may change. */
    final void invalidateCaches() {
        cache.clear();
        onStateChanged();
    }

    void onStateChanged() {}

    // ---- arch hooks

    @Override
    public boolean prepareToSwap(@PfnNo int pfn, @SlotNo int slot) {
        invalidateCaches();
        return cFunctions().saveFolio(pfn, slot, /* folioPages= */ 1);
    }

    @Override
    public boolean prepareToSwapFolio(@PfnNo int head, @SlotNo int slot, int pages) {
        if (savesFolios || pages == 1) {
            invalidateCaches();
            return cFunctions().saveFolio(head, slot, pages);
        }
        compiler.coverage().recordSubstitution(Substitution.SAVE_BY_PAGE);
        for (int pageIndex = 0; pageIndex < pages; pageIndex++) {
            invalidateCaches();
            if (!cFunctions().savePageOfFolio(head, slot, pages, pageIndex)) {
                rollBack(slot, pageIndex); // drops the saved tags of the earlier pages
                return false;
            }
        }
        return true;
    }

    @Override
    public void swapRestore(@SlotNo int slot, @PfnNo int pfn) {
        invalidateCaches();
        cFunctions().restoreFolio(slot, pfn, /* folioPages= */ 1);
    }

    @Override
    public void swapRestoreFolio(@SlotNo int slot, @PfnNo int head, int pages) {
        if (restoresFolios || pages == 1) {
            invalidateCaches();
            cFunctions().restoreFolio(slot, head, pages);
            return;
        }
        compiler.coverage().recordSubstitution(Substitution.RESTORE_BY_PAGE);
        for (int pageIndex = 0; pageIndex < pages; pageIndex++) {
            invalidateCaches();
            cFunctions().restorePageOfFolio(slot, head, pages, pageIndex);
        }
    }

    @Override
    public void swapInvalidatePage(@SlotNo int slot) {
        invalidateCaches();
        int type = env().geometry().swapDeviceOf(slot);
        cFunctions().call("invalidate_page", type, env().geometry().offsetOnDevice(slot));
    }

    @Override
    public void swapInvalidateArea(int type) {
        invalidateCaches();
        cFunctions().call("invalidate_area", type);
    }

    @Override
    public void copyHighpage(@PfnNo int to, @PfnNo int from) {
        if (!cFunctions().copyHighpageIfDefined(to, from)) {
            super.copyHighpage(to, from);
        }
    }

    @Override
    public void setPte(int mm, @VpnNo int va, long newPte) {
        if (!cFunctions().syncTagsIfDefined(mm, va, newPte)) {
            super.setPte(mm, va, newPte);
        }
    }

    // ---- state inspection

    /** Packed two to a byte. Null if the C code has none for the slot. */
    final byte @Nullable [] savedTags(@SlotNo int slot) {
        TagCalls functions = cFunctions();
        if (!cache.contains(slot)) {
            cache.put(slot, functions.peekSavedTags(slot));
        }
        return cache.get(slot);
    }

    /** Writes one tag per byte. Returns false if the C code has saved none. */
    @Override
    public boolean expectedTags(int mm, @VpnNo int va, @SlotNo int slot, byte[] out) {
        byte[] tags = savedTags(slot);
        if (tags != null) {
            NibbleTags.unpack(tags, out);
        }
        return tags != null;
    }

    @Override
    public void leakedTags(Consumer<String> report) {
        for (int slot = 0; slot < env().geometry().slots(); slot++) {
            if (hasLeakedTags(Ids.slot(slot))) {
                report.accept("saved tags of slot s" + slot + ", which is free");
            }
        }
    }

    /** Call this before any hook has run. */
    StoreInC ignoringLeaks() {
        reportsLeaks = false;
        return this;
    }

    private boolean hasLeakedTags(@SlotNo int slot) {
        return reportsLeaks && env().slotFree(slot) && savedTags(slot) != null;
    }

    // ---- save() and load() concern snapshots, with which a search returns to earlier states

    @Override
    public boolean canSave() {
        return true;
    }

    @Override
    public long[] save() {
        return cFunctions().latestSnapshot();
    }

    @Override
    public void load(long[] saved) {
        invalidateCaches();
        cFunctions().load(saved);
    }

    /** Remembers the answers of {@link TagCalls#peekSavedTags}, including null. */
    private static final class SavedTagsCache {
        private final byte[] @Nullable [] tagsBySlot;
        private final boolean[] isCached;

        SavedTagsCache(int slots) {
            tagsBySlot = new byte[slots][];
            isCached = new boolean[slots];
        }

        boolean contains(@SlotNo int slot) {
            return isCached[slot];
        }

        byte @Nullable [] get(@SlotNo int slot) {
            return tagsBySlot[slot];
        }

        void put(@SlotNo int slot, byte @Nullable [] tags) {
            tagsBySlot[slot] = tags;
            isCached[slot] = true;
        }

        void clear() {
            Arrays.fill(isCached, false);
        }
    }
}
