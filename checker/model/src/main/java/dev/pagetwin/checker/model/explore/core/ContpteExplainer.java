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
 * Checks that the PTE writes and TLB flushes of one kernel operation follow {@link ContpteBlocks}, the small
 * specification (core) of contiguous PTEs. It translates each event, in order, into steps of the core. The operation is
 * <em>explained</em> if the core allows all these steps, and if the core's page tables equal the kernel's after each
 * step.
 *
 * <p>Hardware sets two bits in a real PTE: dirty and young. The core has only one such bit, so the check runs once for
 * each. The {@link ContpteStates} selects the bit, and this class always calls it "dirty".
 *
 * <ul>
 *   <li>A block of PTEs is <em>folded</em> if they have {@code PTE_CONT}. The kernel rewrites such a block in a loop,
 *       and the whole loop is one step of the core.
 *   <li>The kernel keeps a PTE value in a local variable after it has cleared the PTE or built a new value. The core
 *       then <em>holds</em> the value, until it either sets a PTE to it or <em>releases</em> (discards) it.
 *   <li>User space's stores are not translated directly. Instead, when a PTE of the kernel is seen to be dirty, the
 *       core takes a {@code store} step, which makes its own PTE dirty too. If the kernel later loses the bit, the two
 *       PTEs differ, and the operation is not explained.
 * </ul>
 */
public final class ContpteExplainer {
    /** A write to a PTE, with the old value ({@code was}) and the new value ({@code now}). An invalid PTE is null. */
    private record Write(
            Address address, @Nullable Pte was, @Nullable Pte now) {
        boolean isOfFoldedBlock() {
            return (was != null && was.cont()) || (now != null && now.cont());
        }
    }

    /** Translates the kernel's addresses and PTEs into those of the core. */
    private final ContpteStates translator;

    private final ContpteBlocks core;

    /** Whether the operation may clear the dirty bit of a PTE that stays valid. */
    private final boolean mayClean;

    /** Receives the name of each step that the core takes. */
    private final Consumer<String> takenSteps;

    /** The kernel's valid PTEs after the writes so far. */
    private final Map<Address, Pte> kernelPtes;

    /** The writes that are not yet translated, because the kernel is still in its loop over a folded block. */
    private final List<Write> pendingWrites = new ArrayList<>();

    /**
     * @param before the valid PTEs before the operation
     * @param takenSteps is given the name of each step
     */
    public ContpteExplainer(ContpteStates translator, Map<Address, Pte> before, Op op, Consumer<String> takenSteps) {
        this.translator = translator;
        this.core = translator.coreWith(before);
        this.mayClean = translator.mayClean(op);
        this.takenSteps = takenSteps;
        this.kernelPtes = new HashMap<>(before);
    }

    /**
     * Whether the core allows the events of an operation that the kernel has just run. In the end, the core must also
     * have the same page tables as the kernel, and every cleared PTE must have been flushed from the TLB.
     */
    public boolean explains(List<HardwareEvent> events) {
        try {
            for (HardwareEvent event : events) {
                if (event instanceof Flushed flush) {
                    flush(flush);
                } else if (event instanceof PteWritten written) {
                    // A write that maps several pages is a PMD mapping, which the core does not have.
                    boolean isOfOnePage = written.pages() == 1;
                    if (isOfOnePage && !explainWrite(written)) {
                        return false;
                    }
                }
            }
            // Release the PTE values that the operation has cleared or built, and never set.
            for (Address address : List.copyOf(core.held().keySet())) {
                take("release", core::release, address);
            }
            boolean isComplete = pendingWrites.isEmpty() && core.unflushed().isEmpty();
            return isComplete && matchesAfterStores(translator.ptes());
        } catch (StepDisabled forbidden) {
            return false;
        }
    }

    /**
     * Translates a TLB flush. The core does not get the flush if it misses the TLB of some CPU or device (an
     * {@link Agent}). The same holds for a flush in the middle of the kernel's loop over a folded block.
     */
    private void flush(Flushed flush) {
        boolean reachesAllTlbs = flush.agents().size() == Agent.values().length;
        if (pendingWrites.isEmpty() && reachesAllTlbs) {
            for (int va = flush.first().index(); va <= flush.last().index(); va++) {
                take("flush", core::flush, translator.address(flush.mm().index(), va));
            }
        }
    }

    /** Translates a PTE write, or keeps it until its block is complete. Returns whether the core still matches. */
    private boolean explainWrite(PteWritten written) {
        Address address = translator.address(written.mm().index(), written.va().index());
        Pte now = pteOrNull(written.now());
        if (now == null) {
            kernelPtes.remove(address);
        } else {
            kernelPtes.put(address, now);
        }
        pendingWrites.add(new Write(address, pteOrNull(written.was()), now));
        boolean isBlockIncomplete =
                pendingWrites.get(0).isOfFoldedBlock() && pendingWrites.size() < translator.blockSize();
        if (isBlockIncomplete) {
            return true;
        }
        takeWrites(pendingWrites);
        pendingWrites.clear();
        return matchesAfterStores(kernelPtes);
    }

    /**
     * Takes the core's steps for one write, or for all writes to a folded block. The writes to a block are assumed to
     * be alike, so the first write decides whether the PTEs are cleared, set or given other permissions.
     */
    private void takeWrites(List<Write> writes) {
        // A racing store of another CPU shows only as a dirty bit in the old value of a write.
        for (Write write : writes) {
            storeIfDirty(write.address(), write.was());
        }
        Address address = writes.get(0).address();
        Pte was = writes.get(0).was();
        Pte now = writes.get(0).now();
        if (was != null && now == null) {
            clear(address, was.cont());
        } else if (was == null && now != null) {
            writes.forEach(this::holdPteFor);
            set(address, now.cont());
        } else if (was != null && now != null && was.prot() != now.prot()) {
            take("protect", target -> core.protect(target, now.prot()), address);
        }
        // Only some operations may clear a dirty bit. If another operation does, the core's PTE stays dirty, and the
        // comparison with the kernel fails.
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

    /**
     * Makes the core hold the value that a write is about to set. If this operation has cleared a PTE of the same page
     * at this address, the core reuses that old value with its dirty bit. So if the kernel has lost that bit, the
     * core's PTE and the kernel's PTE differ.
     */
    private void holdPteFor(Write write) {
        Address address = write.address();
        Pte wanted = write.now();
        if (wanted == null) {
            return;
        }
        Pte cleared = core.held().get(address);
        if (cleared == null || !cleared.page().equals(wanted.page())) {
            if (cleared != null) {
                // The value that is held for this address maps another page, so it is of no use.
                take("release", core::release, address);
            }
            moveOrBuild(address, wanted);
        }
        // A reused or moved value may still have its old permissions.
        Pte held = core.held().get(address);
        if (held != null && held.prot() != wanted.prot()) {
            take("modify", target -> core.modify(target, wanted.prot()), address);
        }
    }

    /** Moves a held value of the same page to this address, as mremap does, or else builds a new one. */
    private void moveOrBuild(Address address, Pte wanted) {
        for (Map.Entry<Address, Pte> held : core.held().entrySet()) {
            if (held.getValue().page().equals(wanted.page())) {
                take("mremap", from -> core.mremap(from, address), held.getKey());
                return;
            }
        }
        take("build", target -> core.build(target, wanted.page(), wanted.prot()), address);
    }

    /**
     * Compares the core's PTEs with the given PTEs of the kernel. Before that, the core takes a store for each dirty
     * bit that only the kernel has. So the kernel may have more dirty bits than the core, but not fewer.
     */
    private boolean matchesAfterStores(Map<Address, Pte> ptes) {
        ptes.forEach(this::storeIfDirty);
        for (Map.Entry<Address, Pte> entry : core.ptes().entrySet()) {
            Pte pte = entry.getValue();
            // The field "written" says whether user space has really stored to the page. It is always false in a PTE
            // that comes from the kernel, so it is left out of the comparison.
            Pte comparable = new Pte(pte.page(), pte.prot(), pte.cont(), pte.dirty(), /* written= */ false);
            if (!Objects.equals(comparable, ptes.get(entry.getKey()))) {
                return false;
            }
        }
        return core.ptes().size() == ptes.size();
    }

    /** Takes a store in the core if the kernel's PTE is dirty, and the core's is still clean. */
    private void storeIfDirty(Address address, @Nullable Pte inKernel) {
        Pte inCore = core.ptes().get(address);
        if (inKernel != null && inKernel.dirty() && inCore != null && !inCore.dirty()) {
            // The two arguments are the address that is written, and the address of the PTE that gets the dirty bit.
            take("store", target -> core.store(target, target), address);
        }
    }

    private @Nullable Pte pteOrNull(@Nullable Translation translation) {
        return translation == null ? null : translator.pte(translation);
    }

    /**
     * Applies a step of the core to an address, and reports the step's name. The core throws {@link StepDisabled} if it
     * forbids the step.
     */
    private void take(String name, Consumer<Address> step, Address address) {
        step.accept(address);
        takenSteps.accept(name);
    }
}
