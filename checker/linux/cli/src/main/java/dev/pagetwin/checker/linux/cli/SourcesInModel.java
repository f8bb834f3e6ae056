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
import dev.pagetwin.checker.csource.KernelSource;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.linux.run.tree.ModelCheck;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tests single C files of a patch series on pagetwin's model, as the first stage of {@code linux check --tree}. This
 * needs no kernel build, but works only for the few files in {@link KernelSource}. They are compiled against
 * <em>stubs</em>, pagetwin's replacements for most kernel headers. For each such file that the series affects,
 * {@link #check} does this:
 *
 * <ol>
 *   <li>Copy the unpatched file and its own headers to a temporary directory.
 *   <li>Compile them twice, with and without the series. The result is a {@link SourceDesign}.
 *   <li>Run a random search, in which {@link SourceVerdict} ignores the failures that both versions have.
 *   <li>If the search fails, check whether the series also changes a header that a stub replaces. If so, report
 *       INCONCLUSIVE instead of FAIL.
 * </ol>
 *
 * @param patch the value of {@code --patch}, for the replay command
 */
record SourcesInModel(@Nullable Path patch) implements ModelCheck {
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
                SourceDesign design = compile(source, tree, series, baseDirectory);
                RunResult result =
                        search(source, design, replayOptions(source, tree, series), context.withBudget(Budget.DEFAULT));
                List<String> stubbedHeaders = changedHeadersWithStubs(source, series, baseDirectory);
                return result.hasFailed() && !stubbedHeaders.isEmpty()
                        ? asInconclusive(result, stubbedHeaders)
                        : result;
            } finally {
                Directories.delete(baseDirectory);
            }
        } catch (IOException e) {
            throw new Unsupported("cannot copy its sources, " + Output.reason(e));
        } catch (BadInput e) {
            throw new Unsupported(e.lines());
        } catch (SourceException e) {
            throw asLimitOfStubs(e);
        }
    }

    /** A compiler error may be the fault of our stub headers, so it is not reported as a bug of the series. */
    private static Unsupported asLimitOfStubs(SourceException compileError) {
        String firstError = compileError.lines().stream()
                .filter(line -> line.contains("error: "))
                .findFirst()
                .orElse(compileError.lines().get(0));
        // "/tmp/base/mm/mteswap.c:57:1: error: ..." becomes "mteswap.c:57:1: error: ...".
        String withoutDirectory = firstError.replaceFirst("^/[^:]*/", "");
        return new Unsupported(withoutDirectory.replace("error: ", "pagetwin's stub headers give the error: "));
    }

    /**
     * Compiles both versions of a file. The user's tree may or may not have the series applied, so the unpatched files
     * are first put together in the directory {@code baseDirectory}.
     */
    private static SourceDesign compile(KernelSource source, Path tree, Series series, Path baseDirectory)
            throws IOException, SourceException {
        List<String> names = new ArrayList<>(source.headers());
        names.addAll(source.files());
        for (String name : names) {
            writeUnpatchedFile(name, tree, series, baseDirectory.resolve(name));
        }
        Map<String, String> patched = new TreeMap<>();
        for (Series.FileChange change : series.changes()) {
            if (names.contains(change.path())) {
                patched.put(change.path(), change.after());
            }
        }
        List<Path> files = source.files().stream().map(baseDirectory::resolve).toList();
        // The lambda stands for applying the patch. The patched texts are known already, so it just returns them.
        return SourceDesign.of(new SourceDesign.Request(files, baseDirectory, unused -> patched));
    }

    /** Writes a file of the tree to {@code copy}, as it is before the series. Writes nothing if it did not exist. */
    private static void writeUnpatchedFile(String name, Path tree, Series series, Path copy) throws IOException {
        // resolveSibling(".") is the directory that will hold the copy.
        Files.createDirectories(copy.resolveSibling("."));
        // series.base() holds only the files whose unpatched text differs from the user's tree. For any other file,
        // the entry is null, and the file in the tree is the unpatched version.
        Overlay.Entry unpatched = series.base().files().get(name);
        if (unpatched == null && Files.exists(tree.resolve(name))) {
            Files.copy(tree.resolve(name), copy);
        } else if (unpatched != null && unpatched.kind() != Overlay.Kind.DELETED) {
            Files.writeString(copy, unpatched.text(), StandardCharsets.ISO_8859_1);
        }
    }

    /**
     * Returns the changed headers that the file may use, but that were replaced by stubs when it was compiled. The file
     * may use any header of its architecture, and any header that it names in an {@code #include}.
     */
    private static List<String> changedHeadersWithStubs(KernelSource source, Series series, Path baseDirectory) {
        Path file = baseDirectory.resolve(source.path());
        // The text of the file before and after the series, to search for #include lines.
        String code = (Files.exists(file) ? Directories.readLatin1(file) : "")
                + series.changes().stream()
                        .filter(change -> change.path().equals(source.path()))
                        .map(Series.FileChange::after)
                        .collect(Collectors.joining());
        // For arch/arm64/mm/contpte.c, this is arch/arm64/include/.
        String archHeaders = source.path().replaceFirst("^(arch/\\w+/).*", "$1include/");
        // source.headers() are compiled as they are. Every other header is replaced by a stub.
        return series.changes().stream()
                .map(Series.FileChange::path)
                .filter(path -> !source.headers().contains(path))
                .filter(path -> path.startsWith(archHeaders) || hasIncludeOf(code, path))
                .toList();
    }

    /** Whether the code names a header, as {@code <linux/swap.h>} names {@code include/linux/swap.h}. */
    private static boolean hasIncludeOf(String code, String headerPath) {
        return code.contains("<" + headerPath.replaceFirst("^include/", "") + ">");
    }

    /**
     * Turns a failure into an INCONCLUSIVE result. The model has not seen the series' changes to stubbed headers, and
     * these changes may be what makes the rest of the series correct.
     */
    private static RunResult asInconclusive(RunResult failed, List<String> stubbedHeaders) {
        List<String> reasons = failed.tests().stream()
                .filter(TestResult::isNewFailure)
                .map(test -> test.message() + ", but the model lacks the series' change to "
                        + Phrases.first(2, stubbedHeaders))
                .toList();
        return new RunResult(List.of(ModelVerdicts.judge(new Gaps("stubs", reasons))), failed.summary());
    }

    /**
     * The options for the {@code linux replay} command that a failure's report prints. They compile the patched file
     * from the user's tree. If that tree is the unpatched kernel, they include {@code --patch}. If it is neither the
     * unpatched nor the patched kernel, the text ends by asking the user to apply the series.
     */
    private String replayOptions(KernelSource source, Path tree, Series series) {
        String options = " --source " + String.join(",", source.files()) + KernelOptions.shellOption("--tree", tree);
        // base() and patched() list the files in which the tree differs from the unpatched and the patched kernel.
        boolean treeIsBeforeSeries = series.base().files().isEmpty();
        if (treeIsBeforeSeries) {
            return options + KernelOptions.shellOption("--patch", patch);
        }
        boolean treeHasSeries = series.patched().files().isEmpty();
        return treeHasSeries ? options : options + ", once the tree has the whole series";
    }

    /** Runs the random search, and names its results after the file. */
    private static RunResult search(
            KernelSource source, SourceDesign design, String replayOptions, RunContext context) {
        String file = Directories.name(Path.of(source.path()));
        String name = file + " in the model";
        SourceVerdict verdict =
                new SourceVerdict(design, Compare.REFINEMENT, context, /* signaturePrefix= */ name + ": ");
        RunResult result = verdict.check(RandomCheck.Settings.DEFAULT);
        // Put the file's name into the name and title of each result. The signature, which identifies a failure in the
        // user's --baseline file, has the prefix already and stays as it is.
        List<TestResult> tests = result.tests().stream()
                .map(test ->
                        test.withName(name).withSignature(test.signature(), /* title= */ name + ": " + test.message()))
                .toList();
        if (tests.stream().anyMatch(context::failsRun)) {
            return new RunResult(
                    tests, List.of(file + " fails; replay that with pagetwin linux replay FILE.cex" + replayOptions));
        }
        List<String> lines = new ArrayList<>(List.of(file + " has no new failure"));
        lines.addAll(design.notes());
        lines.addAll(verdict.reviewNotes());
        return new RunResult(tests, lines);
    }
}
