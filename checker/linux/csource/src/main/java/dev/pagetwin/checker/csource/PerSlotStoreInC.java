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

    /** The snapshot of the current state, or null if the state has changed since the last snapshot. */
    private long @Nullable [] cachedSnapshot;

    PerSlotStoreInC(SourceCompiler compiler) {
        super(compiler);
    }

    /**
     * Runs a short random test of whether the C state can always be rebuilt from the saved tags of each slot.
     */
    static boolean passesTrial(SourceCompiler compiler) {
        // Take the machine size (processes, pages, slots) of a predefined test configuration.
        Bounds bounds = Presets.presetOrFamily("fork+swapoff").get(0).bounds();
        PerSlotStoreInC store = new PerSlotStoreInC(compiler);
        // Run the specification beside the Java implementation, with the C code as its tag store.
        Twin twin = new Twin(bounds, Reference.boot(bounds, store, Paths.REFERENCE), Compare.STATE, RunObserver.NONE);
        Random random = new Random(1);
        for (int i = 0; i < TRIAL_STEPS; i++) {
            List<Op> enabled = Ops.enabled(twin.machine());
            Divergence divergence = twin.step(enabled.get(random.nextInt(enabled.size())));
            if (divergence != null) {
                // The step has failed, so the test cannot go on. The earlier steps showed no other C state. Count that
                // as a pass, unless the failure is a crash.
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
        // calls() is the superclass's bridge to the C code. Its snapshot() covers the whole C state.
        long[] actualState = calls().snapshot();
        try {
            calls().rebuildFrom(allSavedTags());
            return Arrays.equals(actualState, calls().snapshot());
        } catch (Trap savingAgainFails) {
            return false;
        } finally {
            calls().load(actualState);
        }
    }

    /** @throws Unsupported if the C code has state besides each slot's saved tags */
    @Override
    public long[] save() {
        long[] words = cachedSnapshot;
        if (words == null) {
            if (!canRebuildFromSavedTags()) {
                throw new Unsupported("the C code has state besides each slot's saved tags; use --symmetry off");
            }
            words = pack(allSavedTags());
            cachedSnapshot = words;
        }
        return words;
    }

    private int wordsPerSlot() {
        return (env().geometry().tagBytes() + Long.BYTES - 1) / Long.BYTES;
    }

    /** For each slot with saved tags, writes its number and then its tags, eight bytes to a word. */
    private long[] pack(List<byte @Nullable []> savedTags) {
        int words = wordsPerSlot();
        long[] out = new long[savedTags.size() * (1 + words)];
        int position = 0;
        for (int slot = 0; slot < savedTags.size(); slot++) {
            byte[] tags = savedTags.get(slot);
            if (tags != null) {
                out[position++] = slot;
                for (int i = 0; i < tags.length; i++) {
                    // Little-endian: byte i goes to byte (i % 8) of word (i / 8).
                    out[position + i / Long.BYTES] |= (tags[i] & 0xffL) << (Byte.SIZE * (i % Long.BYTES));
                }
                position += words;
            }
        }
        return Arrays.copyOf(out, position);
    }

    @Override
    public void load(long[] saved) {
        int words = wordsPerSlot();
        List<byte @Nullable []> savedTags = new ArrayList<>();
        for (int slot = 0; slot < env().geometry().slots(); slot++) {
            savedTags.add(null);
        }
        // The reverse of pack: saved[position] is a slot number, and the slot's tags follow in little-endian order.
        for (int position = 0; position < saved.length; position += 1 + words) {
            byte[] tags = new byte[env().geometry().tagBytes()];
            for (int i = 0; i < tags.length; i++) {
                tags[i] = (byte) (saved[position + 1 + i / Long.BYTES] >>> (Byte.SIZE * (i % Long.BYTES)));
            }
            savedTags.set((int) saved[position], tags);
        }
        calls().rebuildFrom(savedTags);
        invalidateCaches();
        cachedSnapshot = saved;
    }
}
