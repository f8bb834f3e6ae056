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
 * The first stage of {@code linux check --tree}: tests the files of {@link KernelSource} on the model, with and without
 * the series. Most kernel headers are stubs there, so the series is not blamed for a compiler error, nor for a failure
 * if it changes a stubbed header that the file may use.
 */
record AffectedFilesCheck(@Nullable Path patch) implements ModelCheck {
    private static final int MAX_HEADERS_IN_MESSAGE = 2;

    @Override
    public List<String> affectedFiles(Path tree, Series series) {
        List<String> changed =
                series.changes().stream().map(Series.FileChange::path).toList();
        List<String> affected = new ArrayList<>();
        for (KernelSource source : KernelSource.values()) {
            boolean changesHeader = source.headers().stream().anyMatch(changed::contains);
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
            // The user has asked to test the tree, so a refused file must not end the run.
            throw new Unsupported(e.lines());
        } catch (SourceException e) {
            throw blameStubHeaders(e);
        }
    }

    private RunResult compileAndSearch(AffectedFile file, RunContext context) throws IOException, SourceException {
        // The design holds both versions, so that the search can recognise failures that are not new.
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

    private static TestResult labelled(TestResult test, String label) {
        String title = label + ": " + test.message();
        // SignaturePrefix has labelled the signature already.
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

    /** The model has not seen the series' changes to stubbed headers, which may be what makes it correct. */
    private static RunResult asInconclusive(RunResult failed, List<String> stubbedHeaders) {
        String headerNames = Phrases.first(MAX_HEADERS_IN_MESSAGE, stubbedHeaders);
        List<String> reasons = failed.tests().stream()
                .filter(TestResult::isNewFailure)
                .map(test -> test.message() + ", but the model lacks the series' change to " + headerNames)
                .toList();
        TestResult inconclusive = ModelVerdicts.judge(new Gaps(UNCONFIRMED, reasons));
        return new RunResult(List.of(inconclusive), failed.summary());
    }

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

    private static boolean equalsUsersTree(Overlay version) {
        return version.files().isEmpty();
    }
}
