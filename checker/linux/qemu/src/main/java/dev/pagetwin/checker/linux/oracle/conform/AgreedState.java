package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.model.script.page.AbstractPage;
import dev.pagetwin.checker.model.script.page.AbstractPage.Flag;
import dev.pagetwin.spec.Machine;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * A state in which Linux and the model show the same pages. These states are the nodes of a {@link Conformance} search.
 *
 * @param calls the calls that lead to it
 * @param memory the VMAs, as the specification of system calls predicts them. They tell which calls are defined
 * @param pages the compared pages, as Linux shows them
 * @param modelStates the states of the model that show the same pages
 * @param ignoredFlags the minor flags (the contiguous bit and the dirty bits) in which the two sides have differed
 *     after an earlier call. They are no longer compared
 * @param limitsMet the known shortcomings of the model that these calls have run into. They may explain a mismatch
 */
record AgreedState(
        List<Call> calls,
        Memory memory,
        List<AbstractPage> pages,
        Set<WorkloadModel.State> modelStates,
        Set<Flag> ignoredFlags,
        Set<PlanLimit> limitsMet) {
    /** The dirty bits of a PTE and of a folio. */
    static final Set<Flag> DIRTY_BITS = Set.of(Flag.DIRTY_PTE, Flag.DIRTY_FOLIO);

    /**
     * What makes two states the same, so that the search visits only one of them. Pins and the holes of the file affect
     * later calls, but do not show in any page's state.
     *
     * @param holes for each offset of the mapped file, whether the file has nothing there
     * @param pins the number of pins on pages, as by {@code pin_user_pages()}, in all processes
     */
    record Identity(List<AbstractPage> pages, List<Vma> vmas, List<Boolean> holes, int pins) {}

    /** The state before any call. */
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
        // The VMA at each page of each living process.
        List<Vma> vmas = new ArrayList<>();
        for (int mm = 0; mm < Memory.PROCESSES; mm++) {
            boolean isAlive = memory.isAlive(mm);
            for (int va = 0; isAlive && va < memory.pages(); va++) {
                vmas.add(memory.vma(mm, va));
            }
        }
        // Take the holes and the pins from any one of the model's states. These states all show the same pages.
        Machine sample = modelStates.iterator().next().machine();
        List<Boolean> holes = sample.bounds().offsetIds().stream()
                .map(offset -> !sample.file().entries().has(offset))
                .toList();
        // Dirty bits would multiply the states. They are kept only for a lazyfree page (MADV_FREE), where they
        // decide whether reclaim discards the page.
        List<AbstractPage> pagesWithoutDirtyBits = pages.stream()
                .map(page -> page.folio() == AbstractPage.Backing.LAZYFREE ? page : page.without(DIRTY_BITS))
                .toList();
        int pins = sample.mms().sum(mm -> mm.pins().size());
        return new Identity(pagesWithoutDirtyBits, vmas, holes, pins);
    }
}
