package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.core.ContpteBlocks;
import dev.pagetwin.spec.core.ContpteBlocks.Address;
import dev.pagetwin.spec.core.ContpteBlocks.Pte;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Takes the steps of {@link ContpteBlocks} that leave no trace in the page tables. That class is the small
 * specification of contiguous PTEs, here called the <em>core</em>.
 *
 * <p>When the kernel clears a PTE or builds a new value, it keeps the value in a local variable. The core models that:
 * it <em>holds</em> the value for an address, until it sets the PTE to it or <em>releases</em> (discards) it. {@link
 * ContpteExplainer} sees only the kernel's PTE writes, so this class works out where a written value has come from.
 *
 * <p>The name of each step that the core takes is passed to {@code takenSteps}.
 */
final class ContpteHeldValues {
    private ContpteHeldValues() {}

    /**
     * Makes the core hold the value that the kernel is about to write at an address. If the core holds a value for the
     * same page already, it reuses that value with its dirty bit. So if the kernel has lost that bit, the core's PTE
     * and the kernel's PTE will differ.
     */
    static void hold(ContpteBlocks core, Address address, Pte wanted, Consumer<String> takenSteps) {
        Pte cleared = core.held().get(address);
        if (cleared == null) {
            moveOrBuild(core, address, wanted, takenSteps);
        } else if (!cleared.page().equals(wanted.page())) {
            release(core, address, takenSteps);
            moveOrBuild(core, address, wanted, takenSteps);
        }
        // A reused or moved value may still have its old permissions.
        Pte held = core.held().get(address);
        if (held != null && held.prot() != wanted.prot()) {
            core.modify(address, wanted.prot());
            takenSteps.accept("modify");
        }
    }

    /** Moves a held value of the same page to this address, as mremap does, or else builds a new one. */
    private static void moveOrBuild(ContpteBlocks core, Address address, Pte wanted, Consumer<String> takenSteps) {
        for (Map.Entry<Address, Pte> held : core.held().entrySet()) {
            if (held.getValue().page().equals(wanted.page())) {
                core.mremap(held.getKey(), address);
                takenSteps.accept("mremap");
                return;
            }
        }
        core.build(address, wanted.page(), wanted.prot());
        takenSteps.accept("build");
    }

    /** At the end of an operation, releases the values that it has cleared or built, and never written. */
    static void releaseAll(ContpteBlocks core, Consumer<String> takenSteps) {
        for (Address address : List.copyOf(core.held().keySet())) {
            release(core, address, takenSteps);
        }
    }

    private static void release(ContpteBlocks core, Address address, Consumer<String> takenSteps) {
        core.release(address);
        takenSteps.accept("release");
    }
}
