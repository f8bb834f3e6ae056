package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.core.ContpteBlocks;
import dev.pagetwin.spec.core.ContpteBlocks.Address;
import dev.pagetwin.spec.core.ContpteBlocks.Pte;
import dev.pagetwin.spec.core.StepDisabled;
import dev.pagetwin.spec.monitor.Agent;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.HardwareEvent.Flushed;
import dev.pagetwin.spec.monitor.HardwareEvent.PteWritten;
import dev.pagetwin.spec.monitor.HardwareEvent.Translation;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Reads the PTE writes and flushes of one operation, in their order, as steps of {@link ContpteBlocks}. After each
 * step the core must have the kernel's page tables.
 *
 * <p>A bit that the kernel or hardware has set counts as a {@code store}. A racing store shows in the value that the
 * next write to its PTE replaces. The core then has the bit, so a kernel that drops it no longer matches.
 */
public final class ContpteExplainer {
    /** A write to a PTE. An invalid PTE is null. */
    private record Write(
            Address address, @Nullable Pte was, @Nullable Pte now) {
        boolean isOfFoldedBlock() {
            return was != null && was.cont() || now != null && now.cont();
        }
    }

    private final ContpteStates states;
    private final ContpteBlocks core;
    private final boolean mayClean;
    private final Consumer<String> takenSteps;

    /** The kernel's valid PTEs after the writes so far. */
    private final Map<Address, Pte> kernelPtes;

    /** The writes so far of a loop over a folded block, which the core takes as one step. */
    private final List<Write> loop = new ArrayList<>();

    /**
     * @param before the valid PTEs before the operation
     * @param takenSteps is given the name of each step
     */
    public ContpteExplainer(ContpteStates states, Map<Address, Pte> before, Op op, Consumer<String> takenSteps) {
        this.states = states;
        this.core = states.coreWith(before);
        this.mayClean = states.mayClean(op);
        this.takenSteps = takenSteps;
        this.kernelPtes = new HashMap<>(before);
    }

    /** Whether the core allows these events, and ends with the kernel's present page tables and no flush owed. */
    public boolean explains(List<HardwareEvent> events) {
        try {
            for (HardwareEvent event : events) {
                if (event instanceof Flushed flush) {
                    flush(flush);
                } else if (event instanceof PteWritten written && written.pages() == 1 && !follows(written)) {
                    return false;
                }
            }
            for (Address address : List.copyOf(core.held().keySet())) {
                take("release", core::release, address);
            }
            return loop.isEmpty() && core.unflushed().isEmpty() && reaches(states.ptes());
        } catch (StepDisabled forbidden) {
            return false;
        }
    }

    /** Only a flush of all CPUs and devices is a step. One within a loop is too early or too late to count. */
    private void flush(Flushed flush) {
        if (loop.isEmpty() && flush.agents().size() == Agent.values().length) {
            for (int va = flush.first().index(); va <= flush.last().index(); va++) {
                take("flush", core::flush, states.address(flush.mm().index(), va));
            }
        }
    }

    private boolean follows(PteWritten written) {
        Address address = states.address(written.mm().index(), written.va().index());
        Pte now = pteOrNull(written.now());
        if (now == null) {
            kernelPtes.remove(address);
        } else {
            kernelPtes.put(address, now);
        }
        loop.add(new Write(address, pteOrNull(written.was()), now));
        if (loop.get(0).isOfFoldedBlock() && loop.size() < states.blockSize()) {
            return true;
        }
        takeWrites(loop);
        loop.clear();
        return reaches(kernelPtes);
    }

    /** Takes the step for one write, or for those of a whole folded block. The first write tells which step it is. */
    private void takeWrites(List<Write> writes) {
        for (Write write : writes) {
            storeIfDirty(write.address(), write.was());
        }
        Address address = writes.get(0).address();
        Pte was = writes.get(0).was();
        Pte now = writes.get(0).now();
        if (was != null && now == null) {
            clear(address, was.cont());
        } else if (was == null && now != null) {
            writes.forEach(this::hold);
            set(address, now.cont());
        } else if (was != null && now != null && was.prot() != now.prot()) {
            take("protect", at -> core.protect(at, now.prot()), address);
        }
        if (mayClean && now != null && !now.dirty()) {
            take("clean", core::clean, address);
        }
    }

    private void clear(Address address, boolean folded) {
        if (folded) {
            take("clearBlock", core::clearBlock, address);
        } else {
            take("clear", core::clear, address);
        }
    }

    private void set(Address address, boolean folded) {
        if (folded) {
            take("setBlock", core::setBlock, address);
        } else {
            take("set", core::set, address);
        }
    }

    /** Gets the PTE that a write sets. A page that this operation cleared keeps its old PTE, so a lost bit shows. */
    private void hold(Write write) {
        Address address = write.address();
        Pte wanted = write.now();
        if (wanted == null) {
            return;
        }
        Pte cleared = core.held().get(address);
        if (cleared == null || !cleared.page().equals(wanted.page())) {
            if (cleared != null) {
                take("release", core::release, address);
            }
            moveOrBuild(address, wanted);
        }
        Pte held = core.held().get(address);
        if (held != null && held.prot() != wanted.prot()) {
            take("modify", at -> core.modify(at, wanted.prot()), address);
        }
    }

    private void moveOrBuild(Address address, Pte wanted) {
        for (Map.Entry<Address, Pte> held : core.held().entrySet()) {
            if (held.getValue().page().equals(wanted.page())) {
                take("mremap", from -> core.mremap(from, address), held.getKey());
                return;
            }
        }
        take("build", at -> core.build(at, wanted.page(), wanted.prot()), address);
    }

    /** Whether further stores give the core these PTEs. They may have more bits set than the core, but not fewer. */
    private boolean reaches(Map<Address, Pte> ptes) {
        ptes.forEach(this::storeIfDirty);
        for (Map.Entry<Address, Pte> entry : core.ptes().entrySet()) {
            Pte pte = entry.getValue();
            Pte withoutGhost = new Pte(pte.page(), pte.prot(), pte.cont(), pte.dirty(), /* written= */ false);
            if (!Objects.equals(withoutGhost, ptes.get(entry.getKey()))) {
                return false;
            }
        }
        return core.ptes().size() == ptes.size();
    }

    private void storeIfDirty(Address address, @Nullable Pte inKernel) {
        Pte inCore = core.ptes().get(address);
        if (inKernel != null && inKernel.dirty() && inCore != null && !inCore.dirty()) {
            take("store", at -> core.store(at, at), address);
        }
    }

    private @Nullable Pte pteOrNull(@Nullable Translation translation) {
        return translation == null ? null : states.pte(translation);
    }

    private void take(String name, Consumer<Address> step, Address address) {
        step.accept(address);
        takenSteps.accept(name);
    }
}
