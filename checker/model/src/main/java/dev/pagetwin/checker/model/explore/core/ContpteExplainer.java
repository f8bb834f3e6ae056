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
 * Translates the PTE writes and TLB flushes of one kernel operation into steps of the core {@link ContpteBlocks}. The
 * core must allow them, and have the kernel's page tables after each write. All writes to a folded block count as one.
 * "Dirty" stands for whichever bit is tracked: dirty or young.
 */
public final class ContpteExplainer {
    /** An invalid PTE is null. */
    private record Write(
            Address address, @Nullable Pte was, @Nullable Pte now) {
        boolean isOfFoldedBlock() {
            return (was != null && was.cont()) || (now != null && now.cont());
        }
    }

    private final ContpteTranslator translator;

    private final ContpteBlocks core;

    private final boolean mayClean;

    private final Consumer<String> takenSteps;

    private final Map<Address, Pte> kernelPtes;

    /** The writes that are not yet translated, because the kernel is still in its loop over a folded block. */
    private final List<Write> pendingWrites = new ArrayList<>();

    public ContpteExplainer(
            ContpteTranslator translator, Map<Address, Pte> before, Op op, Consumer<String> takenSteps) {
        this.translator = translator;
        this.core = translator.coreWith(before);
        this.mayClean = translator.mayClean(op);
        this.takenSteps = takenSteps;
        this.kernelPtes = new HashMap<>(before);
    }

    /** In the end, every cleared PTE must also have been flushed from the TLB. */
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
            releaseAll();
            boolean isComplete = pendingWrites.isEmpty() && core.unflushed().isEmpty();
            return isComplete && takeStoresAndCompare(translator.ptes());
        } catch (StepDisabled forbidden) {
            return false;
        }
    }

    /** Ignores a flush that misses some CPU's or device's TLB, or comes within the loop over a folded block. */
    private void flush(Flushed flush) {
        boolean reachesAllTlbs = flush.agents().size() == Agent.values().length;
        if (pendingWrites.isEmpty() && reachesAllTlbs) {
            for (int va = flush.first().index(); va <= flush.last().index(); va++) {
                take("flush", core::flush, translator.address(flush.mm().index(), va));
            }
        }
    }

    /** Returns whether the core still matches. */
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

    /** The writes to a folded block are assumed to be alike, so the first decides what they do. */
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
        // If any other operation clears a dirty bit, the core's PTE stays dirty, and the comparison fails.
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
                hold(write.address(), wanted);
            }
        }
    }

    /** The core first takes a store for each new dirty bit, so the kernel may have more of them, but not fewer. */
    private boolean takeStoresAndCompare(Map<Address, Pte> ptes) {
        ptes.forEach(this::storeIfDirty);
        for (Map.Entry<Address, Pte> entry : core.ptes().entrySet()) {
            Pte pte = entry.getValue();
            // "written" is always false in a PTE that comes from the kernel, so it is not compared.
            Pte comparable = new Pte(pte.page(), pte.prot(), pte.cont(), pte.dirty(), /* written= */ false);
            if (!Objects.equals(comparable, ptes.get(entry.getKey()))) {
                return false;
            }
        }
        return core.ptes().size() == ptes.size();
    }

    /** User space's stores show only as dirty bits. If the kernel later loses the bit, the two PTEs differ. */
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

    private void take(String name, Consumer<Address> step, Address address) {
        step.accept(address);
        takenSteps.accept(name);
    }

    // ---- held values: the core holds one where the kernel keeps a cleared or new PTE in a local variable

    /** Reuses a held value of the same page with its dirty bit, so that the PTEs differ if the kernel has lost it. */
    private void hold(Address address, Pte wanted) {
        Pte cleared = core.held().get(address);
        if (cleared == null) {
            moveOrBuild(address, wanted);
        } else if (!cleared.page().equals(wanted.page())) {
            take("release", core::release, address);
            moveOrBuild(address, wanted);
        }
        // A reused or moved value may still have its old permissions.
        Pte held = core.held().get(address);
        if (held != null && held.prot() != wanted.prot()) {
            core.modify(address, wanted.prot());
            takenSteps.accept("modify");
        }
    }

    /** Moves a held value of the same page to this address, as mremap does, or else builds a new one. */
    private void moveOrBuild(Address address, Pte wanted) {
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

    private void releaseAll() {
        for (Address address : List.copyOf(core.held().keySet())) {
            take("release", core::release, address);
        }
    }
}
