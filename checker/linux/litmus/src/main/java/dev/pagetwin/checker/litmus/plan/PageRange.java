package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.endCallWith;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.report;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

/** Virtual pages of one process, and the {@link Plan}s that run over them as the system calls do. */
record PageRange(MmId mm, Va va, int len) {
    static PageRange of(Call call) {
        return new PageRange(MmId.of(call.mm()), Va.of(call.va()), call.len());
    }

    /** Only for a private VMA, whose pages all have equal {@link Vma}s. In a shared one, their file offsets differ. */
    static PageRange ofVma(Machine m, MmId mm, Va va) {
        IdMap<Va, Vma> vmas = m.mm(mm).vmas();
        int first = va.index();
        int end = va.index() + 1;
        while (first > 0 && Objects.equals(vmas.get(Va.of(first - 1)), vmas.get(va))) {
            first--;
        }
        while (end < m.bounds().vas() && Objects.equals(vmas.get(Va.of(end)), vmas.get(va))) {
            end++;
        }
        return new PageRange(mm, Va.of(first), end - first);
    }

    List<Va> pages() {
        return Va.first(va.index() + len).subList(va.index(), va.index() + len);
    }

    Plan forEachPage(Function<Va, Plan> plan) {
        return forEach(_ -> pages(), plan);
    }

    /** {@code plan} gets the PFN of each head page. */
    Plan forEachFolio(Function<Pfn, Plan> plan) {
        return forEach(m -> folios(m).stream().distinct().toList(), plan);
    }

    /** Only if the range maps a folio whole, in order and within one VMA, does madvise(2) handle it as one batch. */
    boolean mapsWholeFolio(Machine m, Pfn folio) {
        int size = m.pagesOf(folio).size();
        List<Va> possibleStarts = pages().subList(0, Math.max(0, len - size + 1));
        return possibleStarts.stream().anyMatch(start -> mapsFolioFrom(m.mm(mm), start, folio, size));
    }

    private static boolean mapsFolioFrom(Mm space, Va start, Pfn folio, int size) {
        for (int i = 0; i < size; i++) {
            Va address = start.plus(i);
            boolean mapsNextPage = space.ptes().get(address) instanceof Pte.Present pte
                    && pte.page().equals(folio.plus(i));
            if (!mapsNextPage
                    || !Objects.equals(space.vmas().get(address), space.vmas().get(start))) {
                return false;
            }
        }
        return true;
    }

    private List<Pfn> folios(Machine m) {
        List<Pfn> folios = new ArrayList<>();
        for (Va page : pages()) {
            Pte.Present pte = m.mm(mm).present(page);
            if (pte != null) {
                folios.add(m.head(pte.page()));
            }
        }
        return folios;
    }

    /**
     * As madvise(2): a hole is skipped, but makes the result ENOMEM. A VMA that {@code refuses} ends the call with
     * EINVAL.
     */
    Plan adviseMappedParts(Predicate<Vma> refuses, Function<PageRange, Plan> plan) {
        return forEachPart(refuses, plan, report(Remark.Kind.RESULT, "ENOMEM"));
    }

    /** As mprotect(2): a hole ends the call with ENOMEM. */
    Plan forPagesBeforeFirstHole(Function<PageRange, Plan> plan) {
        return forEachPart(_ -> false, plan, endCallWith("ENOMEM"));
    }

    /** Runs a plan on each mapped part, and ignores the holes, as munmap(2) does. */
    Plan forEachMappedPart(Function<PageRange, Plan> plan) {
        return forEachPart(_ -> false, plan, DO_NOTHING);
    }

    /** Splits this range at the boundaries of VMAs, and runs a plan for each mapped piece. */
    Plan forEachVma(BiFunction<Vma, PageRange, Plan> plan) {
        return withState(m -> {
            IdMap<Va, Vma> vmas = m.mm(mm).vmas();
            Vma vma = vmas.get(va);
            // In a shared VMA, the file offset grows with each page.
            int size = 1;
            while (vma != null && size < len && Objects.equals(vma.plus(size), vmas.get(va.plus(size)))) {
                size++;
            }
            return sequence(
                    vma == null ? DO_NOTHING : plan.apply(vma, new PageRange(mm, va, size)),
                    size == len ? DO_NOTHING : withoutFirstPages(size).forEachVma(plan));
        });
    }

    /** A part is a hole, or a run of VMAs that do not refuse the call. */
    private Plan forEachPart(Predicate<Vma> refuses, Function<PageRange, Plan> plan, Plan atHole) {
        return withState(m -> {
            if (m.mmapLocked(mm)) {
                return WAIT;
            }
            IdMap<Va, Vma> vmas = m.mm(mm).vmas();
            boolean startsWithHole = !vmas.has(va);
            Predicate<Va> isHole = page -> !vmas.has(page);
            Predicate<Va> acceptsCall = page -> vmas.has(page) && !refuses.test(vmas.at(page));
            Predicate<Va> isInFirstPart = startsWithHole ? isHole : acceptsCall;
            int size = (int) pages().stream().takeWhile(isInFirstPart).count();
            if (size == 0) {
                return endCallWith("EINVAL");
            }
            return sequence(
                    startsWithHole ? atHole : plan.apply(new PageRange(mm, va, size)),
                    size == len ? DO_NOTHING : withoutFirstPages(size).forEachPart(refuses, plan, atHole));
        });
    }

    private PageRange withoutFirstPages(int count) {
        return new PageRange(mm, va.plus(count), len - count);
    }
}
