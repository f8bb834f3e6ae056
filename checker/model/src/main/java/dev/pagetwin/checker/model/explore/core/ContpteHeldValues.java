package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.core.ContpteBlocks;
import dev.pagetwin.spec.core.ContpteBlocks.Address;
import dev.pagetwin.spec.core.ContpteBlocks.Pte;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Takes the steps of {@link ContpteBlocks} that leave no trace in the page tables. The core holds a value where the
 * kernel keeps a cleared or new PTE in a local variable.
 */
final class ContpteHeldValues {
    private ContpteHeldValues() {}

    /** Reuses a held value of the same page with its dirty bit, so that the PTEs differ if the kernel has lost it. */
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
