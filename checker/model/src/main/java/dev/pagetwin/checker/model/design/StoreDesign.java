package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.mte.MteCompressed;
import dev.pagetwin.impl.arch.mte.MteInline;
import dev.pagetwin.impl.arch.mte.MteSaveAtUnmap;
import dev.pagetwin.impl.arch.mte.MteSlab;
import dev.pagetwin.impl.arch.mte.MteSpilled;
import dev.pagetwin.impl.arch.mte.MteWithData;
import dev.pagetwin.impl.arch.mte.store.CompressedTagStore;
import dev.pagetwin.impl.arch.mte.store.SlabTagStore;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.SaveAt;
import java.util.function.Function;

/**
 * Current arm64 MTE with an alternative store for saved tags.
 *
 * @param canSaveAtUnmap whether it can also save tags at unmap time, where it must not sleep
 * @param hooks creates the architecture hooks
 */
public record StoreDesign(String name, boolean canSaveAtUnmap, Function<Profile, ArchHooks> hooks) implements Design {
    /** Keeps saved tags in a dedicated slab cache. */
    public static final Design SLAB = new StoreDesign(
            "mte-slab",
            /* canSaveAtUnmap= */ true,
            profile -> switch (profile.save()) {
                case WRITEBACK -> new MteSlab();
                case UNMAP -> new MteSaveAtUnmap(profile.scrub(), SlabTagStore::new);
            });

    /** Compresses saved tags. */
    public static final Design COMPRESSED = new StoreDesign(
            "mte-compressed",
            /* canSaveAtUnmap= */ true,
            profile -> switch (profile.save()) {
                case WRITEBACK -> new MteCompressed();
                case UNMAP -> new MteSaveAtUnmap(profile.scrub(), CompressedTagStore::new);
            });

    /** Keeps one page's saved tags in memory and spills the rest to a file. */
    public static final Design SPILLED =
            new StoreDesign("mte-spilled", /* canSaveAtUnmap= */ false, profile -> new MteSpilled());

    /** Writes tags to swap with the data. */
    public static final Design WITH_DATA =
            new StoreDesign("mte-with-data", /* canSaveAtUnmap= */ false, profile -> new MteWithData());

    /** Keeps a page with one tag throughout without an allocation. */
    public static final Design INLINE =
            new StoreDesign("mte-inline", /* canSaveAtUnmap= */ false, profile -> new MteInline());

    @Override
    public Profile profile(Profile profile) {
        return canSaveAtUnmap && profile.save() == SaveAt.UNMAP
                ? profile
                : profile.withTagHandling(SaveAt.WRITEBACK, /* scrubs= */ false);
    }

    @Override
    public boolean hasOnlyHooks() {
        return true;
    }

    @Override
    public boolean treatsPagesOfBlockAlike() {
        return true;
    }

    @Override
    public Kernel boot(Bounds bounds) {
        return Reference.boot(bounds, hooks.apply(bounds.profile()), Paths.REFERENCE);
    }
}
