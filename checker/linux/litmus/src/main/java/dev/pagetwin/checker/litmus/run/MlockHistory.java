package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.vma.Mlock;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Follows {@code VM_LOCKONFAULT} and {@code PG_mlocked} through one run. The specification has neither flag. */
final class MlockHistory {
    private record Address(MmId mm, Va va) {}

    /** Stale for a page that is not locked. Only mlock and mremap lock a page, and both renew its entry. */
    private final Set<Address> lockedOnFault = new HashSet<>();

    /** The page of each present PTE in a locked VMA. */
    private Map<Address, Pfn> lockedPtes = Map.of();

    /** The small pages that are sure to have {@code PG_mlocked}. */
    private final Set<Pfn> mlocked = new HashSet<>();

    private boolean hasLocked;
    private boolean hasSwapped;

    void afterStep(Call call, Op op, Machine before, Machine after) throws UnsupportedByModel {
        switch (op) {
            case Mlock mlock -> {
                hasLocked = true;
                for (int i = 0; i < mlock.len(); i++) {
                    setOnFault(mlock.mm(), mlock.va().plus(i), !call.has(Arg.POPULATE));
                }
            }
            case Mremap mremap -> afterMremap(mremap, before);
            case Reclaim.AddToSwap _, Reclaim.Writeback _ -> hasSwapped = true;
            default -> {}
        }
        if (hasLocked) {
            updateMlockedPages(op, before, after);
        }
    }

    private void afterMremap(Mremap mremap, Machine before) throws UnsupportedByModel {
        Va to = mremap.to();
        if (to == null && mremap.size() <= mremap.len()) {
            return;
        }
        boolean onFault = isLockedOnFault(before, mremap.mm(), mremap.va());
        for (int i = 1; i < Math.min(mremap.len(), mremap.size()); i++) {
            if (isLockedOnFault(before, mremap.mm(), mremap.va().plus(i)) != onFault) {
                throw new UnsupportedByModel("an mremap of two VMAs that differ in MLOCK_ONFAULT");
            }
        }
        Va start = to == null ? mremap.va() : to;
        for (int i = 0; i < mremap.size(); i++) {
            setOnFault(mremap.mm(), start.plus(i), onFault);
        }
    }

    private void setOnFault(MmId mm, Va va, boolean onFault) {
        if (onFault) {
            lockedOnFault.add(new Address(mm, va));
        } else {
            lockedOnFault.remove(new Address(mm, va));
        }
    }

    private void updateMlockedPages(Op op, Machine before, Machine after) {
        Map<Address, Pfn> earlier = lockedPtes;
        lockedPtes = lockedPtesOf(after);
        if (op instanceof Mremap.MovePte) {
            return;
        }
        // mlock_count is only an estimate, so a page that loses one of several locked mappings may lose the flag.
        earlier.forEach((address, page) -> {
            if (!page.equals(lockedPtes.get(address))) {
                mlocked.remove(page);
            }
        });
        lockedPtes.forEach((address, page) -> {
            if (!page.equals(earlier.get(address)) && !after.folio(page).large()) {
                // A page that is read from swap into a locked VMA may stay without the flag.
                boolean mayBeFromSwap = hasSwapped && !(op instanceof Mlock) && !before.free(page);
                if (!mayBeFromSwap) {
                    mlocked.add(page);
                }
            }
        });
    }

    private static Map<Address, Pfn> lockedPtesOf(Machine m) {
        Map<Address, Pfn> pages = new HashMap<>();
        for (MmId mm : m.mms().keys()) {
            for (Va va : m.mm(mm).ptes().keys()) {
                Pte.Present pte = m.mm(mm).present(va);
                if (pte != null && isLocked(m, mm, va)) {
                    pages.put(new Address(mm, va), pte.page());
                }
            }
        }
        return pages;
    }

    private static boolean isLocked(Machine m, MmId mm, Va va) {
        Vma vma = m.mm(mm).vmas().get(va);
        return vma != null && vma.locked();
    }

    boolean isLockedOnFault(Machine m, MmId mm, Va va) {
        return isLocked(m, mm, va) && lockedOnFault.contains(new Address(mm, va));
    }

    /** The value of the facts {@code mlocked} and {@code unevictable}. */
    String mlockedFact(Machine m, Pfn page) {
        if (mlocked.contains(page)) {
            return RunOutcome.YES;
        }
        Pfn head = m.head(page);
        boolean isInLockedVma = lockedPtes.values().stream().map(m::head).anyMatch(head::equals);
        return isInLockedVma ? RunOutcome.UNKNOWN : RunOutcome.NO;
    }

    /** Equal for two runs with equal machines only if their later calls act alike. */
    Object key() {
        return List.of(Set.copyOf(lockedOnFault), Set.copyOf(mlocked), hasSwapped);
    }
}
