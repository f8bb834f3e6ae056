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
 * Runs the user's C code that keeps the tags of swapped-out pages, as {@link StoreInC} does, but with smaller
 * snapshots.
 *
 * <p>A search takes snapshots so that it can return to earlier states. The superclass copies the whole C heap. This
 * class records only the saved tags of each swap slot. To load a snapshot, it resets the C code and has it save each
 * slot's tags again. Such snapshots allow symmetry reduction: the search treats states as equal if they differ only in
 * the numbering of slots.
 *
 * <p>This is sound only if the saved tags determine all of the C state. {@link #passesTrial} tests that before the
 * search, and {@link #save} checks it again for every snapshot.
 */
final class PerSlotStoreInC extends StoreInC {
    private static final int TRIAL_STEPS = 300;

    /** The predefined test configuration from which the trial takes its numbers of processes, pages and slots. */
    private static final String TRIAL_PRESET = "fork+swapoff";

    /** The snapshot of the current state, or null if the state has changed since the last snapshot. */
    private long @Nullable [] cachedSnapshot;

    PerSlotStoreInC(SourceCompiler compiler) {
        super(compiler);
    }

    /** Runs a short random test of whether the C state can always be rebuilt from the saved tags of each slot. */
    static boolean passesTrial(SourceCompiler compiler) {
        Bounds bounds = Presets.presetOrFamily(TRIAL_PRESET).get(0).bounds();
        PerSlotStoreInC store = new PerSlotStoreInC(compiler);
        // Run the specification beside the Java implementation, with the C code as its tag store.
        Twin twin = new Twin(bounds, Reference.boot(bounds, store, Paths.REFERENCE), Compare.STATE, RunObserver.NONE);
        Random random = new Random(1);
        for (int i = 0; i < TRIAL_STEPS; i++) {
            List<Op> enabled = Ops.enabled(twin.machine());
            Divergence divergence = twin.step(enabled.get(random.nextInt(enabled.size())));
            if (divergence != null) {
                // The C code has a bug, which ends the trial early. Reporting bugs is not the trial's job, and every
                // state so far could be rebuilt. So only a crash fails the trial.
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

    /** The saved tags of each slot, indexed by slot. A slot without saved tags has null. */
    private List<byte @Nullable []> allSavedTags() {
        List<byte @Nullable []> savedTags = new ArrayList<>();
        for (int slot = 0; slot < env().geometry().slots(); slot++) {
            savedTags.add(savedTags(Ids.slot(slot)));
        }
        return savedTags;
    }

    /** Whether the C state can be rebuilt from the saved tags alone. Leaves the state as it was. */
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

    /** The size of one slot's tags, rounded up to whole longs. */
    private int paddedTagBytes() {
        int longs = Math.ceilDiv(env().geometry().tagBytes(), Long.BYTES);
        return longs * Long.BYTES;
    }

    private static ByteBuffer newBuffer(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
