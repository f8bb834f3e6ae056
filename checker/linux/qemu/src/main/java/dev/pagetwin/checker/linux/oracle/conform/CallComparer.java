package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.oracle.conform.WorkloadModel.State;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.model.script.page.PageSummary;
import dev.pagetwin.checker.model.script.page.PageSummary.Flag;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Makes one call on Linux and on the model. The model leaves policy open, so it may end in several states. Only those
 * that agree with Linux go on, so it must explain the whole sequence of calls.
 */
final class CallComparer {
    private final PageSource linux;

    private final Progress progress;

    private final ConformanceResults results;

    private int comparedCalls;

    CallComparer(PageSource linux, Progress progress, ConformanceResults results) {
        this.linux = linux;
        this.progress = progress;
        this.results = results;
    }

    int comparedCalls() {
        return comparedCalls;
    }

    /**
     * Returns null if the search cannot go on: the call is undefined, the model lacks it, Linux fails, or the two
     * differ in more than the contiguous and dirty bits.
     */
    @Nullable
    AgreedState compare(WorkloadModel model, AgreedState before, Call call) {
        Memory vmasAfter = new Step(call).predictVmas(before.memory());
        if (vmasAfter == null) {
            // The behaviour of the call is undefined in this state.
            return null;
        }
        CallEnds ends = CallEnds.of(model, before.modelStates(), call);
        boolean modelLacksCall =
                ends.states().isEmpty() && !ends.missingFeatures().isEmpty();
        if (modelLacksCall) {
            results.missingFeatures.addAll(ends.missingFeatures());
            return null;
        }
        KernelWorkload workload = model.workload();
        Program program = new Program(workload.start().setup(), before.calls()).followedBy(List.of(call));
        List<PageSummary> linuxPages = runOnLinux(workload, program, before.ignoredFlags());
        if (linuxPages == null) {
            return null;
        }
        return comparePages(model, before, new FinishedCall(call, program, vmasAfter, linuxPages, ends));
    }

    private record FinishedCall(
            Call call, Program program, Memory vmasAfter, List<PageSummary> linuxPages, CallEnds modelEnds) {}

    private @Nullable AgreedState comparePages(WorkloadModel model, AgreedState before, FinishedCall finished) {
        Program program = finished.program();
        List<PageSummary> linuxPages = finished.linuxPages();
        CallEnds ends = finished.modelEnds();
        Map<List<PageSummary>, Set<State>> endsByPages = groupByPages(model, ends.states(), before.ignoredFlags());
        results.inLinux.add(before.pages(), finished.call(), linuxPages);
        endsByPages.keySet().forEach(modelPages -> results.inModel.add(before.pages(), finished.call(), modelPages));

        Set<PlanLimit> limitsMet = shortcomingsMetSoFar(before, ends);
        Set<State> agreeing = endsByPages.get(linuxPages);
        if (agreeing == null) {
            PageMismatch mismatch = PageMismatch.closest(
                    program, model.workload().addresses(), before.pages(), linuxPages, endsByPages.keySet(), limitsMet);
            results.addMismatch(mismatch);
            return agreeDespite(mismatch, model, before, finished);
        }
        recordArrowsTaken(before, finished, agreeing);
        return new AgreedState(
                program.calls(), finished.vmasAfter(), linuxPages, agreeing, before.ignoredFlags(), limitsMet);
    }

    /** Compares again without the contiguous or dirty bits that differed, and ignores them from here on. */
    private static @Nullable AgreedState agreeDespite(
            PageMismatch mismatch, WorkloadModel model, AgreedState before, FinishedCall finished) {
        Set<Flag> ignoredFlags = new HashSet<>(before.ignoredFlags());
        ignoredFlags.addAll(mismatch.differingMinorFlags());
        List<PageSummary> linuxPages = comparable(finished.linuxPages(), ignoredFlags);
        CallEnds ends = finished.modelEnds();
        Set<State> agreeing = groupByPages(model, ends.states(), ignoredFlags).get(linuxPages);
        if (agreeing == null) {
            return null;
        }
        Set<PlanLimit> limitsMet = shortcomingsMetSoFar(before, ends);
        return new AgreedState(
                finished.program().calls(), finished.vmasAfter(), linuxPages, agreeing, ignoredFlags, limitsMet);
    }

    private static Set<PlanLimit> shortcomingsMetSoFar(AgreedState before, CallEnds ends) {
        Set<PlanLimit> limitsMet = EnumSet.noneOf(PlanLimit.class);
        limitsMet.addAll(before.limitsMet());
        limitsMet.addAll(ends.limitsMet());
        return limitsMet;
    }

    /** The evidence is a change in Linux's pages, so nothing is recorded if at most their dirty bits have changed. */
    private void recordArrowsTaken(AgreedState before, FinishedCall finished, Set<State> agreeing) {
        if (differsBeyondDirtyBits(finished.linuxPages(), before.pages())) {
            SureArrows taken = finished.modelEnds().arrowsSureForAll(agreeing);
            taken.sightings().forEach(arrow -> results.addSighting(arrow, finished.program()));
        }
    }

    /** If the run itself fails, records a mismatch and returns null. */
    private @Nullable List<PageSummary> runOnLinux(KernelWorkload workload, Program program, Set<Flag> ignoredFlags) {
        comparedCalls++;
        progress.at(workload.name() + ", " + Phrases.count(comparedCalls, "call"), /* steps= */ 0, /* max= */ 0);
        try {
            return comparable(linux.pagesAfter(workload, program.calls()), ignoredFlags);
        } catch (PageSource.KernelFailure failure) {
            results.addMismatch(new Mismatch.LinuxFailure(program, String.valueOf(failure.getMessage())));
            return null;
        }
    }

    private static boolean differsBeyondDirtyBits(List<PageSummary> first, List<PageSummary> second) {
        return !comparable(first, AgreedState.DIRTY_BITS).equals(comparable(second, AgreedState.DIRTY_BITS));
    }

    private static Map<List<PageSummary>, Set<State>> groupByPages(
            WorkloadModel model, Set<State> states, Set<Flag> ignored) {
        Map<List<PageSummary>, Set<State>> byPages = new LinkedHashMap<>();
        for (State state : states) {
            byPages.computeIfAbsent(comparable(model.pages(state), ignored), _ -> new LinkedHashSet<>())
                    .add(state);
        }
        return byPages;
    }

    /** Drops {@code PG_dirty} of an anonymous folio outside the swap cache too, since reclaim writes it in any case. */
    private static List<PageSummary> comparable(List<PageSummary> pages, Set<Flag> ignored) {
        List<PageSummary> comparable = new ArrayList<>();
        for (PageSummary page : pages) {
            boolean alwaysWritten = page.folio() == PageSummary.Backing.ANON && !page.has(Flag.SWAP_CACHE);
            comparable.add((alwaysWritten ? page.with(Flag.DIRTY_FOLIO, false) : page).without(ignored));
        }
        return comparable;
    }
}
