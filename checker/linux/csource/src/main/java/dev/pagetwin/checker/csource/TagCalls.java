package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.coverage.Substitution;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Calls the user's C functions for MTE tags through wrappers with shorter names, such as {@code prepare_to_swap}. Their
 * data structures are unknown, so saved tags are set and read through {@link HookFolio}'s scratch pages.
 */
final class TagCalls {
    /**
     * A bit that is set in every swap PTE passed to C, so that even type 0, offset 0 differs from {@link #NO_SWAP_PTE}.
     */
    private static final long SWAP_PTE_MARK = 1L << 63;

    /** The old PTE that is passed to {@code sync_tags} if there are no tags to restore from swap. */
    private static final long NO_SWAP_PTE = 0;

    private final ArchEnv env;

    private final SourceCoverage coverage;

    /** Set before each call, as the C code asks for the folio's size and slot. */
    private final HookFolio hookFolio;

    private final PageTagsForC pageTags;

    private final TagSandbox sandbox;

    private final boolean hasCopyHighpage;

    private final boolean hasSyncTags;

    /** Whether {@code mte_sync_tags} also restores tags from swap when the PTE is set, as it does in Linux 6.1. */
    private final boolean syncTagsRestoresFromSwap;

    TagCalls(SourceCompiler compiler, ArchEnv env) {
        this.env = env;
        this.coverage = compiler.coverage();
        this.hasCopyHighpage = compiler.functionSignatures().containsKey("copy_highpage");
        String syncSignature = compiler.functionSignatures().get("mte_sync_tags");
        this.hasSyncTags = syncSignature != null;
        this.syncTagsRestoresFromSwap = syncSignature != null && Shim.hasOldPteArgument(syncSignature);
        this.hookFolio = new HookFolio(env, coverage);
        this.pageTags = new PageTagsForC(env);
        this.sandbox = new TagSandbox(compiler, env, hookFolio, pageTags);
    }

    void ignoreLeaks() {
        sandbox.ignoreLeaks();
    }

    long call(String function, long... arguments) {
        hookFolio.beginOtherCall();
        return sandbox.call(function, arguments);
    }

    boolean copyHighpageIfDefined(@PfnNo int to, @PfnNo int from) {
        if (!hasCopyHighpage) {
            return false;
        }
        call("copy_highpage", to, from);
        return true;
    }

    /**
     * Returns false if the files lack {@code mte_sync_tags}. To allow races, the model may take PG_mte_lock and write
     * the tags in one step, and set PG_mte_tagged in another. The C function cannot be split, so Java does both.
     */
    boolean syncTagsIfDefined(int mm, @VpnNo int va, long pte) {
        if (!hasSyncTags) {
            return false;
        }
        long oldPte = env.pte(mm, va);
        boolean userCanReadTags = PteCodec.exposesTags(pte);
        boolean isSecondStep = userCanReadTags && env.tagsLocked(PteCodec.pfn(pte));
        if (isSecondStep) {
            coverage.recordSubstitution(Substitution.TAGS_IN_TWO_STEPS); // tells the user that Java has set the flag
            env.setTagged(PteCodec.pfn(pte));
            return true;
        }
        // Old kernels restore saved tags here, so they need the call at each swap-in, even for an untagged PTE.
        boolean passesSwapPte = syncTagsRestoresFromSwap && PteCodec.isSwap(oldPte);
        boolean isSwapInOnOldKernel = passesSwapPte && PteCodec.isValid(pte);
        if (userCanReadTags || isSwapInOnOldKernel) {
            call("sync_tags", pte, passesSwapPte ? swapPteForC(oldPte) : NO_SWAP_PTE);
        }
        return true;
    }

    /** Converts a swap PTE of the model to the format that the wrapper {@code sync_tags} expects. */
    private static long swapPteForC(long pte) {
        return SWAP_PTE_MARK | ((long) PteCodec.swapType(pte) << HookFolio.SWAP_TYPE_SHIFT) | PteCodec.swapOffset(pte);
    }

    /** Calls {@code arch_prepare_to_swap}, or its fallback. Returns false on an error. */
    boolean saveFolio(int headPfn, @SlotNo int firstSlot, int folioPages) {
        return savePageOfFolio(headPfn, firstSlot, folioPages, /* pageIndex= */ 0);
    }

    /** Like {@link #saveFolio}, but passes the page at {@code pageIndex} in the folio instead of its head. */
    boolean savePageOfFolio(int headPfn, @SlotNo int firstSlot, int folioPages, int pageIndex) {
        hookFolio.beginSave(headPfn, firstSlot, folioPages);
        long errno = sandbox.call("prepare_to_swap", headPfn + pageIndex);
        return errno == 0;
    }

    void restoreFolio(@SlotNo int firstSlot, int headPfn, int folioPages) {
        restorePageOfFolio(firstSlot, headPfn, folioPages, /* pageIndex= */ 0);
    }

    void restorePageOfFolio(@SlotNo int firstSlot, int headPfn, int folioPages, int pageIndex) {
        hookFolio.beginRestore(headPfn, firstSlot, folioPages);
        @SlotNo int slot = Ids.slot(firstSlot + pageIndex);
        sandbox.call(
                "swap_restore",
                env.geometry().swapDeviceOf(slot),
                env.geometry().offsetOnDevice(slot),
                headPfn + pageIndex);
    }

    /** Null if the C code has none for the slot. The C state does not change. */
    byte @Nullable [] peekSavedTags(@SlotNo int slot) {
        pageTags.beginPeek();
        sandbox.runAndUndo(() -> restoreFolio(slot, HookFolio.PEEK_PFN, /* folioPages= */ 1));
        hookFolio.endUseOfScratchPage();
        return pageTags.peekedTags();
    }

    long[] latestSnapshot() {
        return sandbox.latestSnapshot();
    }

    void load(long[] snapshot) {
        sandbox.load(snapshot);
    }

    /** {@code savedTags} is indexed by slot. Null elements are skipped. */
    void rebuildFrom(List<byte @Nullable []> savedTags) {
        sandbox.resetToBoot();
        for (int slot = 0; slot < savedTags.size(); slot++) {
            byte[] tags = savedTags.get(slot);
            if (tags != null) {
                pageTags.setTagsOfFillPage(tags);
                saveFolio(HookFolio.FILL_PFN, Ids.slot(slot), /* folioPages= */ 1);
            }
        }
        hookFolio.endUseOfScratchPage();
        sandbox.updateLatestSnapshot();
    }
}
