package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.linux.run.Guests;
import dev.pagetwin.checker.linux.run.OverallProgress;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.report.KernelReport;
import dev.pagetwin.checker.linux.report.Topic;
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
 * Traces failures and behaviour changes to their patches. The searches only add questions. The answers take kernel
 * builds, so they wait until the verdict is printed, and each build and boot serves all questions.
 */
final class Attribution {
    /** The builds for results that pass. A few more would cost as much as the whole search. */
    private static final int BUILDS_FOR_CHANGES = 1;

    private final RunContext context;
    private final Map<Key, Question> questionsByTest = new HashMap<>();
    private final List<KernelReport.Note> notes = new ArrayList<>();
    private int builds;

    /** A name alone is ambiguous: all failures of a replayed file have it, also the known and the private ones. */
    private record Key(String test, String message) {
        static Key of(TestResult result) {
            return new Key(result.name(), result.message());
        }
    }

    /**
     * Asks which patch causes a result.
     *
     * @param session has the config with which the symptom shows
     * @param explain adds the answer to the result
     */
    record Question(
            Session session,
            Symptom symptom,
            Bisection bisection,
            BiFunction<TestResult, Culprit, TestResult> explain) {
        LinuxTarget target() {
            return session.kernels().target();
        }
    }

    Attribution(RunContext context) {
        this.context = context;
    }

    void ask(String test, String message, Question question) {
        questionsByTest.putIfAbsent(new Key(test, message), question);
    }

    /**
     * Returns the report with the answers. An interrupt or a failed build makes those less precise, and leaves the
     * verdict.
     */
    KernelReport answer(KernelReport report) {
        List<Question> failures = new ArrayList<>();
        List<Question> changes = new ArrayList<>();
        for (TestResult test : report.tests()) {
            Question question = questionsByTest.get(Key.of(test));
            if (question != null) {
                List<Question> group = test.isNewFailure() || test.isInconclusive() ? failures : changes;
                group.add(question);
            }
        }
        List<Question> asked = new ArrayList<>(failures);
        asked.addAll(changes);
        for (Question question : asked) {
            while (deservesBuild(question, failures.contains(question))) {
                if (builds == 0) {
                    context.progress().decided(report.listed().lastLine());
                }
                testNextVersion(question, asked);
            }
        }
        return report.explained(this::explain, notes);
    }

    private boolean deservesBuild(Question question, boolean fails) {
        Bisection bisection = question.bisection();
        if (context.stop().requested() || bisection.next().isEmpty()) {
            return false;
        }
        return fails || builds < BUILDS_FOR_CHANGES && bisection.suspects().size() != 1;
    }

    /** Builds the version that one question needs, and tests it for all that can use it. */
    private void testNextVersion(Question leading, List<Question> asked) {
        int version = leading.bisection().next().orElseThrow();
        List<Question> sharing = asked.stream()
                .filter(question -> question.target().equals(leading.target())
                        && question.bisection().canUse(version))
                .toList();
        Series series = leading.session().series();
        String name = "patch " + version + "/" + series.patches().size();
        builds++;
        notes.add(new KernelReport.Note(Topic.BUILD, "bisected at " + name, KernelReport.Relevance.DETAIL));
        Progress progress = OverallProgress.unmeasured(context, "bisecting at " + name);
        try (KernelBuilder builder = leading.target().builder(context.withProgress(progress));
                Guests guests = new Guests()) {
            Build build =
                    builder.build(series, series.patches().get(version - 1).after());
            progress.at("testing", 0, 0);
            for (Question question : sharing) {
                test(question, version, guests.runner(question.session().vm(build)));
            }
        } catch (BadInput | Unsupported e) {
            sharing.forEach(question -> skip(question, version, e));
        }
    }

    private void test(Question question, int version, Runner kernel) {
        try (kernel) {
            if (!context.stop().requested()) {
                Mark mark = question.symptom().on(kernel);
                question.bisection().mark(version, mark);
            }
        } catch (Runner.Crash | GuestException | BadInput e) {
            skip(question, version, e);
        }
    }

    private void skip(Question question, int version, RuntimeException cause) {
        // Ctrl-C makes any build fail, which says nothing about the patch.
        if (!context.stop().requested()) {
            question.bisection().mark(version, Mark.UNTESTABLE);
            String reason =
                    String.valueOf(cause.getMessage()).lines().findFirst().orElse("");
            notes.add(new KernelReport.Note(
                    Topic.BUILD, "cannot test patch " + version + ": " + reason, KernelReport.Relevance.DETAIL));
        }
    }

    private TestResult explain(TestResult test) {
        Question question = questionsByTest.get(Key.of(test));
        return question == null
                ? test
                : question.explain().apply(test, question.bisection().culprit());
    }
}
