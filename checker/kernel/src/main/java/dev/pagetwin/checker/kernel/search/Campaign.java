package dev.pagetwin.checker.kernel.search;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.triage.Signature;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What all boots of a search share.
 *
 * @param baseline the signatures of known bugs. With a base kernel they excuse no failure that repeats.
 * @param base the kernel without the patch under test, or null: a failure that it has too is known
 */
public record Campaign(
        VmConfig vm,
        Capabilities kernel,
        long seed,
        List<Signature> baseline,
        @Nullable VmConfig base) {
    public Campaign withSeed(long seed) {
        return new Campaign(vm, kernel, seed, baseline, base);
    }

    /** The same campaign with another machine's copies of the guests. */
    public Campaign on(VmConfig vm, @Nullable VmConfig base) {
        return new Campaign(vm, kernel, seed, baseline, base);
    }
}
