package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DONE;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.given;
import static dev.pagetwin.checker.litmus.plan.Plans.returns;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.show;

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
 * folio by folio, or in parts between holes, as the system calls do.
 *
 * <p>A plan lists the operations of the specification that Linux takes for a call. Below, {@code m} is the model's
 * state. This file builds plans with these combinators of {@link Plans}:
 *
 * <ul>
 *   <li>{@code DONE} does nothing.
 *   <li>{@code WAIT} waits for another task.
 *   <li>{@code sequence(a, b)} runs {@code a} and then {@code b}.
 *   <li>{@code forEach(m -> items, item -> plan)} runs one plan for each item in turn.
 *   <li>{@code given(m -> plan)} builds a plan only when it is reached, from the state at that time.
 *   <li>{@code show(kind, value)} adds a value to the outcome of the call.
 *   <li>{@code returns(result)} ends the call with that result.
 * </ul>
 *
 * @param va the first page
 * @param len the number of pages
 */
record Span(MmId mm, Va va, int len) {
    static Span of(Call call) {
        return new Span(MmId.of(call.mm()), Va.of(call.va()), call.len());
    }

    /**
     * The range of the private VMA around a page. The model keeps attributes for each page, so a VMA is a run of pages
     * with equal attributes.
     */
    static Span ofVma(Machine m, MmId mm, Va va) {
        IdMap<Va, Vma> vmas = m.mm(mm).vmas();
        int first = va.index();
        int end = va.index() + 1;
        while (first > 0 && Objects.equals(vmas.get(Va.of(first - 1)), vmas.get(va))) {
            first--;
        }
        while (end < m.bounds().vas() && Objects.equals(vmas.get(Va.of(end)), vmas.get(va))) {
            end++;
        }
        return new Span(mm, Va.of(first), end - first);
    }

    List<Va> pages() {
        // Va.first(n) lists the addresses 0 to n - 1.
        return Va.first(va.index() + len).subList(va.index(), va.index() + len);
    }

    Plan eachPage(Function<Va, Plan> plan) {
        return forEach(m -> pages(), plan);
    }

    /** Runs a plan for the first page of each folio that is mapped here. */
    Plan eachFolio(Function<Pfn, Plan> plan) {
        return forEach(m -> folios(m).stream().distinct().toList(), plan);
    }

    /** Whether one VMA maps all of a folio here, in order. Only then does madvise(2) see it as one batch. */
    boolean mapsWhole(Machine m, Pfn folio) {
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
     * Runs a plan on the mapped parts, as madvise(2) does. A VMA that {@code refuses} ends the call with EINVAL. A hole
     * is skipped, but makes the result ENOMEM.
     */
    Plan advise(Predicate<Vma> refuses, Function<Span, Plan> plan) {
        return eachPart(refuses, plan, show(Remark.Kind.RESULT, "ENOMEM"));
    }

    /** As mprotect(2): the first hole ends the call with ENOMEM. */
    Plan untilHole(Function<Span, Plan> plan) {
        return eachPart(vma -> false, plan, returns("ENOMEM"));
    }

    /** As munmap(2): holes do not matter. */
    Plan whereMapped(Function<Span, Plan> plan) {
        return eachPart(vma -> false, plan, DONE);
    }

    /** Runs a plan for each VMA's part of these pages. */
    Plan eachVma(BiFunction<Vma, Span, Plan> plan) {
        return given(m -> {
            IdMap<Va, Vma> vmas = m.mm(mm).vmas();
            Vma vma = vmas.get(va);
            // Count the pages in the first VMA. vma.plus(n) is what that VMA's attributes are n pages further on.
            int size = 1;
            while (vma != null && size < len && Objects.equals(vma.plus(size), vmas.get(va.plus(size)))) {
                size++;
            }
            return sequence(
                    vma == null ? DONE : plan.apply(vma, new Span(mm, va, size)),
                    size == len ? DONE : new Span(mm, va.plus(size), len - size).eachVma(plan));
        });
    }

    /**
     * Goes through the range part by part. A part is either a hole or a run of VMAs that do not refuse the call.
     * {@code atHole} runs for a hole, and {@code plan} for the other parts. A refusing VMA ends the call with EINVAL.
     */
    private Plan eachPart(Predicate<Vma> refuses, Function<Span, Plan> plan, Plan atHole) {
        return given(m -> {
            if (m.mmapLocked(mm)) {
                return WAIT;
            }
            IdMap<Va, Vma> vmas = m.mm(mm).vmas();
            boolean startsWithHole = !vmas.has(va);
            Predicate<Va> isInFirstPart =
                    page -> startsWithHole ? !vmas.has(page) : vmas.has(page) && !refuses.test(vmas.at(page));
            int size = (int) pages().stream().takeWhile(isInFirstPart).count();
            if (size == 0) {
                // The very first page is in a VMA that refuses the call.
                return returns("EINVAL");
            }
            return sequence(
                    startsWithHole ? atHole : plan.apply(new Span(mm, va, size)),
                    size == len ? DONE : new Span(mm, va.plus(size), len - size).eachPart(refuses, plan, atHole));
        });
    }
}
