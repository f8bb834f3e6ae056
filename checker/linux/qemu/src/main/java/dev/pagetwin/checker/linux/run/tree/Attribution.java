package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.report.KernelReport;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.Guests;
import dev.pagetwin.checker.linux.run.OverallProgress;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.series.patch.Bisection;
import dev.pagetwin.checker.linux.series.patch.Bisection.Mark;
import dev.pagetwin.checker.linux.series.patch.Culprit;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;

/**
 * Bisects a series for the patch that causes each failure and behaviour change. That needs further builds, so queries
 * are only registered until the verdict is known. Version N has the first N patches, and one build serves all queries
 * with its config.
 */
final class Attribution {
    /** Builds are slow, so after this many, those for failures included, a behaviour change gets none of its own. */
    private static final int MAX_BUILDS_FOR_CHANGES = 1;

    private final RunContext context;
    private final Map<TestKey, CulpritQuery> queriesByTest = new HashMap<>();

    private final List<KernelReport.Note> notes = new ArrayList<>();

    private int kernelsBuilt;

    /** The name alone would be ambiguous: all failures of a replayed counterexample get the name of its file. */
    private record TestKey(String test, String message) {
        static TestKey of(TestResult result) {
            return new TestKey(result.name(), result.message());
        }
    }

    /** A result whose culprit is sought. Bisection builds with the kernel config of {@code session}. */
    record CulpritQuery(
            Session session,
            Symptom symptom,
            Bisection bisection,
            BiFunction<TestResult, Culprit, TestResult> addCulprit) {
        LinuxTarget target() {
            return session.kernels().target();
        }
    }

    Attribution(RunContext context) {
        this.context = context;
    }

    void register(String test, String message, CulpritQuery query) {
        queriesByTest.putIfAbsent(new TestKey(test, message), query);
    }

    /** An interrupt or a failed build makes the answers less precise, but never changes the verdict. */
    KernelReport bisectAndExplain(KernelReport report) {
        List<CulpritQuery> failures = new ArrayList<>();
        List<CulpritQuery> changes = new ArrayList<>();
        for (TestResult test : report.tests()) {
            CulpritQuery query = queriesByTest.get(TestKey.of(test));
            if (query != null) {
                List<CulpritQuery> group = test.isNewFailure() || test.isInconclusive() ? failures : changes;
                group.add(query);
            }
        }
        List<CulpritQuery> queries = new ArrayList<>(failures);
        queries.addAll(changes);
        for (CulpritQuery query : queries) {
            while (deservesBuild(query, failures.contains(query))) {
                if (kernelsBuilt == 0) {
                    // Show the verdict before the first build, which keeps the user waiting.
                    context.progress().decided(report.resultWithCompleteNotes().lastLine());
                }
                testNextVersion(query, queries);
            }
        }
        return report.withExplanations(this::withCulprit, notes);
    }

    /** A failure is always bisected to the end. A change gets no build if coverage already points to one patch. */
    private boolean deservesBuild(CulpritQuery query, boolean isFailure) {
        Bisection bisection = query.bisection();
        if (context.stop().shouldStop() || bisection.nextVersionToTest().isEmpty()) {
            return false;
        }
        boolean hasSingleSuspect = bisection.suspects().size() == 1;
        return isFailure || (kernelsBuilt < MAX_BUILDS_FOR_CHANGES && !hasSingleSuspect);
    }

    private void testNextVersion(CulpritQuery leading, List<CulpritQuery> queries) {
        int version = leading.bisection().nextVersionToTest().orElseThrow();
        List<CulpritQuery> servedQueries = queries.stream()
                .filter(query -> query.target().equals(leading.target())
                        && query.bisection().isWorthTesting(version))
                .toList();
        Series series = leading.session().series();
        String name = "patch " + version + "/" + series.patches().size();
        kernelsBuilt++;
        notes.add(new KernelReport.Note(Topic.BUILD, "bisected at " + name, KernelReport.Relevance.DETAIL));
        Progress progress = OverallProgress.unmeasured(context, "bisecting at " + name);
        try (KernelBuilder builder = leading.target().builder(context.withProgress(progress));
                Guests guests = new Guests()) {
            Series.Patch lastApplied = series.patches().get(version - 1);
            Build build = builder.build(series, lastApplied.after());
            progress.at("testing", /* steps= */ 0, /* max= */ 0);
            for (CulpritQuery query : servedQueries) {
                testVersion(query, version, guests.runner(query.session().vm(build)));
            }
        } catch (BadInput | Unsupported e) {
            servedQueries.forEach(query -> skipVersion(query, version, e));
        }
    }

    private void testVersion(CulpritQuery query, int version, Runner kernel) {
        try (kernel) {
            if (!context.stop().shouldStop()) {
                Mark mark = query.symptom().testKernel(kernel);
                query.bisection().mark(version, mark);
            }
        } catch (Runner.Crash | GuestException | BadInput e) {
            skipVersion(query, version, e);
        }
    }

    /** Like {@code git bisect skip}. */
    private void skipVersion(CulpritQuery query, int version, RuntimeException cause) {
        // Ctrl-C makes any build fail, which says nothing about the patch.
        if (!context.stop().shouldStop()) {
            query.bisection().mark(version, Mark.UNTESTABLE);
            String reason =
                    String.valueOf(cause.getMessage()).lines().findFirst().orElse("");
            notes.add(new KernelReport.Note(
                    Topic.BUILD, "cannot test patch " + version + ": " + reason, KernelReport.Relevance.DETAIL));
        }
    }

    private TestResult withCulprit(TestResult test) {
        CulpritQuery query = queriesByTest.get(TestKey.of(test));
        return query == null
                ? test
                : query.addCulprit().apply(test, query.bisection().culprit());
    }
}
