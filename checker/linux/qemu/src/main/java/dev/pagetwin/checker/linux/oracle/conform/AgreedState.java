package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.model.script.page.PageSummary;
import dev.pagetwin.checker.model.script.page.PageSummary.Flag;
import dev.pagetwin.spec.Machine;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * A node of the search: a state in which Linux and the model agree about every compared page.
 *
 * @param memory the predicted VMAs, which decide whether a further call is defined
 * @param modelStates all that have these pages, since the model lets a call end in several ways
 * @param ignoredFlags the contiguous and dirty bits in which an earlier call has differed
 * @param limitsMet the model's known shortcomings so far, which may explain a later difference
 */
record AgreedState(
        List<Call> calls,
        Memory memory,
        List<PageSummary> pages,
        Set<WorkloadModel.State> modelStates,
        Set<Flag> ignoredFlags,
        Set<PlanLimit> limitsMet) {
    static final Set<Flag> DIRTY_BITS = Set.of(Flag.DIRTY_PTE, Flag.DIRTY_FOLIO);

    /** The key of a visited state. The file's holes and the pins show in no page's state, but affect later calls. */
    record Identity(List<PageSummary> pages, List<Vma> vmas, List<Boolean> holes, int pins) {}

    static AgreedState atBoot(WorkloadModel model) {
        return new AgreedState(
                /* calls= */ List.of(),
                Memory.initial(model.workload().start().setup()),
                model.pages(model.bootState()),
                Set.of(model.bootState()),
                /* ignoredFlags= */ Set.of(),
                /* limitsMet= */ Set.of());
    }

    Identity identity() {
        List<Vma> vmas = new ArrayList<>();
        for (int mm = 0; mm < Memory.PROCESSES; mm++) {
            boolean isAlive = memory.isAlive(mm);
            for (int va = 0; isAlive && va < memory.pages(); va++) {
                vmas.add(memory.vma(mm, va));
            }
        }
        // Any of the model's states will do, since all show the same pages.
        Machine sample = modelStates.iterator().next().machine();
        List<Boolean> holes = sample.bounds().offsetIds().stream()
                .map(offset -> !sample.file().entries().has(offset))
                .toList();
        // Dirty bits would multiply the states. A lazyfree page keeps them, because they decide whether reclaim
        // discards it.
        List<PageSummary> pagesWithoutDirtyBits = pages.stream()
                .map(page -> page.folio() == PageSummary.Backing.LAZYFREE ? page : page.without(DIRTY_BITS))
                .toList();
        int pins = sample.mms().sum(mm -> mm.pins().size());
        return new Identity(pagesWithoutDirtyBits, vmas, holes, pins);
    }
}
