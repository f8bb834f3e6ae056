package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Observer;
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
 * A C tag store whose snapshot is just the saved tags of each swap slot, which allows symmetry reduction. Loading a
 * snapshot resets the C code and saves each slot's tags again.
 *
 * <p>This is sound only if the saved tags determine all of the C state. {@link #fits} tests that beforehand, and every
 * snapshot verifies it.
 */
final class PerSlotStoreInC extends StoreInC {
    private static final int STEPS = 300;

    private long @Nullable [] packed;

    PerSlotStoreInC(SourceCompiler code) {
        super(code);
    }

    /** Runs a short random test of whether the store's only state is the saved tags of each slot. */
    static boolean fits(SourceCompiler code) {
        Bounds bounds = Presets.family("fork+swapoff").get(0).bounds();
        PerSlotStoreInC store = new PerSlotStoreInC(code);
        Twin twin = new Twin(bounds, Reference.boot(bounds, store, Paths.REFERENCE), Compare.STATE, Observer.NONE);
        Random random = new Random(1);
        for (int i = 0; i < STEPS; i++) {
            List<Op> enabled = Ops.enabled(twin.machine());
            Divergence divergence = twin.step(enabled.get(random.nextInt(enabled.size())));
            if (divergence != null) {
                return divergence.failure() != FailureClass.CRASH;
            }
            if (!store.hasOnlySavedTags()) {
                return false;
            }
        }
        return true;
    }

    @Override
    void changed() {
        packed = null;
    }

    private List<byte @Nullable []> allSavedTags() {
        List<byte @Nullable []> savedTags = new ArrayList<>();
        for (int slot = 0; slot < env().geometry().slots(); slot++) {
            savedTags.add(savedTags(Ids.slot(slot)));
        }
        return savedTags;
    }

    private boolean hasOnlySavedTags() {
        long[] kept = calls().state();
        try {
            calls().load(allSavedTags());
            return Arrays.equals(kept, calls().state());
        } catch (Trap savingAgainFails) {
            return false;
        } finally {
            calls().load(kept);
        }
    }

    /** @throws Unsupported if the C code has state besides each slot's saved tags */
    @Override
    public long[] save() {
        long[] words = packed;
        if (words == null) {
            if (!hasOnlySavedTags()) {
                throw new Unsupported("the C code has state besides each slot's saved tags; use --symmetry off");
            }
            words = pack(allSavedTags());
            packed = words;
        }
        return words;
    }

    /** Packs each slot number and its saved tags into words. */
    private long[] pack(List<byte @Nullable []> savedTags) {
        int words = env().geometry().tagBytes() + 7 >> 3;
        long[] out = new long[savedTags.size() * (1 + words)];
        int at = 0;
        for (int slot = 0; slot < savedTags.size(); slot++) {
            byte[] tags = savedTags.get(slot);
            if (tags != null) {
                out[at++] = slot;
                for (int i = 0; i < tags.length; i++) {
                    out[at + (i >> 3)] |= (tags[i] & 0xffL) << 8 * (i & 7);
                }
                at += words;
            }
        }
        return Arrays.copyOf(out, at);
    }

    @Override
    public void load(long[] saved) {
        int words = env().geometry().tagBytes() + 7 >> 3;
        List<byte @Nullable []> savedTags = new ArrayList<>();
        for (int slot = 0; slot < env().geometry().slots(); slot++) {
            savedTags.add(null);
        }
        for (int at = 0; at < saved.length; at += 1 + words) {
            byte[] tags = new byte[env().geometry().tagBytes()];
            for (int i = 0; i < tags.length; i++) {
                tags[i] = (byte) (saved[at + 1 + (i >> 3)] >>> 8 * (i & 7));
            }
            savedTags.set((int) saved[at], tags);
        }
        calls().load(savedTags);
        forget();
        packed = saved;
    }
}
