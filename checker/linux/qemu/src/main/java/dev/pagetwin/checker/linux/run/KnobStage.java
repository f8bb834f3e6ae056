package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.series.coverage.Knob;
import dev.pagetwin.checker.linux.series.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.verdict.Evidence;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.KnobValuesRefused;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Tests the sysfs files, sysctls and parameters that a series adds: first their handlers, then the kernel with other values. */
final class KnobStage {
    private final KernelPair pair;
    private final Session session;
    private final PatchCoverage coverage;
    private final KnobSurvey survey;

    /** The result of reading and writing the knobs; null if there is no knob or no base. */
    private final @Nullable TestResult handlers;

    private KnobStage(KernelPair pair, KnobSurvey survey, @Nullable TestResult handlers) {
        this.pair = pair;
        this.session = pair.session();
        this.coverage = pair.coverage();
        this.survey = survey;
        this.handlers = handlers;
    }

    /** Reads and writes each new knob. This comes before the first search, which would wait in vain for the handlers to run. */
    static KnobStage survey(KernelPair pair) {
        Session session = pair.session();
        BuiltSeries kernels = session.kernels();
        KnobSurvey survey = new KnobSurvey(
                values -> values.in(kernels.vm(kernels.patched())),
                session.request().settings().size());
        BaseKernel base = pair.base();
        if (base == null || pair.coverage().knobs().isEmpty()) {
            return new KnobStage(pair, survey, null);
        }
        session.context().progress().at("reading and writing the new knobs", 0, 0);
        Evidence handlers = survey.run(pair.coverage().knobs(), pair.patched(), base.runner());
        return new KnobStage(pair, survey, kernels.withLines(VerdictTable.judge(handlers)));
    }

    /** The code that the survey has run. */
    SeriesResults surveyed() {
        return SeriesResults.NONE.plusRan(survey.ran());
    }

    /**
     * Adds the result of the survey and those of the searches with other values, and describes each knob in the summary.
     *
     * @param budgets null for a command that makes no further search
     */
    SeriesResults finish(SeriesResults earlier, @Nullable Budgets budgets) {
        // A kernel that does not boot has failed the survey too, which is no second failure.
        if (handlers == null || !session.isUndecided(earlier)) {
            for (Knob knob : coverage.knobs()) {
                boolean set = knob.isAmong(session.request().setNames());
                session.summary().line(Topic.KNOBS, knob.name() + (set ? " (set)" : " (no other value was searched)"));
            }
            return earlier;
        }
        SeriesResults results = earlier.plusTests(List.of(handlers));
        List<Knob> unset = coverage.unsetKnobs();
        List<KnobValues> searches =
                survey.searches(unset.stream().map(survey::choices).toList());
        List<String> searched = new ArrayList<>();
        for (KnobValues values : searches) {
            if (budgets == null || !session.isUndecided(results)) {
                break;
            }
            // A feature that is off by default has not been searched at all.
            Budget budget = searched.isEmpty() && unset.stream().anyMatch(survey::mayBeOff)
                    ? budgets.forNewCode(Budgets.Purpose.KNOBS, searches.size())
                    : budgets.forKnownCode(Budgets.Purpose.KNOBS, searches.size());
            searched.addAll(values.assignments());
            coverage.searchedWith(values.assignments());
            Session further = session.further("with other knob values", budget).withKnobs(values);
            results = results.plus(search(further, budgets.index(), results));
        }
        describe(unset, searched);
        return results;
    }

    private SeriesResults search(Session further, KernelSearch.Indexing index, SeriesResults earlier) {
        KnobValues values = further.knobs();
        SeriesResults found;
        try {
            found = pair.searchAgain(further, index, earlier, List.of());
        } catch (BadInput refused) {
            TestResult doubt = VerdictTable.judge(new KnobValuesRefused(refused));
            found = SeriesResults.NONE.withTests(List.of(doubt));
        }
        noteNewSkips(found, earlier, values);
        List<TestResult> changes = further.summary().changes().stream()
                .map(change -> change.withDetail(change.detail() + "\n  with" + values.options()))
                .toList();
        session.summary().addFurther(further.summary(), "with" + values.options(), changes);
        return found.withTests(found.problems().stream()
                        .map(test -> values.name(test, session.context().baseline()))
                        .toList())
                .plusTests(changes);
    }

    /** A knob may switch a feature off, and the search then skips it. */
    private void noteNewSkips(SeriesResults found, SeriesResults earlier, KnobValues values) {
        for (Feature feature : CallTable.features()) {
            if (skips(found, feature) && !skips(earlier, feature)) {
                session.summary().line(Topic.SKIPPED, feature.text() + values.signature());
            }
        }
    }

    private static boolean skips(SeriesResults results, Feature feature) {
        return results.tests().stream()
                .anyMatch(test -> test.verdict() == Verdict.SKIP && test.name().equals(feature.text()));
    }

    private void describe(List<Knob> unset, List<String> searched) {
        for (Knob knob : coverage.knobs()) {
            String state = unset.contains(knob) ? survey.describe(knob, searched) : "set";
            session.summary().line(Topic.KNOBS, knob.name() + " (" + knob.kind().text() + ", " + state + ")");
            List<String> files = survey.files(knob);
            if (!files.isEmpty()) {
                coverage.found(knob, files.get(0));
            }
        }
    }
}
