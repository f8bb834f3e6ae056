package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.cex.Counterexample.End;
import dev.pagetwin.checker.model.cex.Counterexample.Step;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.refinement.DesignPromise;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Verifies a counterexample: it must reproduce as recorded, pass on the reference design and be minimal. */
public final class Replay {
    /** Runs operations until the first divergence, like {@code Run.of}. */
    @FunctionalInterface
    public interface Runner {
        Run run(Bounds bounds, Design design, Compare compare, List<Op> ops);
    }

    private final Runner runner;

    /** Replays with the given runner. */
    public Replay(Runner runner) {
        this.runner = runner;
    }

    /**
     * Returns one line per problem, prefixed with the file name. A step is redundant if the run without it has the same
     * failure and violates the same properties.
     *
     * @param buggy the design that should fail
     * @param reference the design that should pass
     */
    public List<String> findings(CexFile file, Design buggy, Design reference) {
        Divergence recorded = file.counterexample().divergence();
        return findings(file, buggy, reference, FailureIdentity.of(recorded).breaking(recorded.broken()));
    }

    /**
     * Returns one line per problem, for a file that was shrunk to preserve a specific failure.
     *
     * @param keep the failure that must disappear when any step is removed
     */
    public List<String> findings(CexFile file, Design buggy, Design reference, FailureIdentity keep) {
        List<String> findings = new ArrayList<>();
        Counterexample cex = file.counterexample();
        buggy(cex, buggy, findings);
        reference(cex, reference, findings);
        minimal(cex, buggy, keep, findings);
        return findings.stream()
                .map(finding -> Texts.printable(file.name() + ": " + finding))
                .toList();
    }

    /**
     * Whether the steps still give the recorded results and divergence, and pass on the reference design. This is all
     * that a file of an earlier version can promise. A later one may check more properties, describe the harm in other
     * words, or need fewer steps.
     */
    public boolean reproduces(Counterexample cex, Design buggy, Design reference) {
        Run run = runner.run(cex.bounds(), buggy, cex.compare(), cex.ops());
        List<String> findings = new ArrayList<>();
        results(cex, run, findings);
        reference(cex, reference, findings);
        Divergence raw = run.divergence();
        if (raw == null || !findings.isEmpty()) {
            return false;
        }
        Divergence found = Texts.clean(raw);
        Divergence recorded = cex.divergence();
        return found.failure() == recorded.failure()
                && found.step() == recorded.step()
                && found.differences().equals(recorded.differences())
                && stillBreaks(recorded.broken(), found.broken());
    }

    /**
     * {@link #reproduces}, and the steps after the divergence do the recorded harm. This holds for the files of this
     * version.
     */
    public boolean reproducesWithHarm(Counterexample cex, Design buggy, Design reference) {
        End recorded = cex.end();
        return reproduces(cex, buggy, reference)
                && (recorded == null || Objects.equals(recorded, end(cex, buggy, recorded)));
    }

    private static @Nullable End end(Counterexample cex, Design design, End recorded) {
        List<Op> ops = recorded.steps().stream().map(Step::op).toList();
        return ops.isEmpty() ? End.of(cex, design) : End.of(cex, design, ops);
    }

    /** A promise is named only if no invariant is broken, so a later version's invariant may stand in its place. */
    static boolean stillBreaks(List<String> recorded, List<String> found) {
        List<String> promises =
                Stream.of(DesignPromise.values()).map(DesignPromise::property).toList();
        return found.containsAll(recorded) || promises.containsAll(recorded) && !promises.containsAll(found);
    }

    private void buggy(Counterexample cex, Design design, List<String> findings) {
        Run run = runner.run(cex.bounds(), design, cex.compare(), cex.ops());
        String on = "on " + design.name() + ", ";
        results(cex, run, findings);
        Divergence raw = run.divergence();
        if (raw == null) {
            findings.add(
                    on + "all steps agree; the file says: " + cex.divergence().summary());
            return;
        }
        Divergence found = Texts.clean(raw);
        Divergence expected = cex.divergence();
        differ(on + "verdict", found.failure().verdict(), expected.failure().verdict(), findings);
        differ(on + "step", found.step(), expected.step(), findings);
        differ(on + "breaks", ValueText.text(found.broken()), ValueText.text(expected.broken()), findings);
        for (int i = 0;
                i < Math.max(found.differences().size(), expected.differences().size());
                i++) {
            differ(on + "difference " + (i + 1), difference(found, i), difference(expected, i), findings);
        }
        harm(cex, design, findings);
    }

    private static String difference(Divergence divergence, int index) {
        if (index >= divergence.differences().size()) {
            return "none";
        }
        var difference = divergence.differences().get(index);
        return difference.path() + ": spec " + difference.spec() + ", impl " + difference.impl();
    }

    private static void differ(String field, Object found, Object recorded, List<String> findings) {
        if (!Objects.equals(found, recorded)) {
            findings.add(field + " is " + found + "; the file says " + recorded);
        }
    }

    private static void results(Counterexample cex, Run run, List<String> findings) {
        List<Step> steps = cex.steps();
        for (int i = 0; i < Math.min(steps.size(), run.results().size()); i++) {
            String found = run.results().get(i).text();
            String recorded = steps.get(i).result().text();
            differ("the specification's result of step " + (i + 1), found, recorded, findings);
        }
    }

    private void reference(Counterexample cex, Design reference, List<String> findings) {
        List<Op> ops = cex.allOps();
        Run run = runner.run(cex.bounds(), reference, Compare.STATE, ops);
        Divergence divergence = run.divergence();
        if (divergence != null) {
            findings.add("on " + reference.name() + ", which should agree, it "
                    + Texts.clean(divergence).summary());
        }
    }

    private static void harm(Counterexample cex, Design design, List<String> findings) {
        End recorded = cex.end();
        if (recorded == null) {
            return;
        }
        List<Op> ops = recorded.steps().stream().map(Step::op).toList();
        End found = end(cex, design, recorded);
        if (!Objects.equals(recorded, found)) {
            findings.add("the harm is " + (found == null ? "none" : found.harm().words()) + "; the file says "
                    + recorded.harm().words());
        }
        for (int i = 0; i < ops.size(); i++) {
            List<Op> rest = new ArrayList<>(ops);
            rest.remove(i);
            End without = End.of(cex, design, rest);
            if (without != null
                    && without.harm().property().equals(recorded.harm().property())) {
                findings.add("step " + (cex.steps().size() + i + 1) + " can be dropped");
            }
        }
    }

    private void minimal(Counterexample cex, Design design, FailureIdentity keep, List<String> findings) {
        differ("the number of steps", cex.steps().size(), cex.minimal().steps(), findings);
        if (cex.minimal().claim() == Minimal.Claim.BY_HAND) {
            return;
        }
        for (int i = 0; i < cex.steps().size(); i++) {
            List<Op> rest = new ArrayList<>(cex.ops());
            rest.remove(i);
            if (keep.keeps(runner.run(cex.bounds(), design, cex.compare(), rest).divergence())) {
                findings.add("step " + (i + 1) + " can be dropped");
            }
        }
    }
}
