package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.linux.guest.observe.Behaviour.Difference;
import dev.pagetwin.checker.linux.guest.observe.Observable;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.Noise;
import dev.pagetwin.checker.linux.oracle.finding.ProgramSlice;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Tells the real differences of one transition from {@link Noise}. A transition is one call in one state, in which a
 * search has seen the patched kernel differ from its base. This class runs the transition again on both kernels with
 * each of {@link Disturbance#FEW}. A disturbance adds a sleep and some allocations, which shift the timing and the page
 * frames. A difference is real only if it shows in all of those runs. The runs are cached, and serve all differences of
 * the transition.
 */
final class Reruns {
    private final Comparer comparer;
    private final Transition transition;
    private final Program program;

    /** The calls that run before the program to keep khugepaged quiet; mostly none. */
    private final List<Call> prelude;

    private final Map<Disturbance, MeteredKernel.Observed> withPatch = new HashMap<>();
    private final Map<Disturbance, MeteredKernel.Observed> onBase = new HashMap<>();

    /** @param program the calls of the transition, followed by the calls that observe its effects */
    Reruns(Comparer comparer, Transition transition, Program program) {
        this.comparer = comparer;
        this.transition = transition;
        this.program = program;
        this.prelude = parkKhugepaged(transition.program(), comparer.features().pmdOrder());
    }

    /**
     * Returns calls that keep khugepaged from disturbing a program with THPs.
     *
     * <p>A process's first THP wakes khugepaged ({@code __khugepaged_enter}), whose scan then races with the following
     * calls. So these calls use a THP beforehand. During the disturbance's sleep, khugepaged makes that scan, and then
     * waits ten seconds for the next. A program that wants khugepaged to run gets no such calls.
     */
    private static List<Call> parkKhugepaged(Program program, int pmdOrder) {
        boolean racesWithKhugepaged = program.setup().get(Arg.ORDER) == pmdOrder
                && program.calls().stream().noneMatch(call -> call.type() == CallType.KHUGEPAGED);
        String calls = "setup pages=%1$d; mmap len=%1$d; store data=1; munmap len=%1$d";
        return racesWithKhugepaged
                ? Program.parse(calls.formatted(1 << pmdOrder)).calls()
                : List.of();
    }

    /** Whether the patch causes a difference: it must repeat with every disturbance, and never show on the base. */
    boolean confirms(Difference difference) {
        return Disturbance.FEW.stream().allMatch(disturbance -> isRealWith(disturbance, difference));
    }

    private boolean isRealWith(Disturbance disturbance, Difference difference) {
        Noise.Decision<Disturbance> decision = Noise.decide(
                Stream.of(disturbance),
                tried -> sightingOnBase(difference, tried),
                tried -> repeats(difference, tried),
                /* repeats= */ 1,
                comparer.stop());
        return decision.isReal();
    }

    /**
     * Whether the base, when disturbed, shows the patched kernel's value too. For a counter, equal values mean nothing.
     */
    private Noise.Sighting sightingOnBase(Difference difference, Disturbance disturbance) {
        MeteredKernel.Observed seen = runOnBase(disturbance);
        if (seen.outcome().failure() != null) {
            return Noise.Sighting.UNKNOWN;
        }
        return Noise.Sighting.of(!isCounter(difference)
                && seen.behaviour().value(difference.observable()).equals(difference.now()));
    }

    /** Whether the kernels still differ in the same way when both are disturbed. */
    private boolean repeats(Difference difference, Disturbance disturbance) {
        MeteredKernel.Observed seen = runOnPatched(disturbance);
        if (seen.outcome().failure() != null) {
            return false;
        }
        Difference again =
                seen.behaviour().differenceFrom(runOnBase(disturbance).behaviour(), difference.observable());
        return again != null && differsAlike(difference, again);
    }

    /**
     * Whether a difference in a rerun confirms the original difference. A disturbance changes counters on both kernels.
     * So a counter only needs to differ in the same direction, such as higher with the patch. Any other observable is
     * confirmed unless the patched kernel now has the base's original value.
     */
    static boolean differsAlike(Difference first, Difference again) {
        return isCounter(first)
                ? again.direction() == first.direction()
                : !again.now().equals(first.was());
    }

    private static boolean isCounter(Difference difference) {
        return difference.observable().category() == Observable.Category.COUNTER;
    }

    /** The number of the transition's call in a rerun, from 1. The disturbance adds a sleep. */
    private int callNumber() {
        return prelude.size() + 1 + transition.program().calls().size();
    }

    private MeteredKernel.Observed runOnBase(Disturbance disturbance) {
        return onBase.computeIfAbsent(disturbance, key -> run(comparer.base(), disturbance));
    }

    /** The cached run of the patched kernel with a disturbance. A failure in it is passed on for triage. */
    private MeteredKernel.Observed runOnPatched(Disturbance disturbance) {
        return withPatch.computeIfAbsent(disturbance, this::runOnPatchedAndReportFailure);
    }

    private MeteredKernel.Observed runOnPatchedAndReportFailure(Disturbance disturbance) {
        MeteredKernel.Observed seen = run(comparer.patched(), disturbance);
        Outcome outcome = seen.outcome();
        if (outcome.failure() != null) {
            comparer.failures()
                    .add(new JobResult.Failed(
                            List.of(disturbance.earlier(program.setup())),
                            outcome.program(),
                            outcome.failures(),
                            null));
        }
        return seen;
    }

    private MeteredKernel.Observed run(Runner runner, Disturbance disturbance) {
        Program delayed = new Program(program.setup(), prelude)
                .followedBy(disturbance.delay(program).calls());
        // The program up to, but without, the transition's call.
        Program beforeCall = ProgramSlice.through(delayed, callNumber() - 1);
        return new MeteredKernel(runner, unused -> {})
                .observe(disturbance.earlier(program.setup()), beforeCall, delayed);
    }
}
