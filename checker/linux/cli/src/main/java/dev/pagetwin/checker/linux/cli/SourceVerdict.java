package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.csource.InheritedFailures;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.model.check.FailureWriter;
import dev.pagetwin.checker.model.check.Failures;
import dev.pagetwin.checker.model.check.FileCheck;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import dev.pagetwin.checker.model.verdict.RunEvidence.KnownFailure;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Runs one command on C files. If they are patched, the verdict is about the patch: the failures of its base are named
 * and set aside.
 */
final class SourceVerdict {
    private static final String RANDOM_TEST = "random test";

    private final SourceDesign design;
    private final Compare compare;
    private final RunContext context;

    /** Starts the signature of a patch's failure, so that no line which a baseline has for the base accepts it. */
    private final String prefix;

    /** The signatures of the failures that are not the base's, and that the baseline accepts. */
    private final Set<String> accepted = new ConcurrentSkipListSet<>();

    private List<String> reviewNotes = List.of();

    SourceVerdict(SourceDesign design, Compare compare, RunContext context) {
        this(design, compare, context, design.inheritedFailures() == null ? "" : "only with the patch: ");
    }

    SourceVerdict(SourceDesign design, Compare compare, RunContext context, String prefix) {
        this.design = design;
        this.compare = compare;
        this.context = context;
        this.prefix = prefix;
    }

    /** A random search, which goes on past the failures of the base. */
    RunResult check(RandomCheck.Settings settings) {
        return judge(subject -> {
            RandomCheck check = new RandomCheck(subject, compare, settings, context, known(subject));
            check.leaveRoomFor(() -> setAside(namesOfBase(design, subject)).size());
            RunResult result = check.run();
            reviewNotes = check.reviewNotes();
            return result;
        });
    }

    /** The broken rules that only ask for review. Ask after {@link #check}. */
    List<String> reviewNotes() {
        return reviewNotes;
    }

    /** A counterexample that the base fails too is skipped. */
    RunResult replay(List<Path> files) {
        return judge(subject -> new FileCheck(subject, compare, context).run(files));
    }

    /** An exhaustive search cannot go on past a failure, so one of the base makes it INCONCLUSIVE. */
    RunResult explore(Function<FailureWriter, RunResult> search) {
        List<TestResult> gaps = new ArrayList<>();
        RunResult result = search.apply((cex, failing, notes) -> {
            if (!failing.failsWithoutPatch(
                    cex.bounds(), cex.compare(), Run.of(cex.bounds(), failing, cex.compare(), cex.ops()))) {
                return signed(Failures.writer(context).write(cex, failing, notes));
            }
            String reason = "the base fails too (" + cex.divergence().brief()
                    + "), and an exhaustive search cannot go on past that; use pagetwin linux check";
            gaps.add(ModelVerdicts.judge(new Gaps("search", List.of(reason))));
            return gaps.get(0);
        });
        return gaps.isEmpty() ? result : new RunResult(gaps, List.of());
    }

    private Predicate<RandomSearch.Found> known(SourceDesign subject) {
        InheritedFailures base = subject.inheritedFailures();
        return found -> {
            if (base != null && base.setsAside(found.preset().bounds(), compare, found.ops(), found.divergence())) {
                return true;
            }
            String signature = sign(Failures.signature(found.divergence()));
            if (!context.baseline().accepts(signature)) {
                return false;
            }
            accepted.add(signature);
            return true;
        };
    }

    /**
     * A leak of the base ends each run that meets it. So if there is one, the command runs again without leak checks.
     */
    private RunResult judge(Function<SourceDesign, RunResult> command) {
        RunResult result = command.apply(design);
        if (prefix.isEmpty()) {
            return result;
        }
        List<String> ofBase = new ArrayList<>();
        List<TestResult> earlier = List.of();
        InheritedFailures base = design.inheritedFailures();
        if (base != null && !result.hasFailed()) {
            ofBase.addAll(base.names());
            if (base.hasLeak() && !context.stop().requested()) {
                earlier = base.undecided().isEmpty()
                        ? List.of()
                        : List.of(ModelVerdicts.judge(new Gaps("leaks", base.undecided())));
                SourceDesign pastLeaks = design.ignoringLeaks();
                result = command.apply(pastLeaks);
                InheritedFailures later = pastLeaks.inheritedFailures();
                if (later != null && !result.hasFailed()) {
                    ofBase.addAll(later.names());
                }
            }
        }
        return report(result, earlier, new TreeSet<>(ofBase));
    }

    private RunResult report(RunResult result, List<TestResult> earlier, Set<String> ofBase) {
        List<TestResult> tests = new ArrayList<>();
        for (TestResult test : result.tests()) {
            if (!test.known()) {
                tests.add(test.isNewFailure() ? signed(test) : test);
            } else if (result.hasFailed() && accepted.contains(sign(test.signature()))) {
                tests.add(acceptedFailure(sign(test.signature())));
            }
        }
        if (!result.hasFailed()) {
            // After a failure, this set also has what other threads have met in later runs.
            accepted.forEach(signature -> tests.add(acceptedFailure(signature)));
            tests.addAll(earlier);
        }
        List<String> summary = new ArrayList<>(result.summary());
        summary.addAll(setAside(ofBase));
        String conclusion = conclusion(result, tests, ofBase.size());
        if (tests.stream().anyMatch(test -> !test.isSkipped())) {
            ofBase.forEach(name -> tests.add(ModelVerdicts.judge(new KnownFailure("base", name))));
        }
        return new RunResult(tests, summary, conclusion, result.json(), result.html());
    }

    private static Set<String> namesOfBase(SourceDesign... designs) {
        Set<String> names = new TreeSet<>();
        for (SourceDesign patched : designs) {
            InheritedFailures base = patched.inheritedFailures();
            if (base != null) {
                names.addAll(base.names());
            }
        }
        return names;
    }

    private static List<String> setAside(Set<String> ofBase) {
        return ofBase.isEmpty()
                ? List.of()
                : Wrap.words("set aside   ", "without the patch too: " + String.join("; ", ofBase));
    }

    private static String conclusion(RunResult result, List<TestResult> tests, int ofBase) {
        Verdict verdict = RunResult.verdictOf(tests);
        if (verdict == Verdict.PASS && ofBase > 0) {
            return "no new failure; " + Phrases.count(ofBase, "failure") + " of the base set aside";
        }
        if (result.hasFailed() && result.conclusion().isEmpty()) {
            return "the patch has a failure that its base does not have";
        }
        return verdict == result.verdict() ? result.conclusion() : "";
    }

    /** The caller applies the baseline, and says what it has accepted. */
    private static TestResult acceptedFailure(String signature) {
        return ModelVerdicts.judge(new Diverged(RANDOM_TEST, signature)).withSignature(signature);
    }

    private TestResult signed(TestResult failure) {
        return failure.withSignature(sign(failure.signature()));
    }

    private String sign(String signature) {
        return prefix.isEmpty() ? signature : prefix + signature.strip();
    }
}
