package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.KernelReport.Note;
import dev.pagetwin.checker.linux.report.KernelReport.Relevance;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.FixedFailure;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Adds notes to the report of a run ({@link KernelSummary}) about failures that do not count against the patch. There
 * are two kinds:
 *
 * <ul>
 *   <li>failures of the patched kernel that a {@link Judgement.Rule} excuses, for example because the base, the kernel
 *       without the patch, fails in the same way. The report calls these <em>known</em>;
 *   <li>failures that only the base has, and that the patch has therefore fixed.
 * </ul>
 */
public final class ExcusedFailureNotes {
    /**
     * The rules that excuse a failure although it shows only with the patch. Either the patch adds a slab cache whose
     * growth only looks like a leak, or it exposes a bug that the base has too, with other swap or reclaim settings.
     * The terminal shows these failures even if the run passes.
     */
    private static final Set<Judgement.Rule> EFFECTS_OF_PATCH =
            Set.of(Judgement.Rule.BOUNDED_CACHE, Judgement.Rule.OTHER_SETTINGS);

    private ExcusedFailureNotes() {}

    /** Names the excused failures, grouped by the rule that excuses them. */
    public static void reportKnownBugs(KernelSummary summary, List<Bug> bugs) {
        Map<Judgement.Rule, Set<String>> titles = new EnumMap<>(Judgement.Rule.class);
        for (Bug bug : bugs) {
            if (bug.judgement() instanceof Judgement.Known known) {
                titles.computeIfAbsent(known.rule(), _ -> new LinkedHashSet<>())
                        .add(bug.signature().title());
            }
        }
        long count = titles.values().stream().flatMap(Set::stream).distinct().count();
        if (count > 0 && !summary.patchTitle().isEmpty()) {
            // If the series passes, the terminal leaves out most of the names.
            summary.note(Topic.KNOWN, Phrases.count(count, "failure") + " not blamed on the series");
        }
        titles.forEach((rule, excused) -> {
            Relevance relevance = EFFECTS_OF_PATCH.contains(rule) ? Relevance.THIS_RUN : Relevance.BACKGROUND;
            summary.addNote(new Note(Topic.KNOWN, String.join(", ", excused) + " (" + rule.text() + ")", relevance));
        });
        if (!titles.isEmpty()) {
            summary.backgroundNote(Topic.KNOWN, "no file is written for a known failure");
        }
    }

    /** Names the failures of the base on programs that the patched kernel passes. */
    public static void reportFixes(KernelSummary summary, List<Finding> findings) {
        // A name is the failure's title and the calls that it needs. For a possible security bug, it is only the title.
        List<String> names =
                findings.stream().map(Redaction::publishableName).distinct().toList();
        names.forEach(name -> summary.add(new FixedFailure(name)));
        names.forEach(name -> summary.note(Topic.FIXED, name));
    }

    /**
     * The signatures (identifying names) of the new failures that the user has accepted, by listing them in the file of
     * {@code --baseline}.
     */
    static List<String> signaturesInBaseline(List<TestResult> results, RunContext context) {
        return results.stream()
                .filter(test -> test.isNewFailure() && context.baseline().accepts(test.signature()))
                .map(TestResult::signature)
                .distinct()
                .toList();
    }
}
