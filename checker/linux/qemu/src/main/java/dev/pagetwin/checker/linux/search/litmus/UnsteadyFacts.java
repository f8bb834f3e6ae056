package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.observe.KernelAnswer;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.Noise;
import dev.pagetwin.checker.litmus.AnyChoice;
import dev.pagetwin.checker.litmus.Fact;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Decides whether the different outcomes of a litmus case on two kernels are only {@link Noise}. The case is repeated
 * on each kernel with {@link Disturbance}s, which change its start time or its page frames. A fact that varies among
 * the runs on one kernel is <em>unsteady</em>. If the two kernels agree in all other facts, the difference is noise.
 */
final class UnsteadyFacts {
    /** A kernel, and the outcomes that the case has had on it here. */
    private record KernelOutcomes(Runner runner, List<RunOutcome> outcomes) {}

    private final Program program;
    private final AnyChoice choice;
    private final List<KernelOutcomes> kernels;
    private final Set<Fact> unsteadyFacts = new HashSet<>();

    UnsteadyFacts(Litmus.Case testCase, Runner patched, Runner base) {
        // A disturbance would move a race or an injected failure, so the case runs without them.
        this.program = Variant.withoutRaces(testCase.program().map(call -> call.with(Arg.FAIL_NTH, 0)));
        this.choice = testCase.anyChoice();
        this.kernels =
                List.of(new KernelOutcomes(patched, new ArrayList<>()), new KernelOutcomes(base, new ArrayList<>()));
    }

    /** Whether the outcomes of the two kernels differ only in unsteady facts. */
    boolean explainDifference(List<RunOutcome> patched, List<RunOutcome> base, Stop stop) {
        kernels.forEach(kernel -> recordOutcome(kernel, kernel.runner.run(program)));
        Function<Disturbance, Noise.Sighting> agreeAfter = disturbance -> {
            runDisturbed(disturbance);
            return Noise.Sighting.of(withoutUnsteadyFacts(patched).equals(withoutUnsteadyFacts(base)));
        };
        return !Noise.decide(Disturbance.FEW.stream(), agreeAfter, stop).isReal();
    }

    private void runDisturbed(Disturbance disturbance) {
        List<Program> earlier = List.of(disturbance.earlier(program.setup()));
        for (KernelOutcomes kernel : kernels) {
            recordOutcome(kernel, kernel.runner.run(earlier, disturbance.delay(program), /* profile= */ false));
        }
    }

    private void recordOutcome(KernelOutcomes kernel, Outcome run) {
        if (run.failure() != null || run.whyAbandoned() != null) {
            return;
        }
        // A disturbance puts calls of its own first.
        int last = run.program().calls().size();
        List<Integer> numbersOfOwnCalls = IntStream.rangeClosed(
                        last - program.calls().size() + 1, last)
                .boxed()
                .toList();
        kernel.outcomes.add(choice.renumberedAsInFile(KernelAnswer.of(run.program(), run.trace(), numbersOfOwnCalls)));
        for (Fact fact : Fact.allIn(kernel.outcomes)) {
            if (fact.variesAmong(kernel.outcomes)) {
                unsteadyFacts.add(fact);
            }
        }
    }

    /** Returns the distinct outcomes without their unsteady facts, each as a map from a fact to its values. */
    private Set<Map<Fact, List<String>>> withoutUnsteadyFacts(List<RunOutcome> outcomes) {
        Set<Map<Fact, List<String>>> parts = new HashSet<>();
        for (RunOutcome outcome : outcomes) {
            Map<Fact, List<String>> steady = new HashMap<>();
            for (Fact fact : Fact.allIn(List.of(outcome))) {
                if (!unsteadyFacts.contains(fact)) {
                    steady.put(fact, fact.valuesIn(outcome));
                }
            }
            parts.add(steady);
        }
        return parts;
    }
}
