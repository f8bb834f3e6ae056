package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.reviews.policy.Policy.Choice;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.state.Pfn;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The reference implementation with an allocation policy. Use it for one model instance only.
 *
 * @param policy chooses page frames
 */
record PolicyDesign(Policy policy) implements Design {
    @Override
    public String name() {
        return policy.name();
    }

    @Override
    public Kernel boot(Bounds bounds) {
        return Reference.boot(bounds, Reference.hooksFor(bounds.profile()), policy.kernelCode());
    }

    /** When tag storage is taken back from data use. */
    public Claim claim() {
        return Claim.valueOf(policy.whenToReserveBlocks().name());
    }

    /** The frame of a choice, or null. */
    public static @Nullable Pfn frame(Choice choice) {
        return choice.foundNoFrame() ? null : Pfn.of(choice.frame());
    }
}
