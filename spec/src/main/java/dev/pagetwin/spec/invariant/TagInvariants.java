package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import java.util.List;

/** Tags are initialised under a lock. */
final class TagInvariants {
    static final List<Invariant> ALL = List.of(
            // If a path leaves PG_mte_lock set without PG_mte_tagged, later tasks wait forever.
            Invariant.named("TagLockHasOneHolder")
                    .says("A page with only PG_mte_lock set is having its tags cleared by exactly one call.")
                    .risk("a task that tags page {0} may wait forever, or clear another task's tags")
                    .onKernels(KernelCheck.NEEDS_RUNNING_CALL)
                    .checkedBy((m, _, checks) -> {
                        m.pages().forEach((page, content) -> {
                            if (content.tagState() == TagState.LOCKED) {
                                checks.expect(countCallsClearingTags(m, page) == 1, page);
                            }
                        });
                    }),

            // Lockless readers trust PG_mte_tagged, so it is set only after the tags are cleared.
            Invariant.named("ClearingPrecedesFlag")
                    .says("During tag initialisation a page has PG_mte_lock; PG_mte_tagged is set afterwards.")
                    .onKernels(KernelCheck.NEEDS_RUNNING_CALL)
                    .checkedBy((m, _, checks) -> {
                        m.mms().forEach((id, mm) -> {
                            if (mm.call() instanceof Call.Protecting p
                                    && p.clearing()
                                    && mm.ptes().get(p.next()) instanceof Pte.Present e) {
                                checks.expect(m.page(e.page()).tagState() == TagState.LOCKED, id, p.next());
                            }
                        });
                    }));

    private TagInvariants() {}

    private static int countCallsClearingTags(Machine m, Pfn page) {
        return m.mms()
                .count(mm -> mm.call() instanceof Call.Protecting mprotect
                        && mprotect.clearing()
                        && mm.ptes().get(mprotect.next()) instanceof Pte.Present entry
                        && entry.page().equals(page));
    }
}
