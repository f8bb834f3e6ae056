package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Objects;

/**
 * Checks that a fault starts again (ends with EAGAIN) only if the PTEs do not match the page or folio that it would
 * map. This covers COW faults and swap faults, which take several steps.
 */
final class FaultRetries {
    private FaultRetries() {}

    static void check(TakenStep step, Checks checks) {
        if (!step.failedWith(Errno.EAGAIN)) {
            return;
        }
        step.forChangedMms((id, mmBefore, mmAfter) -> {
            boolean hasEnded = mmAfter.call() == null;
            if (hasEnded && mmBefore.call() instanceof Call.Copying cowFault) {
                checks.expect(!canMapCopy(mmBefore, cowFault), id, cowFault.va());
            } else if (hasEnded && mmBefore.call() instanceof Call.SwappingIn swapFault && swapFault.page() != null) {
                checks.expect(!canMapSwappedPage(step.before(), mmBefore, swapFault), id, swapFault.va());
            }
        });
    }

    private static boolean canMapCopy(Mm mm, Call.Copying fault) {
        Pte.Present pte = mm.present(fault.va());
        return pte != null && pte.page().equals(fault.from()) && pte.prot() == Prot.RO;
    }

    private static boolean canMapSwappedPage(Machine m, Mm mm, Call.SwappingIn fault) {
        Pfn page = fault.held();
        Pte.Swap entry = mm.swap(fault.va());
        if (entry == null) {
            return false;
        }
        boolean usesSwapCache = !fault.bypass();
        if (usesSwapCache && !Objects.equals(fault.slot(), m.slotOf(page))) {
            return false;
        }
        // If nobody maps the folio yet, the fault maps all its pages.
        List<Pfn> pagesToMap = m.mappingsOfFolio(page) == 0 ? m.pagesOf(page) : List.of(page);
        for (Pfn subpage : pagesToMap) {
            // Pages, addresses and slots must advance together: page + 1 needs slot + 1 at va + 1, in the same VMA.
            int distance = subpage.index() - page.index();
            int index = fault.va().index() + distance;
            if (index < 0 || index >= m.bounds().vas()) {
                return false;
            }
            Va va = Va.of(index);
            Pte.Swap expected = new Pte.Swap(fault.slot().plus(distance), entry.exclusive());
            if (!Objects.equals(mm.swap(va), expected)
                    || !Objects.equals(mm.vmas().get(va), mm.vmas().get(fault.va()))) {
                return false;
            }
        }
        return true;
    }
}
