package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.id.HeapTags;
import dev.pagetwin.spec.id.TagSpan;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.GupWrite;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.access.Ptrace;
import dev.pagetwin.spec.op.access.Smmu;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.access.TagHeap;
import dev.pagetwin.spec.op.access.TagRange;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Tags;
import dev.pagetwin.spec.state.Va;
import java.util.function.UnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The load or store that a step makes, in one form for a CPU, a device behind the SMMU, GUP and ptrace. DMA to a pinned
 * page and ptrace's reads are left out, since they need no permission from a PTE.
 *
 * @param store for a store, the function from the page's old content to its new content; null for a load
 */
record MemoryAccess(
        MmId mm, Va va, boolean isTagAccess, @Nullable UnaryOperator<Content> store) {
    static @Nullable MemoryAccess of(TakenStep step) {
        MemoryAccess access = load(step.op());
        if (access == null) {
            access = store(step.op(), step.before().bounds().granules());
        }
        // An access counts only if its address space exists both before and after the step.
        return access != null && step.before().alive(access.mm) && step.after().alive(access.mm) ? access : null;
    }

    private static @Nullable MemoryAccess load(Op op) {
        return switch (op) {
            case Load load -> dataLoad(load.mm(), load.va());
            // A Touch is a load that also sets the PTE's access flag.
            case Age.Touch load -> dataLoad(load.mm(), load.va());
            case Smmu.Touch load -> dataLoad(load.mm(), load.va());
            case Ldg load -> new MemoryAccess(load.mm(), load.va(), /* isTagAccess= */ true, /* store= */ null);
            default -> null;
        };
    }

    private static @Nullable MemoryAccess store(Op op, int granules) {
        return switch (op) {
            case Store store -> dataStore(store.mm(), store.va(), store.data());
            case Smmu.Store store -> dataStore(store.mm(), store.va(), store.data());
            case GupWrite store -> dataStore(store.mm(), store.va(), store.data());
            case Stg store ->
                tagStore(
                        store.mm(),
                        store.va(),
                        old -> retagged(old, store.granule(), store.granule() + 1, store.tag()));
            case Ptrace.Poke store ->
                tagStore(
                        store.mm(),
                        store.va(),
                        old -> retagged(old, store.granule(), store.granule() + 1, store.tag()));
            case TagRange store -> {
                TagSpan span = store.granules();
                yield tagStore(
                        store.mm(),
                        store.va(),
                        old -> retagged(old, span.first(granules), span.end(granules), store.tag()));
            }
            // TagHeap tags the whole page as a heap allocator would: neighbouring objects get different tags.
            case TagHeap store ->
                tagStore(store.mm(), store.va(), _ -> Tags.of(HeapTags.of(granules, store.objects(), store.tag())));
            default -> null;
        };
    }

    private static MemoryAccess dataLoad(MmId mm, Va va) {
        return new MemoryAccess(mm, va, /* isTagAccess= */ false, /* store= */ null);
    }

    /** Every store, of data or of tags, cancels {@code MADV_FREE}: the content is no longer discardable. */
    private static MemoryAccess dataStore(MmId mm, Va va, int data) {
        return new MemoryAccess(
                mm, va, /* isTagAccess= */ false, old -> new Content(data, old.tags(), /* discardable= */ false));
    }

    private static MemoryAccess tagStore(MmId mm, Va va, UnaryOperator<Tags> change) {
        return new MemoryAccess(
                mm,
                va,
                /* isTagAccess= */ true,
                old -> new Content(old.data(), change.apply(old.tags()), /* discardable= */ false));
    }

    private static Tags retagged(Tags old, int first, int end, int tag) {
        byte[] tags = new byte[old.granules()];
        for (int granule = 0; granule < tags.length; granule++) {
            tags[granule] = (byte) (granule >= first && granule < end ? tag : old.get(granule));
        }
        return Tags.of(tags);
    }

    boolean isStore() {
        return store != null;
    }
}
