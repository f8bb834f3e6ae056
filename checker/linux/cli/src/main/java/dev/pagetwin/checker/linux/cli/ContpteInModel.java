package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.linux.run.ModelCheck;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.model.check.Failures;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.RaceSweep;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/** The part of {@code linux check --tree} that does what {@code linux check --source contpte.c} does, and excuses the failures of the base. */
final class ContpteInModel implements ModelCheck {
    private static final String NAME = "contpte.c in the model";

    /** @throws Unsupported without clang, or if either version of the file needs more than our stub headers have */
    @Override
    public RunResult check(Path tree, Series series, RunContext context) {
        try {
            Path base = Files.createTempDirectory("pagetwin-base");
            try {
                return search(compile(tree, series, base), context.withBudget(Budget.DEFAULT));
            } finally {
                Directories.delete(base);
            }
        } catch (IOException e) {
            throw new Unsupported("cannot copy its sources, " + Output.reason(e));
        } catch (SourceException e) {
            // The kernel has been built, so no compiler error is the series' fault.
            String error = e.lines().stream()
                    .filter(line -> line.contains("error: "))
                    .findFirst()
                    .orElse(e.lines().get(0));
            String withoutDirectory = error.replaceFirst("^/[^:]*/", "");
            throw new Unsupported(withoutDirectory.replace("error: ", "pagetwin's stub headers give the error: "));
        }
    }

    /** The user's tree may be at either end of the series, so the files of the base are first copied to a directory. */
    private static SourceDesign compile(Path tree, Series series, Path base) throws IOException, SourceException {
        List<String> names = new ArrayList<>(SourceDesign.contpteHeaders());
        names.add(FILE);
        for (String name : names) {
            Path copy = base.resolve(name);
            Files.createDirectories(copy.resolveSibling("."));
            Overlay.Entry entry = series.base().files().get(name);
            if (entry == null && Files.exists(tree.resolve(name))) {
                Files.copy(tree.resolve(name), copy);
            } else if (entry != null && entry.kind() != Overlay.Kind.DELETED) {
                Files.writeString(copy, entry.text(), StandardCharsets.ISO_8859_1);
            }
        }
        Map<String, String> patched = new TreeMap<>();
        for (Series.FileChange change : series.changes()) {
            if (names.contains(change.path())) {
                patched.put(change.path(), change.after());
            }
        }
        return SourceDesign.of(new SourceDesign.Request(List.of(base.resolve(FILE)), base, unused -> patched));
    }

    private static RunResult search(SourceDesign design, RunContext context) {
        Design base = design.unpatched();
        Set<String> ofBase = ConcurrentHashMap.newKeySet();
        Predicate<RandomSearch.Found> isKnown = found -> {
            String signature = signature(Failures.signature(found.divergence()));
            if (base != null && failsToo(base, found)) {
                ofBase.add(signature);
                return true;
            }
            return context.baseline().accepts(signature);
        };
        RandomCheck check = new RandomCheck(design, Compare.REFINEMENT, RandomCheck.Settings.DEFAULT, context, isKnown);
        RunResult result = check.run();
        List<TestResult> tests = new ArrayList<>();
        for (TestResult test : result.tests()) {
            String signature = signature(test.signature());
            // The caller applies the baseline, and says what it has accepted.
            boolean inBaseline = test.known() && !ofBase.contains(signature);
            TestResult named =
                    inBaseline ? ModelVerdicts.judge(new Diverged(NAME, test.message())) : test.withName(NAME);
            tests.add(named.withSignature(signature));
        }
        return new RunResult(tests, summary(design, result, check.reviewNotes()));
    }

    private static List<String> summary(SourceDesign design, RunResult result, List<String> reviewNotes) {
        if (result.hasFailed()) {
            return List.of(
                    "contpte.c fails on the model's hardware; replay that with pagetwin linux replay --source " + FILE);
        }
        List<String> lines = new ArrayList<>(List.of("contpte.c has no new failure on the model's hardware"));
        lines.addAll(design.notes());
        lines.addAll(reviewNotes);
        return lines;
    }

    private static String signature(String inModel) {
        return NAME + ": " + inModel.strip();
    }

    /** A patch that adds or removes accesses renumbers the moments of a race, so the base gets a sweep of the last step too. */
    private static boolean failsToo(Design base, RandomSearch.Found found) {
        Bounds bounds = found.preset().bounds();
        List<Op> ops = new ArrayList<>(found.ops());
        if (Run.of(bounds, base, Compare.REFINEMENT, ops).divergence() != null) {
            return true;
        }
        Op last = ops.remove(ops.size() - 1);
        PteRace race = Raced.accessDuring(last);
        if (race == null) {
            return false;
        }
        ops.replaceAll(Raced::without);
        LiveRun run = new LiveRun(new Twin(bounds, base, Compare.REFINEMENT, Observer.NONE));
        ops.forEach(run::take);
        if (run.hasFailed()) {
            return true;
        }
        PteRace failing = Raced.accessDuring(
                new RaceSweep(bounds, base, Compare.REFINEMENT).worst(ops, run.machine(), Raced.without(last)));
        return failing != null && failing.access() == race.access();
    }
}
