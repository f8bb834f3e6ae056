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
 * specification of contiguous PTEs, here called the <em>core</em>. This class translates each event, in order, into
 * steps of the core. The operation is <em>explained</em> if the core allows all these steps, and if the core's page
 * tables equal the kernel's after each write. All writes to a folded block count as one.
 *
 * <p>For example, a block of 16 PTEs is <em>folded</em>: they all have {@code PTE_CONT}. To unfold it, the kernel
 * clears the 16 PTEs, flushes the TLB, and writes them again without that bit. The first 16 writes together become one
 * {@code clearBlock}. The flush becomes a {@code flush} of each address, and each later write becomes a {@code set}.
 *
 * <p>The check runs twice, for the dirty bit and for the young bit. This class always calls the bit "dirty".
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
    private final ContpteTranslator translator;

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
    public ContpteExplainer(
            ContpteTranslator translator, Map<Address, Pte> before, Op op, Consumer<String> takenSteps) {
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
            // The kernel may have cleared or prepared PTE values that it never wrote. The core must drop them too.
            ContpteHeldValues.releaseAll(core, takenSteps);
            boolean isComplete = pendingWrites.isEmpty() && core.unflushed().isEmpty();
            return isComplete && takeStoresAndCompare(translator.ptes());
        } catch (StepDisabled forbidden) {
            return false;
        }
    }

    /**
     * Translates a TLB flush. Two kinds of flush do not count, and are ignored: one that misses the TLB of some CPU or
     * device (an {@link Agent}), and one in the middle of the kernel's loop over a folded block.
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
        return takeStoresAndCompare(kernelPtes);
    }

    /**
     * Takes the core's steps for one write, or for all writes to a folded block. The writes to a block are assumed to
     * be alike, so the first write decides whether the PTEs are cleared, set or given other permissions.
     */
    private void takeWrites(List<Write> writes) {
        // A store of another CPU just before a write shows as a dirty bit in the old value of that write.
        for (Write write : writes) {
            storeIfDirty(write.address(), write.was());
        }
        Address address = writes.get(0).address();
        Pte was = writes.get(0).was();
        Pte now = writes.get(0).now();
        if (was != null && now == null) {
            clear(address, was.cont());
        } else if (was == null && now != null) {
            prepareNewValues(writes);
            set(address, now.cont());
        } else if (was != null && now != null && was.prot() != now.prot()) {
            core.protect(address, now.prot());
            takenSteps.accept("protect");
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

    /** The core can set a PTE only to a value that it has prepared, as the kernel does in a local variable. */
    private void prepareNewValues(List<Write> writes) {
        for (Write write : writes) {
            Pte wanted = write.now();
            if (wanted != null) {
                ContpteHeldValues.hold(core, write.address(), wanted, takenSteps);
            }
        }
    }

    /**
     * Compares the core's PTEs with the given PTEs of the kernel. Before that, the core takes a store for each dirty
     * bit that only the kernel has. So the kernel may have more dirty bits than the core, but not fewer.
     */
    private boolean takeStoresAndCompare(Map<Address, Pte> ptes) {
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

    /**
     * User space's stores show only as dirty bits. So if the kernel's PTE is dirty and the core's is still clean, the
     * core takes a store. If the kernel later loses the bit, the two PTEs differ.
     */
    private void storeIfDirty(Address address, @Nullable Pte inKernel) {
        Pte inCore = core.ptes().get(address);
        if (inKernel != null && inKernel.dirty() && inCore != null && !inCore.dirty()) {
            // The two arguments are the address that is written, and the address of the PTE that gets the dirty bit.
            core.store(address, address);
            takenSteps.accept("store");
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
