package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Presets;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A {@link StoreInC} whose snapshot has only each slot's saved tags, which allows symmetry reduction. A load resets the
 * C code and has it save them again. That is sound only if they determine all C state, which {@link #passesTrial} tests
 * before the search, and {@link #save} for every snapshot.
 */
final class PerSlotStoreInC extends StoreInC {
    private static final int TRIAL_STEPS = 300;

    private static final String TRIAL_PRESET = "fork+swapoff";

    /** The snapshot of the current state, or null if the state has changed since the last snapshot. */
    private long @Nullable [] cachedSnapshot;

    PerSlotStoreInC(SourceCompiler compiler) {
        super(compiler);
    }

    static boolean passesTrial(SourceCompiler compiler) {
        Bounds bounds = Presets.presetOrFamily(TRIAL_PRESET).get(0).bounds();
        PerSlotStoreInC store = new PerSlotStoreInC(compiler);
        Twin twin = new Twin(bounds, Reference.boot(bounds, store, Paths.REFERENCE), Compare.STATE, RunObserver.NONE);
        Random random = new Random(1);
        for (int i = 0; i < TRIAL_STEPS; i++) {
            List<Op> enabled = Ops.enabled(twin.machine());
            Divergence divergence = twin.step(enabled.get(random.nextInt(enabled.size())));
            if (divergence != null) {
                // Reporting bugs is not the trial's job, and every state so far could be rebuilt, so only a crash fails
                // it.
                return divergence.failure() != FailureClass.CRASH;
            }
            if (!store.canRebuildFromSavedTags()) {
                return false;
            }
        }
        return true;
    }

    @Override
    void onStateChanged() {
        cachedSnapshot = null;
    }

    /** A slot without saved tags has null. */
    private List<byte @Nullable []> allSavedTags() {
        List<byte @Nullable []> savedTags = new ArrayList<>();
        for (int slot = 0; slot < env().geometry().slots(); slot++) {
            savedTags.add(savedTags(Ids.slot(slot)));
        }
        return savedTags;
    }

    /** Leaves the state as it was. */
    private boolean canRebuildFromSavedTags() {
        long[] actualState = cFunctions().latestSnapshot();
        try {
            cFunctions().rebuildFrom(allSavedTags());
            long[] rebuiltState = cFunctions().latestSnapshot();
            return Arrays.equals(actualState, rebuiltState);
        } catch (Trap _) {
            return false; // the C code has crashed during the rebuild
        } finally {
            cFunctions().load(actualState);
        }
    }

    /** @throws Unsupported if the C code has state besides each slot's saved tags */
    @Override
    public long[] save() {
        long[] snapshot = cachedSnapshot;
        if (snapshot == null) {
            if (!canRebuildFromSavedTags()) {
                throw new Unsupported("the C code has state besides each slot's saved tags; use --symmetry off");
            }
            snapshot = encode(allSavedTags());
            cachedSnapshot = snapshot;
        }
        return snapshot;
    }

    @Override
    public void load(long[] snapshot) {
        List<byte @Nullable []> savedTags = decode(snapshot);
        cFunctions().rebuildFrom(savedTags);
        invalidateCaches();
        cachedSnapshot = snapshot;
    }

    // ---- the format of a snapshot: for each slot that has saved tags, its number and then its tags

    private long[] encode(List<byte @Nullable []> savedTags) {
        ByteBuffer buffer = newBuffer(savedTags.size() * (Long.BYTES + paddedTagBytes()));
        for (int slot = 0; slot < savedTags.size(); slot++) {
            byte[] tags = savedTags.get(slot);
            if (tags != null) {
                buffer.putLong(slot);
                buffer.put(Arrays.copyOf(tags, paddedTagBytes()));
            }
        }
        long[] snapshot = new long[buffer.position() / Long.BYTES];
        buffer.flip().asLongBuffer().get(snapshot);
        return snapshot;
    }

    private List<byte @Nullable []> decode(long[] snapshot) {
        List<byte @Nullable []> savedTags = new ArrayList<>();
        for (int slot = 0; slot < env().geometry().slots(); slot++) {
            savedTags.add(null);
        }
        ByteBuffer buffer = newBuffer(snapshot.length * Long.BYTES);
        buffer.asLongBuffer().put(snapshot);
        byte[] paddedTags = new byte[paddedTagBytes()];
        while (buffer.hasRemaining()) {
            int slot = (int) buffer.getLong();
            buffer.get(paddedTags);
            savedTags.set(slot, Arrays.copyOf(paddedTags, env().geometry().tagBytes()));
        }
        return savedTags;
    }

    private int paddedTagBytes() {
        int longs = Math.ceilDiv(env().geometry().tagBytes(), Long.BYTES);
        return longs * Long.BYTES;
    }

    private static ByteBuffer newBuffer(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
