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
 * Makes one call on Linux and on the model, and compares their pages, for a {@link Conformance} search:
 *
 * <ol>
 *   <li>The model makes the call, and returns every state in which it may end. There can be several, since the
 *       model leaves policy open, such as which pages reclaim takes.
 *   <li>Linux makes the same call.
 *   <li>The model's end states whose pages agree with Linux's become the next {@link AgreedState}. So the model must
 *       explain the whole sequence of calls, and not only each change by itself.
 *   <li>If no end state agrees, that is a {@link Mismatch}.
 * </ol>
 */
final class CallComparer {
    /** Makes calls on the real kernel, and returns the states of its pages. */
    private final PageSource linux;

    private final Progress progress;

    private final ConformanceResults results;

    /** The number of calls that were compared so far. */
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
     * Makes a call on Linux and on the model, and returns the state after it. Returns null if the search cannot go on
     * after this call: the call is undefined in this state, the model lacks it, Linux fails, or the two sides differ in
     * more than the contiguous bit and the dirty bits.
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

    /**
     * A call that Linux and the model have both made.
     *
     * @param program the earlier calls, and then this one
     */
    private record FinishedCall(
            Call call, Program program, Memory vmasAfter, List<PageSummary> linuxPages, CallEnds modelEnds) {}

    /** Looks for Linux's pages among the model's end states, and records a mismatch if they are not there. */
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

    /**
     * Compares the pages again, without the contiguous bit or dirty bits in which they have differed. If they agree
     * now, the search can go on, and ignores those flags from here on. If they still differ, returns null.
     */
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

    /** The known shortcomings of the model that this call or an earlier one has run into. */
    private static Set<PlanLimit> shortcomingsMetSoFar(AgreedState before, CallEnds ends) {
        Set<PlanLimit> limitsMet = EnumSet.noneOf(PlanLimit.class);
        limitsMet.addAll(before.limitsMet());
        limitsMet.addAll(ends.limitsMet());
        return limitsMet;
    }

    /**
     * Records which arrows of the model's state diagrams Linux has taken during a call; see {@link SureArrows}. The
     * evidence is a change in Linux's pages, so nothing is recorded if at most their dirty bits have changed.
     */
    private void recordArrowsTaken(AgreedState before, FinishedCall finished, Set<State> agreeing) {
        if (differsBeyondDirtyBits(finished.linuxPages(), before.pages())) {
            SureArrows taken = finished.modelEnds().arrowsSureForAll(agreeing);
            taken.sightings().forEach(arrow -> results.addSighting(arrow, finished.program()));
        }
    }

    /**
     * Returns Linux's pages after a program. If the run itself fails, as by a crash or lost data, records a mismatch
     * and returns null.
     */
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

    /** Groups states of the model by their pages, without the ignored flags. */
    private static Map<List<PageSummary>, Set<State>> groupByPages(
            WorkloadModel model, Set<State> states, Set<Flag> ignored) {
        Map<List<PageSummary>, Set<State>> byPages = new LinkedHashMap<>();
        for (State state : states) {
            byPages.computeIfAbsent(comparable(model.pages(state), ignored), _ -> new LinkedHashSet<>())
                    .add(state);
        }
        return byPages;
    }

    /**
     * Returns pages in the form in which they are compared. That form lacks the ignored flags. It also lacks
     * {@code PG_dirty} of an anonymous folio outside the swap cache, since reclaim writes such a folio in any case.
     */
    private static List<PageSummary> comparable(List<PageSummary> pages, Set<Flag> ignored) {
        List<PageSummary> comparable = new ArrayList<>();
        for (PageSummary page : pages) {
            boolean alwaysWritten = page.folio() == PageSummary.Backing.ANON && !page.has(Flag.SWAP_CACHE);
            comparable.add((alwaysWritten ? page.with(Flag.DIRTY_FOLIO, false) : page).without(ignored));
        }
        return comparable;
    }
}
