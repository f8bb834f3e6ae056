package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.TagRegion;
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
 * pagetwin's reference design, {@link #MTE}: arm64 MTE as in current Linux. Other instances are variants with parts
 * replaced, such as the seeded (deliberately planted) bugs. The static methods boot a model kernel, and all other
 * designs use them too.
 *
 * <p>A machine is described by its {@link Bounds} (its sizes) and its {@link Profile} (settings, such as whether tags
 * are saved at writeback or at unmap).
 *
 * @param name the design's name. A copy with a seeded bug has the same name
 * @param hooks creates the architecture's code for a profile
 * @param paths creates the core mm code
 */
public record Reference(String name, Function<Profile, ArchHooks> hooks, Paths paths) implements Design {
    /** The design that agrees with the specification. */
    public static final Reference MTE = new Reference("mte", Reference::hooksFor, Paths.REFERENCE);

    /**
     * A copy in which the kernel's class {@code part} is replaced by the object that {@code replacement} creates.
     *
     * @param <P> that class. {@code extends Object} tells the Checker Framework that the replacement is not null
     */
    public <P extends Object> Reference with(Class<P> part, Function<Core, ? extends P> replacement) {
        return new Reference(name, hooks, paths.with(part, replacement));
    }

    /**
     * Whether a class for <em>dynamic tag storage</em> has been replaced. That is the proposal to lend programs the RAM
     * that is reserved for tags, one block at a time.
     */
    @Override
    public boolean managesTagStorage() {
        return paths.replaces(TagStorage.class) || paths.replaces(Storage.class);
    }

    /**
     * Several pages have their tags in one block of dynamic tag storage. The unchanged core mm code does not care which
     * of them is which, so a search may renumber them. A replaced class might care.
     */
    @Override
    public boolean treatsPagesOfBlockAlike() {
        return paths.isReference();
    }

    @Override
    public Kernel boot(Bounds bounds) {
        return boot(bounds, hooks.apply(bounds.profile()), paths);
    }

    /**
     * The reference's architecture code for a profile. If the profile says "scrub", every zeroed page gets zero tags,
     * and not only a page of a tagged VMA.
     */
    public static ArchHooks hooksFor(Profile profile) {
        return switch (profile.save()) {
            case WRITEBACK -> profile.scrub() ? new MteScrubbing() : new MteSwapTags();
            case UNMAP -> new MteSaveAtUnmap(profile.scrub());
        };
    }

    /** Boots a model kernel with these architecture hooks and this core mm code. */
    public static Kernel boot(Bounds bounds, ArchHooks hooks, Paths paths) {
        Profile profile = bounds.profile();
        // Tuning is the implementation's own type for the profile's settings.
        Tuning tuning = new Tuning(
                profile.slotCache(),
                profile.device() == Device.SYNC,
                Tuning.Claim.valueOf(profile.claim().name()),
                profile.cpu());
        Geometry geometry = geometry(bounds);
        return new Kernel(geometry, tuning, hooks, paths);
    }

    /**
     * Like {@link #boot(Bounds, ArchHooks, Paths)}, but every frame starts with the highest tag instead of 0. This
     * exposes a user's design that expects a frame to have zero tags when it is first used.
     */
    public static Kernel bootWithStaleTags(Bounds bounds, ArchHooks hooks, Paths paths) {
        Kernel kernel = boot(bounds, hooks, paths);
        int highestTag = bounds.tags() - 1;
        kernel.leaveStaleTags(highestTag);
        return kernel;
    }

    /** Converts a region of dynamic tag storage from the specification's type to the implementation's. */
    public static TagRegion region(Region r) {
        return new TagRegion(r.memStart(), r.memPages(), r.tagStart(), r.tagPages(), r.blockPages(), r.ratio());
    }

    /** Converts the machine's sizes from the specification's type to the implementation's. */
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
                bounds.regions().stream().map(Reference::region).toList());
    }
}
