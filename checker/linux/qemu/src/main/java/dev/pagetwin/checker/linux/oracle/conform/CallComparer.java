package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.oracle.conform.WorkloadModel.State;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.model.script.page.AbstractPage;
import dev.pagetwin.checker.model.script.page.AbstractPage.Flag;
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
 *   <li>The model makes the call, and returns every state in which it may end. There are several, since the model
 *       leaves policy open, such as which pages reclaim takes.
 *   <li>Linux makes the same call.
 *   <li>The model's end states whose pages agree with Linux's become the next {@link AgreedState}. So the model must
 *       explain the whole sequence of calls, and not only each change by itself.
 *   <li>If no end state agrees, that is a {@link Mismatch}.
 * </ol>
 *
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
        Memory memory = new Step(call).predictVmas(before.memory());
        if (memory == null) {
            // The behaviour of the call is undefined in this state.
            return null;
        }
        CallEnds ends = CallEnds.of(model, before.modelStates(), call);
        boolean modelLacksCall = ends.states().isEmpty() && !ends.missingFeatures().isEmpty();
        if (modelLacksCall) {
            results.missingFeatures.addAll(ends.missingFeatures());
            return null;
        }
        KernelWorkload workload = model.workload();
        Program program = new Program(workload.start().setup(), before.calls()).followedBy(List.of(call));
        List<AbstractPage> linuxPages = runOnLinux(workload, program, before.ignoredFlags());
        if (linuxPages == null) {
            return null;
        }
        Map<List<AbstractPage>, Set<State>> endsByPages = groupByPages(model, ends.states(), before.ignoredFlags());
        results.inLinux.add(before.pages(), call, linuxPages);
        endsByPages.keySet().forEach(modelPages -> results.inModel.add(before.pages(), call, modelPages));

        // The known shortcomings of the model that this call or an earlier one has run into.
        Set<PlanLimit> limitsMet = EnumSet.noneOf(PlanLimit.class);
        limitsMet.addAll(before.limitsMet());
        limitsMet.addAll(ends.limitsMet());

        Set<State> agreeing = endsByPages.get(linuxPages);
        if (agreeing != null) {
            if (differsBeyondDirtyBits(linuxPages, before.pages())) {
                recordArrowsTaken(ends, agreeing, program);
            }
            return new AgreedState(program.calls(), memory, linuxPages, agreeing, before.ignoredFlags(), limitsMet);
        }

        PageMismatch mismatch = PageMismatch.closest(
                program, workload.addresses(), before.pages(), linuxPages, endsByPages.keySet(), limitsMet);
        results.addMismatch(mismatch);
        // If only the contiguous bit or dirty bits differ, the search goes on, and ignores those flags from now on.
        Set<Flag> ignoredFlags = new HashSet<>(before.ignoredFlags());
        ignoredFlags.addAll(mismatch.differingMinorFlags());
        List<AbstractPage> masked = withoutFlags(ignoredFlags, linuxPages);
        Set<State> nearlyAgreeing = groupByPages(model, ends.states(), ignoredFlags).get(masked);
        return nearlyAgreeing == null
                ? null
                : new AgreedState(program.calls(), memory, masked, nearlyAgreeing, ignoredFlags, limitsMet);
    }

    /**
     * Records the <i>arrows</i> (changes of a page's state, as drawn in the model's state diagrams) that Linux must
     * have taken. Linux has ended in one of the {@code agreeing} states. So if every path of the model to these states
     * takes an arrow, Linux has taken it too.
     */
    private void recordArrowsTaken(CallEnds ends, Set<State> agreeing, Program program) {
        ends.arrowsSureForAll(agreeing).forEach(arrow -> results.addSighting(arrow, program));
    }

    /**
     * Returns Linux's pages after a program. If the run itself fails, as by a crash or lost data, records a mismatch
     * and returns null.
     */
    private @Nullable List<AbstractPage> runOnLinux(KernelWorkload workload, Program program, Set<Flag> ignoredFlags) {
        comparedCalls++;
        progress.at(workload.name() + ", " + Phrases.count(comparedCalls, "call"), /* steps= */ 0, /* max= */ 0);
        try {
            return withoutFlags(ignoredFlags, linux.pagesAfter(workload, program.calls()));
        } catch (PageSource.KernelFailure failure) {
            results.addMismatch(new Mismatch.LinuxFailure(program, String.valueOf(failure.getMessage())));
            return null;
        }
    }

    private static boolean differsBeyondDirtyBits(List<AbstractPage> first, List<AbstractPage> second) {
        return !withoutFlags(AgreedState.DIRTY_BITS, first).equals(withoutFlags(AgreedState.DIRTY_BITS, second));
    }

    /** Groups states of the model by their pages, without the ignored flags. */
    private static Map<List<AbstractPage>, Set<State>> groupByPages(
            WorkloadModel model, Set<State> states, Set<Flag> ignored) {
        Map<List<AbstractPage>, Set<State>> byPages = new LinkedHashMap<>();
        for (State state : states) {
            byPages.computeIfAbsent(withoutFlags(ignored, model.pages(state)), unused -> new LinkedHashSet<>())
                    .add(state);
        }
        return byPages;
    }

    /**
     * Returns pages without some flags, for comparing them. Also clears {@code PG_dirty} of an anonymous folio outside
     * the swap cache: reclaim writes such a folio in any case, so the flag makes no difference.
     */
    private static List<AbstractPage> withoutFlags(Set<Flag> flags, List<AbstractPage> pages) {
        List<AbstractPage> masked = new ArrayList<>();
        for (AbstractPage page : pages) {
            boolean alwaysWritten = page.folio() == AbstractPage.Backing.ANON && !page.has(Flag.SWAP_CACHE);
            masked.add((alwaysWritten ? page.with(Flag.DIRTY_FOLIO, false) : page).without(flags));
        }
        return masked;
    }
}
