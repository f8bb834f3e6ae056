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
 * Runs the user's C code as the tag store, which keeps the MTE tags of swapped-out pages.
 *
 * <p>The superclass is the Java version of arm64's hooks. This class forwards each hook, such as {@code
 * arch_prepare_to_swap}, to the C code through {@link TagCalls}. {@code copy_highpage} and {@code mte_sync_tags} are
 * optional: if the C files lack them, the Java versions run.
 *
 * <p>If a C hook takes only one page, this class calls it for each page of a large folio. That loop is then pagetwin's
 * and not the user's. It is recorded as a {@link Substitution}, so that the test report can say so.
 */
class StoreInC extends Mte {
    private final SourceCompiler compiler;

    /**
     * Whether one call of the C code saves a whole folio. In some kernels {@code arch_prepare_to_swap} takes a page,
     * but core mm still calls it only once per folio. So this is true whenever the files define that hook.
     */
    private final boolean savesFolios;

    /** Whether one call restores a whole folio. */
    private final boolean restoresFolios;

    /** The sandbox with the C code. It is created on first use, when the model's size is known. */
    private @MonotonicNonNull TagCalls calls;

    /** Caches each slot's saved tags until the next call that may change them. A null element means no saved tags. */
    private byte[] @Nullable [] savedTagsCache = new byte[0][];

    /** Whether each slot's element of {@link #savedTagsCache} is valid. */
    private boolean[] isCached = new boolean[0];

    /** Whether leaked memory or tags fail a run. See {@link #ignoringLeaks}. */
    private boolean reportsLeaks = true;

    StoreInC(SourceCompiler compiler) {
        this.compiler = compiler;
        Map<String, String> functions = compiler.functionSignatures();
        this.savesFolios = functions.containsKey("arch_prepare_to_swap")
                || EntryPoints.takesFolio(functions, "arch_prepare_to_swap", /* fallback= */ "mte_save_tags");
        this.restoresFolios =
                EntryPoints.takesFolio(functions, "arch_swap_restore", /* fallback= */ "mte_restore_tags");
    }

    /** Whether the C code defines a tag store, rather than only functions for resident pages. */
    static boolean isDefinedBy(SourceCompiler compiler) {
        return compiler.functionSignatures().containsKey("mte_save_tags")
                || compiler.functionSignatures().keySet().stream().anyMatch(Shim::isSwapHook);
    }

    /** The bridge to the C functions. Use {@link #callsThatModify} instead for a call that may change saved tags. */
    final TagCalls calls() {
        TagCalls tagCalls = calls;
        if (tagCalls == null) {
            tagCalls = new TagCalls(compiler, env());
            if (!reportsLeaks) {
                tagCalls.ignoreLeaks();
            }
            savedTagsCache = new byte[env().geometry().slots()][];
            isCached = new boolean[savedTagsCache.length];
            calls = tagCalls;
        }
        return tagCalls;
    }

    /** Like {@link #calls()}, but first invalidates the cache of saved tags. */
    private TagCalls callsThatModify() {
        TagCalls tagCalls = calls();
        invalidateCaches();
        return tagCalls;
    }

    /** Invalidates the cache after the C state may have changed. */
    final void invalidateCaches() {
        Arrays.fill(isCached, false);
        onStateChanged();
    }

    /** Lets a subclass invalidate its own caches. */
    void onStateChanged() {}

    // ---- arch hooks

    @Override
    public boolean prepareToSwap(@PfnNo int pfn, @SlotNo int slot) {
        return callsThatModify().prepareToSwap(pfn, slot, /* folioPages= */ 1, /* pageIndex= */ 0);
    }

    @Override
    public boolean prepareToSwapFolio(@PfnNo int head, @SlotNo int slot, int pages) {
        if (savesFolios || pages == 1) {
            return callsThatModify().prepareToSwap(head, slot, pages, /* pageIndex= */ 0);
        }
        compiler.coverage().recordSubstitution(Substitution.SAVE_BY_PAGE);
        for (int i = 0; i < pages; i++) {
            if (!callsThatModify().prepareToSwap(head, slot, pages, i)) {
                rollBack(slot, i); // drops the tags of the pages that were saved before page i
                return false;
            }
        }
        return true;
    }

    @Override
    public void swapRestore(@SlotNo int slot, @PfnNo int pfn) {
        callsThatModify().restore(slot, pfn, /* folioPages= */ 1, /* pageIndex= */ 0);
    }

    @Override
    public void swapRestoreFolio(@SlotNo int slot, @PfnNo int head, int pages) {
        if (restoresFolios || pages == 1) {
            callsThatModify().restore(slot, head, pages, /* pageIndex= */ 0);
            return;
        }
        compiler.coverage().recordSubstitution(Substitution.RESTORE_BY_PAGE);
        for (int i = 0; i < pages; i++) {
            callsThatModify().restore(slot, head, pages, i);
        }
    }

    @Override
    public void swapInvalidatePage(@SlotNo int slot) {
        callsThatModify()
                .call(
                        "invalidate_page",
                        env().geometry().swapDeviceOf(slot),
                        env().geometry().offsetOnDevice(slot));
    }

    @Override
    public void swapInvalidateArea(int type) {
        callsThatModify().call("invalidate_area", type);
    }

    @Override
    public void copyHighpage(@PfnNo int to, @PfnNo int from) {
        if (!calls().tryCopyHighpage(to, from)) {
            super.copyHighpage(to, from);
        }
    }

    /** Runs the C code's {@code mte_sync_tags} for a PTE that is being set, or else the Java version. */
    @Override
    public void setPte(int mm, @VpnNo int va, long newPte) {
        if (!calls().trySyncTags(mm, va, newPte)) {
            super.setPte(mm, va, newPte);
        }
    }

    // ---- state inspection

    /** The slot's saved tags, packed two to a byte. Null if the C code has none for the slot. */
    final byte @Nullable [] savedTags(@SlotNo int slot) {
        TagCalls tagCalls = calls();
        if (!isCached[slot]) {
            savedTagsCache[slot] = tagCalls.peekSavedTags(slot);
            isCached[slot] = true;
        }
        return savedTagsCache[slot];
    }

    /** Writes the slot's saved tags to {@code out}, one to a byte. Returns false if the C code has none. */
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

    /** Makes this store ignore leaked memory and tags, and returns it. Call this before any hook has run. */
    StoreInC ignoringLeaks() {
        reportsLeaks = false;
        return this;
    }

    private boolean hasLeakedTags(@SlotNo int slot) {
        return reportsLeaks && env().slotFree(slot) && savedTags(slot) != null;
    }

    // ---- snapshots, with which a search returns to earlier states

    @Override
    public boolean canSave() {
        return true;
    }

    /** A snapshot of the entire C state. */
    @Override
    public long[] save() {
        return calls().snapshot();
    }

    @Override
    public void load(long[] saved) {
        callsThatModify().load(saved);
    }
}
