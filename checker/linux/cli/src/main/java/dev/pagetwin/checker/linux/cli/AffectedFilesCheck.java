package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.csource.InheritedFailures;
import dev.pagetwin.checker.csource.KernelSource;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.linux.cli.source.AffectedFile;
import dev.pagetwin.checker.linux.cli.source.SignaturePrefix;
import dev.pagetwin.checker.linux.cli.source.SourceRunner;
import dev.pagetwin.checker.linux.run.tree.ModelCheck;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tests single C files of a patch series on pagetwin's model, as the first stage of {@code linux check --tree}. This
 * needs no kernel build, but works only for the few files in {@link KernelSource}. Each file is compiled with and
 * without the series, and a random search looks for a failure that only the patched version has.
 *
 * <p>Most kernel headers are replaced by pagetwin's own <em>stubs</em>. So the series is not blamed for a compiler
 * error, nor for a failure if it also changes a stubbed header that the file may use.
 *
 * @param patch the value of {@code --patch}, for the replay command
 */
record AffectedFilesCheck(@Nullable Path patch) implements ModelCheck {
    /** A message names this many headers, and only counts the rest. */
    private static final int MAX_HEADERS_IN_MESSAGE = 2;

    @Override
    public List<String> affectedFiles(Path tree, Series series) {
        List<String> changed =
                series.changes().stream().map(Series.FileChange::path).toList();
        List<String> affected = new ArrayList<>();
        for (KernelSource source : KernelSource.values()) {
            boolean changesHeader = source.headers().stream().anyMatch(changed::contains);
            // A file is affected if the series changes it, or changes one of its headers and the tree has the file.
            if (changed.contains(source.path()) || (changesHeader && Files.exists(tree.resolve(source.path())))) {
                affected.add(source.path());
            }
        }
        return affected;
    }

    /** @throws Unsupported without clang, or if either version of the file needs more than our stub headers have */
    @Override
    public RunResult check(String file, Path tree, Series series, RunContext context) {
        KernelSource source = Stream.of(KernelSource.values())
                .filter(candidate -> candidate.path().equals(file))
                .findFirst()
                .orElseThrow();
        try {
            Path baseDirectory = Files.createTempDirectory("pagetwin-base");
            try {
                return compileAndSearch(new AffectedFile(source, tree, series, baseDirectory), context);
            } finally {
                Directories.delete(baseDirectory);
            }
        } catch (IOException e) {
            throw new Unsupported("cannot copy its sources, " + Output.reason(e));
        } catch (BadInput e) {
            // The user has asked to test the tree, and not this file. So a file that is refused must not end the run.
            throw new Unsupported(e.lines());
        } catch (SourceException e) {
            throw blameStubHeaders(e);
        }
    }

    private RunResult compileAndSearch(AffectedFile file, RunContext context) throws IOException, SourceException {
        // The design holds both versions. The search uses the unpatched one to recognise failures that are not new.
        SourceDesign design = file.compile();
        String replayOptions = replayOptions(file.source(), file.tree(), file.series());
        RunResult result = search(file.source(), design, replayOptions, context.withBudget(Budget.DEFAULT));
        if (result.tests().stream().anyMatch(context::failsRun)) {
            List<String> stubbedHeaders = file.changedHeadersWithStubs();
            return stubbedHeaders.isEmpty() ? result : asInconclusive(result, stubbedHeaders);
        }
        InheritedFailures inherited = design.inheritedFailures();
        List<String> undecided = inherited == null ? List.of() : inherited.describeUndecidedFailures();
        if (undecided.isEmpty()) {
            return result;
        }
        List<TestResult> tests = new ArrayList<>(result.tests());
        tests.add(ModelVerdicts.judge(new Gaps(UNCONFIRMED, undecided)));
        return new RunResult(tests, result.summary());
    }

    /** Runs the random search, and names its results after the file. */
    private static RunResult search(
            KernelSource source, SourceDesign design, String replayOptions, RunContext context) {
        String file = Directories.name(Path.of(source.path()));
        String name = file + " in the model";
        SourceRunner runner = new SourceRunner(design, Compare.REFINEMENT, context, new SignaturePrefix(name + ": "));
        RunResult result = runner.check(RandomCheck.Settings.DEFAULT);
        List<TestResult> tests =
                result.tests().stream().map(test -> labelled(test, name)).toList();
        if (tests.stream().anyMatch(context::failsRun)) {
            return new RunResult(
                    tests, List.of(file + " fails; replay that with pagetwin linux replay FILE.cex" + replayOptions));
        }
        List<String> lines = new ArrayList<>(List.of(file + " has no new failure"));
        lines.addAll(design.scope().notes());
        lines.addAll(runner.reviewNotes());
        return new RunResult(tests, lines);
    }

    /** Sets a result's name to the label, such as "mteswap.c in the model", and begins its title with the label. */
    private static TestResult labelled(TestResult test, String label) {
        String title = label + ": " + test.message();
        // The signature identifies a failure in the user's --baseline file. SignaturePrefix has labelled it already.
        return test.withName(label).withSignature(test.signature(), title);
    }

    /** A compiler error may be the fault of our stub headers, so it is not reported as a bug of the series. */
    private static Unsupported blameStubHeaders(SourceException compileError) {
        String firstError = compileError.lines().stream()
                .filter(line -> line.contains("error: "))
                .findFirst()
                .orElse(compileError.lines().get(0));
        // "/tmp/base/mm/mteswap.c:57:1: error: ..." becomes "mteswap.c:57:1: error: ...".
        String withoutDirectory = firstError.replaceFirst("^/[^:]*/", "");
        return new Unsupported(withoutDirectory.replace("error: ", "pagetwin's stub headers give the error: "));
    }

    /**
     * Turns a failure into an INCONCLUSIVE result. The model has not seen the series' changes to stubbed headers, and
     * these changes may be what makes the rest of the series correct.
     */
    private static RunResult asInconclusive(RunResult failed, List<String> stubbedHeaders) {
        String headerNames = Phrases.first(MAX_HEADERS_IN_MESSAGE, stubbedHeaders);
        List<String> reasons = failed.tests().stream()
                .filter(TestResult::isNewFailure)
                .map(test -> test.message() + ", but the model lacks the series' change to " + headerNames)
                .toList();
        // Gaps are what a check has left untested.
        TestResult inconclusive = ModelVerdicts.judge(new Gaps(UNCONFIRMED, reasons));
        return new RunResult(List.of(inconclusive), failed.summary());
    }

    /** The options for the {@code linux replay} command that a failure's report prints. */
    private String replayOptions(KernelSource source, Path tree, Series series) {
        String options = " --source " + String.join(",", source.files()) + KernelOptions.shellOption("--tree", tree);
        if (equalsUsersTree(series.base())) {
            return options + KernelOptions.shellOption("--patch", patch);
        }
        if (equalsUsersTree(series.patched())) {
            return options;
        }
        return options + ", once the tree has the whole series";
    }

    /** An overlay describes a version of the kernel by the files in which it differs from the user's tree. */
    private static boolean equalsUsersTree(Overlay version) {
        return version.files().isEmpty();
    }
}
