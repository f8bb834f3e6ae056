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
 * A state in which Linux and the model agree about every compared page. A {@link Conformance} search makes the same
 * system calls on both, and these states are its nodes.
 *
 * @param calls the calls that lead to this state
 * @param memory the VMAs that the specification predicts. They decide whether the behaviour of a further call is
 *     defined
 * @param pages the compared pages, as Linux shows them
 * @param modelStates all states of the model that have these pages. There can be several, since the model allows a call
 *     to end in several ways
 * @param ignoredFlags the flags that are no longer compared, because Linux and the model have differed in them after an
 *     earlier call. Only the contiguous bit and the dirty bits can be ignored
 * @param limitsMet the known shortcomings of the model that these calls have run into. They may explain a later
 *     difference from Linux
 */
record AgreedState(
        List<Call> calls,
        Memory memory,
        List<PageSummary> pages,
        Set<WorkloadModel.State> modelStates,
        Set<Flag> ignoredFlags,
        Set<PlanLimit> limitsMet) {
    /** The dirty bits of a PTE and of a folio. */
    static final Set<Flag> DIRTY_BITS = Set.of(Flag.DIRTY_PTE, Flag.DIRTY_FOLIO);

    /**
     * The key by which the search recognises a state that it has visited before. Besides pages and VMAs, the key has
     * the file's holes and the pins, because these affect later calls although they show in no page's state.
     *
     * @param holes for each offset of the one file that the calls can map, whether the file has a hole there
     * @param pins the number of pins on pages, as by {@code pin_user_pages()}, in all processes
     */
    record Identity(List<PageSummary> pages, List<Vma> vmas, List<Boolean> holes, int pins) {}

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
        // Drop the dirty bits, which would multiply the number of distinct states. Only a lazyfree page (MADV_FREE)
        // keeps its dirty bits, because they decide whether reclaim discards it.
        List<PageSummary> pagesWithoutDirtyBits = pages.stream()
                .map(page -> page.folio() == PageSummary.Backing.LAZYFREE ? page : page.without(DIRTY_BITS))
                .toList();
        int pins = sample.mms().sum(mm -> mm.pins().size());
        return new Identity(pagesWithoutDirtyBits, vmas, holes, pins);
    }
}
