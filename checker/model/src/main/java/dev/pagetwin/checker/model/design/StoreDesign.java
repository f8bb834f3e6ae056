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
 * Variants of current arm64 MTE that differ in where they keep the tags of swapped-out pages.
 *
 * @param canSaveAtUnmap whether the variant can also save tags at unmap, where it must not sleep
 */
public record StoreDesign(String name, boolean canSaveAtUnmap, Function<Profile, ArchHooks> hooks) implements Design {
    public static final Design SLAB = new StoreDesign(
            "mte-slab",
            /* canSaveAtUnmap= */ true,
            profile -> switch (profile.save()) {
                case WRITEBACK -> new MteSlab();
                case UNMAP -> new MteSaveAtUnmap(profile.scrub(), SlabTagStore::new);
            });

    public static final Design COMPRESSED = new StoreDesign(
            "mte-compressed",
            /* canSaveAtUnmap= */ true,
            profile -> switch (profile.save()) {
                case WRITEBACK -> new MteCompressed();
                case UNMAP -> new MteSaveAtUnmap(profile.scrub(), CompressedTagStore::new);
            });

    /** Keeps one page's saved tags in memory and spills the rest to a file. */
    public static final Design SPILLED =
            new StoreDesign("mte-spilled", /* canSaveAtUnmap= */ false, _ -> new MteSpilled());

    /** Writes tags to swap with the data. */
    public static final Design WITH_DATA =
            new StoreDesign("mte-with-data", /* canSaveAtUnmap= */ false, _ -> new MteWithData());

    /** If all tags of a page are equal, saves just that one tag, which needs no allocation. */
    public static final Design INLINE =
            new StoreDesign("mte-inline", /* canSaveAtUnmap= */ false, _ -> new MteInline());

    @Override
    public Profile adaptProfile(Profile profile) {
        return canSaveAtUnmap && profile.save() == SaveAt.UNMAP
                ? profile
                : profile.withTagHandling(SaveAt.WRITEBACK, /* scrubs= */ false);
    }

    @Override
    public boolean hasOnlyArchHooks() {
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
