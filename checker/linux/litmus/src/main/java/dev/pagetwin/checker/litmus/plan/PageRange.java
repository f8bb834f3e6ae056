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

/**
 * A range of virtual pages in one process. Its methods build a {@link Plan} that runs over the range: page by page,
 * folio by folio, or in parts between holes, as the system calls do. A plan says which operations of the specification
 * (the model) a call of a litmus test runs.
 *
 * <p>{@code sequence}, {@code withState} and the other combinators come from {@link Plans}. {@code m} is always the
 * state of the model.
 *
 * @param va the first page
 * @param len the number of pages
 */
record PageRange(MmId mm, Va va, int len) {
    static PageRange of(Call call) {
        return new PageRange(MmId.of(call.mm()), Va.of(call.va()), call.len());
    }

    /**
     * The range of the private VMA around a page. The model keeps a {@link Vma} for each page, and in a private VMA
     * these are all equal. (In a shared VMA they differ in their file offsets.)
     */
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
        // Va.first(n) lists the addresses 0 to n - 1.
        return Va.first(va.index() + len).subList(va.index(), va.index() + len);
    }

    Plan forEachPage(Function<Va, Plan> plan) {
        return forEach(_ -> pages(), plan);
    }

    /** Runs a plan for each folio that is mapped in this range. The plan gets the PFN of the head page. */
    Plan forEachFolio(Function<Pfn, Plan> plan) {
        return forEach(m -> folios(m).stream().distinct().toList(), plan);
    }

    /**
     * Whether this range maps all pages of a folio, in order and within one VMA. Only then does madvise(2) handle the
     * folio as one batch.
     */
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

    /** For each present PTE, the first PFN of its folio. A large folio appears once per PTE. */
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
     * Runs a plan on the mapped parts, as madvise(2) does. A hole is skipped, but makes the result ENOMEM.
     *
     * @param refuses selects the VMAs that refuse the advice. The call ends with EINVAL at the first of them
     */
    Plan adviseMappedParts(Predicate<Vma> refuses, Function<PageRange, Plan> plan) {
        return forEachPart(refuses, plan, report(Remark.Kind.RESULT, "ENOMEM"));
    }

    /** Runs a plan on the pages before the first hole, as mprotect(2) does. A hole ends the call with ENOMEM. */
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
            // Count the pages in the first VMA. If it is shared, its file offset grows with each page: see Vma.plus.
            int size = 1;
            while (vma != null && size < len && Objects.equals(vma.plus(size), vmas.get(va.plus(size)))) {
                size++;
            }
            // Handle the first VMA, and then the rest of the range by recursion.
            return sequence(
                    vma == null ? DO_NOTHING : plan.apply(vma, new PageRange(mm, va, size)),
                    size == len ? DO_NOTHING : withoutFirstPages(size).forEachVma(plan));
        });
    }

    /**
     * Goes through the range part by part. A part is either a hole or a run of VMAs that do not refuse the call.
     * {@code atHole} runs for a hole, and {@code plan} for the other parts. A refusing VMA ends the call with EINVAL.
     */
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
                // The very first page is in a VMA that refuses the call.
                return endCallWith("EINVAL");
            }
            // Handle the first part, and then the rest of the range by recursion.
            return sequence(
                    startsWithHole ? atHole : plan.apply(new PageRange(mm, va, size)),
                    size == len ? DO_NOTHING : withoutFirstPages(size).forEachPart(refuses, plan, atHole));
        });
    }

    private PageRange withoutFirstPages(int count) {
        return new PageRange(mm, va.plus(count), len - count);
    }
}
