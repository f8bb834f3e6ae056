package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.cex.Counterexample.Impact;
import dev.pagetwin.checker.model.cex.Counterexample.Step;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Verifies that what a counterexample file records still happens.
 *
 * <p>There are three checks:
 *
 * <ol>
 *   <li>On the buggy design, the steps give the recorded results, divergence and harm.
 *   <li>On the <em>reference</em> design, which has no bug, the steps pass.
 *   <li>The counterexample is minimal: without any one step, the failure is gone. Hand-chosen steps are exempt.
 * </ol>
 */
public final class Replay {
    @FunctionalInterface
    public interface Runner {
        Run run(Bounds bounds, Design design, Compare compare, List<Op> ops);
    }

    private final Runner runner;

    public Replay(Runner runner) {
        this.runner = runner;
    }

    /**
     * For check 3, a shorter run still fails if it has the recorded {@link FailureIdentity} and violated properties.
     */
    public List<String> findings(Counterexample cex, Design buggy, Design reference) {
        Divergence recorded = cex.divergence();
        FailureIdentity sameFailure = FailureIdentity.of(recorded).withViolatedProperties(recorded.broken());
        return findings(cex, buggy, reference, sameFailure);
    }

    /** @param failure the failure that must disappear when any step is removed */
    public List<String> findings(Counterexample cex, Design buggy, Design reference, FailureIdentity failure) {
        List<String> findings = new ArrayList<>();
        checkBuggyDesign(cex, buggy, findings);
        checkReference(cex, reference, findings);
        checkMinimality(cex, buggy, failure, findings);
        return findings.stream().map(CexTextRules::printable).toList();
    }

    private void checkBuggyDesign(Counterexample cex, Design design, List<String> findings) {
        Run run = runner.run(cex.bounds(), design, cex.compare(), cex.ops());
        String prefix = "on " + design.name() + ", ";
        checkResults(cex, run, findings);
        Divergence divergence = run.divergence();
        if (divergence == null) {
            findings.add(prefix + "all steps agree; the file says: "
                    + cex.divergence().summary());
            return;
        }
        // The file holds a sanitised divergence.
        checkDivergence(prefix, DivergenceSanitiser.sanitise(divergence), cex.divergence(), findings);
        checkHarm(cex, design, findings);
    }

    private static void checkDivergence(String prefix, Divergence found, Divergence recorded, List<String> findings) {
        reportIfDifferent(
                prefix + "verdict",
                found.failure().verdict(),
                recorded.failure().verdict(),
                findings);
        reportIfDifferent(prefix + "step", found.step(), recorded.step(), findings);
        reportIfDifferent(
                prefix + "breaks", ValueText.text(found.broken()), ValueText.text(recorded.broken()), findings);
        int differenceCount =
                Math.max(found.differences().size(), recorded.differences().size());
        for (int i = 0; i < differenceCount; i++) {
            reportIfDifferent(
                    prefix + "difference " + (i + 1), difference(found, i), difference(recorded, i), findings);
        }
    }

    private static void checkResults(Counterexample cex, Run run, List<String> findings) {
        List<Step> steps = cex.steps();
        for (int i = 0; i < Math.min(steps.size(), run.results().size()); i++) {
            String found = run.results().get(i).text();
            String recorded = steps.get(i).result().text();
            reportIfDifferent("the specification's result of step " + (i + 1), found, recorded, findings);
        }
    }

    /** Checks that the steps after the divergence do the recorded harm, and that each of them is needed for it. */
    private static void checkHarm(Counterexample cex, Design design, List<String> findings) {
        Impact recorded = cex.impact();
        if (recorded == null) {
            return;
        }
        List<Op> ops = recorded.steps().stream().map(Step::op).toList();
        Impact found = recorded.replay(cex, design);
        if (!Objects.equals(recorded, found)) {
            findings.add("the harm is " + (found == null ? "none" : found.harm().words()) + "; the file says "
                    + recorded.harm().words());
        }
        for (int i = 0; i < ops.size(); i++) {
            Impact withoutStep = Impact.afterFurtherSteps(cex, design, without(ops, i));
            boolean doesSameHarm = withoutStep != null
                    && withoutStep.harm().property().equals(recorded.harm().property());
            if (doesSameHarm) {
                findings.add("step " + (cex.steps().size() + i + 1) + " can be dropped");
            }
        }
    }

    private void checkReference(Counterexample cex, Design reference, List<String> findings) {
        List<Op> ops = cex.allOps();
        Run run = runner.run(cex.bounds(), reference, Compare.STATE, ops);
        Divergence divergence = run.divergence();
        if (divergence != null) {
            findings.add("on " + reference.name() + ", which should agree, it "
                    + DivergenceSanitiser.sanitise(divergence).summary());
        }
    }

    private void checkMinimality(Counterexample cex, Design design, FailureIdentity failure, List<String> findings) {
        reportIfDifferent(
                "the number of steps", cex.steps().size(), cex.minimal().steps(), findings);
        if (cex.minimal().claim() == Minimal.Claim.BY_HAND
                || ReplayCost.costOfReplay(cex) > ReplayCost.MAX_REPLAY_COST) {
            // Steps that were chosen by hand need not be minimal. A long file is not worth a run for each step.
            return;
        }
        for (int i = 0; i < cex.steps().size(); i++) {
            Run withoutStep = runner.run(cex.bounds(), design, cex.compare(), without(cex.ops(), i));
            boolean stillFails = failure.matches(withoutStep.divergence());
            if (stillFails) {
                findings.add("step " + (i + 1) + " can be dropped");
            }
        }
    }

    private static List<Op> without(List<Op> ops, int index) {
        List<Op> rest = new ArrayList<>(ops);
        rest.remove(index);
        return rest;
    }

    private static String difference(Divergence divergence, int index) {
        if (index >= divergence.differences().size()) {
            return "none";
        }
        var difference = divergence.differences().get(index);
        return difference.path() + ": spec " + difference.spec() + ", impl " + difference.impl();
    }

    private static void reportIfDifferent(String field, Object found, Object recorded, List<String> findings) {
        if (!Objects.equals(found, recorded)) {
            findings.add(field + " is " + found + "; the file says " + recorded);
        }
    }
}
