package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import java.util.HashSet;
import java.util.Set;

/** The past of a run on which Linux's behaviour depends, but which a {@link Machine} does not keep. */
final class FolioHistory {
    private boolean hasAllocatedPages;

    /** The large folios that three processes have mapped at once, each by its first page. */
    private final Set<Pfn> foliosMappedByThree = new HashSet<>();

    void afterStep(Machine m) {
        hasAllocatedPages |= !m.folios().isEmpty();
        foliosMappedByThree.removeIf(m::free); // forget the folios that are free again
        boolean allowsLargeFolios = m.bounds().order() > 0;
        if (allowsLargeFolios && m.mms().keys().size() > 2) {
            for (Pfn head : m.folios().keys()) {
                if (m.folio(head).large() && !foliosMappedByThree.contains(head) && processesMapping(m, head) > 2) {
                    foliosMappedByThree.add(head);
                }
            }
        }
    }

    private static long processesMapping(Machine m, Pfn head) {
        return m.mms().count(space -> space.ptes().any(pte -> mapsFolio(m, pte, head)));
    }

    private static boolean mapsFolio(Machine m, Pte pte, Pfn head) {
        return pte instanceof Pte.Present present && m.head(present.page()).equals(head);
    }

    /** If no page was ever allocated, no VMA can have an {@code anon_vma}. */
    boolean hasAllocatedPages() {
        return hasAllocatedPages;
    }

    /** Once three processes have, Linux 7.3 can no longer tell exactly whether the folio is shared. */
    boolean wasMappedByThreeProcesses(Pfn head) {
        return foliosMappedByThree.contains(head);
    }
}
