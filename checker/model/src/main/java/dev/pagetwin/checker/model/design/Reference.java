package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.mte.MteSaveAtUnmap;
import dev.pagetwin.impl.arch.mte.MteScrubbing;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.impl.path.tagstorage.Storage;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.function.Function;

/**
 * The reference design, {@link #MTE}, is arm64 MTE as in current Linux. Other instances replace parts of it, and keep
 * its name if they hold a seeded bug. All designs boot through the static methods.
 */
public record Reference(String name, Function<Profile, ArchHooks> hooks, Paths paths) implements Design {
    public static final Reference MTE = new Reference("mte", Reference::hooksFor, Paths.REFERENCE);

    /** @param <P> that class. {@code extends Object} tells the Checker Framework that the replacement is not null */
    public <P extends Object> Reference with(Class<P> part, Function<Core, ? extends P> replacement) {
        return new Reference(name, hooks, paths.with(part, replacement));
    }

    @Override
    public boolean managesTagStorage() {
        return paths.replaces(TagStorage.class) || paths.replaces(Storage.class);
    }

    /** Unchanged core mm does not tell a block's pages apart, so a search may renumber them. A replaced class might. */
    @Override
    public boolean treatsPagesOfBlockAlike() {
        return paths.isReference();
    }

    @Override
    public Kernel boot(Bounds bounds) {
        return boot(bounds, hooks.apply(bounds.profile()), paths);
    }

    public static ArchHooks hooksFor(Profile profile) {
        return switch (profile.save()) {
            case WRITEBACK -> profile.scrub() ? new MteScrubbing() : new MteSwapTags();
            case UNMAP -> new MteSaveAtUnmap(profile.scrub());
        };
    }

    public static Kernel boot(Bounds bounds, ArchHooks hooks, Paths paths) {
        Profile profile = bounds.profile();
        Tuning tuning = new Tuning(
                profile.slotCache(),
                profile.device() == Device.SYNC,
                Tuning.Claim.valueOf(profile.claim().name()),
                profile.cpu());
        Geometry geometry = geometry(bounds);
        return new Kernel(geometry, tuning, hooks, paths);
    }

    /** Free frames have wrong tags, to expose a design that does not write a new frame's tags. */
    public static Kernel bootWithStaleTags(Bounds bounds, ArchHooks hooks, Paths paths) {
        Kernel kernel = boot(bounds, hooks, paths);
        int highestTag = bounds.tags() - 1;
        kernel.leaveStaleTags(highestTag);
        return kernel;
    }

    public static TagRegion region(Region r) {
        return new TagRegion(r.memStart(), r.memPages(), r.tagStart(), r.tagPages(), r.blockPages(), r.ratio());
    }

    public static Geometry geometry(Bounds bounds) {
        return new Geometry(
                bounds.mms(),
                bounds.vas(),
                bounds.pages(),
                bounds.slots(),
                bounds.granules(),
                bounds.offsets(),
                bounds.order(),
                bounds.devices(),
                // Bounds has 0 for a machine without contpte, where Geometry expects blocks of 1 PTE.
                Math.max(1, bounds.cont()),
                bounds.regions().stream().map(Reference::region).toList(),
                Thresholds.values()[bounds.thresholds()]);
    }
}
