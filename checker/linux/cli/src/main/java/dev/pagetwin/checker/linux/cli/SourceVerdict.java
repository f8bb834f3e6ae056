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
 * Runs {@code check}, {@code replay} or {@code explore} on kernel C files that were compiled to run on the model, and
 * gives the verdict.
 *
 * <p>If the files are patched, the verdict is about the patch alone. A failure that the <em>base</em> (the same files
 * without the patch) has too is <em>set aside</em>: the report names it, but it does not fail the run.
 * {@link InheritedFailures} decides which failures are set aside.
 *
 * <p>A failure's <em>signature</em> is the line by which a {@code --baseline} file can accept it. The signatures of a
 * patch's failures get a prefix, so that a line which was written for the base does not accept them.
 *
 * <p>A <em>design</em> ({@link SourceDesign}) is the compiled files. {@code ModelVerdicts.judge} turns a finding into a
 * test result: {@code Diverged} into a failure, and {@code Gaps} into INCONCLUSIVE.
 */
final class SourceVerdict {
    private static final String RANDOM_TEST = "random test";

    private final SourceDesign design;
    private final Compare compare;
    private final RunContext context;

    /** The prefix of the signatures; empty if the files are not patched. */
    private final String signaturePrefix;

    /**
     * The signatures of the failures that the base does not have, and that the baseline accepts. The search threads add
     * to it.
     */
    private final Set<String> acceptedSignatures = new ConcurrentSkipListSet<>();

    private List<String> reviewNotes = List.of();

    SourceVerdict(SourceDesign design, Compare compare, RunContext context) {
        this(design, compare, context, design.inheritedFailures() == null ? "" : "only with the patch: ");
    }

    SourceVerdict(SourceDesign design, Compare compare, RunContext context, String signaturePrefix) {
        this.design = design;
        this.compare = compare;
        this.context = context;
        this.signaturePrefix = signaturePrefix;
    }

    /** A random search, which goes on past the failures of the base. */
    RunResult check(RandomCheck.Settings settings) {
        return runAgainstBase(subject -> {
            RandomCheck check = new RandomCheck(subject, compare, settings, context, excusedFailures(subject));
            // The search limits the length of its summary, so tell it how many lines this class will add.
            check.leaveRoomFor(
                    () -> setAsideLines(baseFailureNames(design, subject)).size());
            RunResult result = check.run();
            reviewNotes = check.reviewNotes();
            return result;
        });
    }

    /**
     * The hardware rules that the last {@link #check} found broken, but that do not fail it. Each note asks a person to
     * review the code.
     */
    List<String> reviewNotes() {
        return reviewNotes;
    }

    /** Replays counterexamples. A counterexample that fails on the base too is skipped. */
    RunResult replay(List<Path> files) {
        return runAgainstBase(subject -> new FileCheck(subject, compare, context).run(files));
    }

    /**
     * Runs an exhaustive search. This kind of search stops at its first failure, so a failure of the base makes it
     * INCONCLUSIVE.
     *
     * @param search runs the search, and passes its failure to the given writer
     */
    RunResult explore(Function<FailureWriter, RunResult> search) {
        List<TestResult> inconclusive = new ArrayList<>();
        // The search calls this writer with its counterexample (cex), the design that has failed, and notes to print.
        RunResult result = search.apply((cex, failing, notes) -> {
            Run replay = Run.of(cex.bounds(), failing, cex.compare(), cex.ops());
            boolean baseFailsToo = failing.failsWithoutPatch(cex.bounds(), cex.compare(), replay);
            if (!baseFailsToo) {
                return withPrefixedSignature(Failures.writer(context).write(cex, failing, notes));
            }
            String reason = "the base fails too (" + cex.divergence().brief()
                    + "), and an exhaustive search cannot go on past that; use pagetwin linux check";
            inconclusive.add(ModelVerdicts.judge(new Gaps("search", List.of(reason))));
            return inconclusive.get(0);
        });
        return inconclusive.isEmpty() ? result : new RunResult(inconclusive, List.of());
    }

    /**
     * Returns a predicate for the failures that the random search ignores. A failure is ignored if the base has it too,
     * or if the baseline accepts it.
     */
    private Predicate<RandomSearch.Found> excusedFailures(SourceDesign subject) {
        InheritedFailures base = subject.inheritedFailures();
        return found -> {
            if (base != null && base.setsAside(found.preset().bounds(), compare, found.ops(), found.divergence())) {
                return true;
            }
            String signature = prefixed(Failures.signature(found.divergence()));
            if (!context.baseline().accepts(signature)) {
                return false;
            }
            acceptedSignatures.add(signature);
            return true;
        };
    }

    /**
     * Runs a command, and sets the base's failures aside. A leak in the base ends each test that meets it, which could
     * hide bugs of the patch. So if the base leaks, the command runs a second time without leak checks.
     */
    private RunResult runAgainstBase(Function<SourceDesign, RunResult> command) {
        RunResult result = command.apply(design);
        // The files are not patched, so there is nothing to set aside.
        if (signaturePrefix.isEmpty()) {
            return result;
        }
        InheritedFailures base = design.inheritedFailures();
        // The base is null if the patch adds all the files. After a new failure, the base's failures are not listed.
        if (base == null || result.hasFailed()) {
            return report(result, /* undecidedLeaks= */ List.of(), /* baseFailures= */ Set.of());
        }
        Set<String> baseFailures = new TreeSet<>(base.names());
        if (!base.hasLeak() || context.stop().shouldStop()) {
            return report(result, /* undecidedLeaks= */ List.of(), baseFailures);
        }

        // The patched code may have failed in a test in which the base fails at an earlier step. We cannot tell then
        // whether the patch is to blame, so these failures are reported as INCONCLUSIVE.
        List<TestResult> undecidedLeaks = base.undecided().isEmpty()
                ? List.of()
                : List.of(ModelVerdicts.judge(new Gaps("leaks", base.undecided())));
        SourceDesign withoutLeakChecks = design.ignoringLeaks();
        RunResult secondResult = command.apply(withoutLeakChecks);
        InheritedFailures secondBase = withoutLeakChecks.inheritedFailures();
        if (secondBase != null && !secondResult.hasFailed()) {
            baseFailures.addAll(secondBase.names());
        }
        return report(secondResult, undecidedLeaks, baseFailures);
    }

    /**
     * Makes the final result of a command: it prefixes the signatures, and adds the accepted failures and the base's
     * failures.
     *
     * @param undecidedLeaks an INCONCLUSIVE result if the first run had failures that may or may not be the patch's
     *     fault; otherwise empty
     * @param baseFailures the names of the failures that were set aside
     */
    private RunResult report(RunResult result, List<TestResult> undecidedLeaks, Set<String> baseFailures) {
        List<TestResult> tests = new ArrayList<>();
        for (TestResult test : result.tests()) {
            // A "known" result is a failure that the search ignored. It is kept only if the baseline accepted it.
            if (!test.known()) {
                tests.add(test.isNewFailure() ? withPrefixedSignature(test) : test);
            } else if (result.hasFailed() && acceptedSignatures.contains(prefixed(test.signature()))) {
                tests.add(acceptedFailure(prefixed(test.signature())));
            }
        }
        if (!result.hasFailed()) {
            // List all accepted signatures only if the search ran to its end. If a failure stopped it, the set depends
            // on the timing of the threads, and the report would differ from run to run.
            acceptedSignatures.forEach(signature -> tests.add(acceptedFailure(signature)));
            tests.addAll(undecidedLeaks);
        }
        List<String> summary = new ArrayList<>(result.summary());
        summary.addAll(setAsideLines(baseFailures));
        String conclusion = conclusion(result, tests, baseFailures.size());
        // Add a result for each failure of the base, unless every test was skipped.
        if (tests.stream().anyMatch(test -> !test.isSkipped())) {
            baseFailures.forEach(name -> tests.add(ModelVerdicts.judge(new KnownFailure("base", name))));
        }
        return new RunResult(tests, summary, conclusion, result.json(), result.html());
    }

    /** The names of the failures that have been set aside so far, in any of these designs. */
    private static Set<String> baseFailureNames(SourceDesign... designs) {
        Set<String> names = new TreeSet<>();
        for (SourceDesign patched : designs) {
            InheritedFailures base = patched.inheritedFailures();
            if (base != null) {
                names.addAll(base.names());
            }
        }
        return names;
    }

    /** The summary's lines on the failures that were set aside. */
    private static List<String> setAsideLines(Set<String> baseFailures) {
        return baseFailures.isEmpty()
                ? List.of()
                : Wrap.words("set aside   ", "without the patch too: " + String.join("; ", baseFailures));
    }

    /** The text of the last line, or empty for the default text. */
    private static String conclusion(RunResult result, List<TestResult> tests, int baseFailureCount) {
        Verdict verdict = RunResult.verdictOf(tests);
        if (verdict == Verdict.PASS && baseFailureCount > 0) {
            return "no new failure; " + Phrases.count(baseFailureCount, "failure") + " of the base set aside";
        }
        if (result.hasFailed() && result.conclusion().isEmpty()) {
            return "the patch has a failure that its base does not have";
        }
        // Keep the command's own conclusion only if this class has not changed the verdict.
        return verdict == result.verdict() ? result.conclusion() : "";
    }

    /**
     * The result for a failure that the baseline accepts. It is built as an ordinary failure with that signature. The
     * caller applies the baseline later, and then reports the failure as accepted.
     */
    private static TestResult acceptedFailure(String signature) {
        return ModelVerdicts.judge(new Diverged(RANDOM_TEST, signature)).withSignature(signature);
    }

    private TestResult withPrefixedSignature(TestResult failure) {
        return failure.withSignature(prefixed(failure.signature()));
    }

    private String prefixed(String signature) {
        return signaturePrefix.isEmpty() ? signature : signaturePrefix + signature.strip();
    }
}
