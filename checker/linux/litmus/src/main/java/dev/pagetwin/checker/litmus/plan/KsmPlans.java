package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.endCallWith;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.unsupported;
import static dev.pagetwin.checker.litmus.plan.Plans.usually;
import static dev.pagetwin.checker.litmus.plan.Plans.usuallyIf;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.fork.Ksm;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;

/** Builds the {@link Plan}s of one scan of ksmd, and of unmerging a range. */
final class KsmPlans {
    private KsmPlans() {}

    /** ksmd notices a duplicate at the second of the equal pages, so it keeps that and merges the others into it. */
    static Plan merge(PageRange range) {
        return sequence(
                range.forEachFolio(KsmPlans::giveUpIfLarge),
                range.forEachPage(va -> protectIfDuplicate(range, va)),
                range.forEachPage(va -> mergeIntoSecondEqualPage(range, va)));
    }

    private static Plan giveUpIfLarge(Pfn folio) {
        return usuallyIf(m -> m.pagesOf(folio).size() > 1, unsupported("KSM on large folios"));
    }

    private static Plan protectIfDuplicate(PageRange range, Va va) {
        Plan protect = runOp(new Ksm.Protect(range.mm(), va, /* busy= */ false));
        return usuallyIf(m -> equalPages(m, range, va).size() > 1, protect);
    }

    private static Plan mergeIntoSecondEqualPage(PageRange range, Va va) {
        return withState(m -> {
            List<Pfn> equal = equalPages(m, range, va);
            return equal.size() < 2 ? DO_NOTHING : usually(runOp(new Ksm.Merge(range.mm(), va, equal.get(1))));
        });
    }

    private static List<Pfn> equalPages(Machine m, PageRange range, Va va) {
        Page ownPage = m.mappedContent(range.mm(), va);
        List<Pfn> equal = new ArrayList<>();
        for (Va other : range.pages()) {
            Pfn page = m.mm(range.mm()).page(other);
            if (page != null && canMerge(ownPage, m.page(page))) {
                equal.add(page);
            }
        }
        return equal;
    }

    private static boolean canMerge(Page first, Page second) {
        return !first.tagged() && !second.tagged() && first.data() == second.data();
    }

    /** {@code MADV_UNMERGEABLE}: gives each address that maps a KSM page a copy of its own. */
    static Plan unmerge(PageRange range, FolioSizes sizes) {
        return range.forEachPage(va -> withState(m -> {
            Pfn page = m.mm(range.mm()).page(va);
            if (page == null || !m.folio(page).ksm()) {
                return DO_NOTHING;
            }
            Plan afterFailedAllocation = endCallWith("ENOMEM");
            return new FaultPlans(range.mm(), va, /* write= */ false, sizes, afterFailedAllocation).unshare();
        }));
    }
}
