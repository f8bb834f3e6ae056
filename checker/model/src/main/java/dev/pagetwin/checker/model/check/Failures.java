package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Texts;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.Locations;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.report.html.CexReportData;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Thrown;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Turns step-level divergences and counterexamples into test results. */
public final class Failures {
    private Failures() {}

    /** Identifies a kind of failure, whichever step, page or swap slot shows it. */
    public static String signature(Divergence divergence) {
        String paths = divergence.differences().stream()
                .map(difference -> difference.path().replaceAll("[0-9]+", "n"))
                .distinct()
                .collect(Collectors.joining(", "));
        return paths
                + (divergence.broken().isEmpty() ? "" : " (breaks " + String.join(", ", divergence.broken()) + ")");
    }

    /** A replayed file that the target failed. */
    static TestResult replayed(CexFile file, Divergence divergence) {
        Divergence clean = Texts.clean(divergence);
        return TestResult.of(file.name(), Verdict.FAIL, clean.words())
                .withSignature(file.counterexample().id() + ": " + divergence.words())
                .withDetail(clean.tree().indent(4))
                .withLocation(Locations.of(divergence, file.name()));
    }

    /** A replayed file that a user's design failed, with what the design did. */
    static TestResult replayed(CexFile file, Counterexample failure, Divergence divergence, UserDesign design) {
        List<String> steps = CexText.stepsBelowHeadline(failure, RecordedRun.of(failure, design));
        List<String> lines = new ArrayList<>();
        if (!divergence.differences().isEmpty() && !divergence.broken().isEmpty()) {
            lines.addAll(Wrap.words("  ", "(breaks " + String.join(", ", divergence.broken()) + ")"));
        }
        String where = Thrown.where(divergence);
        if (where != null) {
            lines.addAll(Wrap.words("  ", where));
        }
        lines.addAll(steps);
        return replayed(file, divergence).withDetail(String.join("\n", lines));
    }

    /** Writes a new counterexample. If that fails, its text goes into the result instead. */
    static TestResult found(Counterexample cex, RecordedRun run, List<String> notes, RunContext context) {
        Path file = context.out().resolve(cex.id() + Counterexamples.ENDING);
        String detail = "\n" + String.join("\n", CexText.belowHeadline(cex, run)) + "\n\n" + String.join("\n", notes);
        TestResult test = TestResult.of(cex.id(), Verdict.FAIL, cex.divergence().summary())
                .withSignature(signature(cex.divergence()))
                .withHtml(() -> CexPage.of(CexReportData.of(cex, run)));
        return context.tryWrite(() -> CexFiles.write(file, cex))
                ? test.withDetail(detail).withCounterexample(file).withLocation(Locations.of(cex, file.toString()))
                : test.withDetail(detail + "\n" + Counterexamples.print(cex));
    }

    /** For a target that cannot be run again here: the specification's states and the recorded divergence. */
    public static RecordedRun recorded(Counterexample cex) {
        return RecordedRun.of(cex, Designs.reference()).withDivergence(cex.divergence());
    }

    /** The link to a counterexample's HTML report, if there is a counterexample. */
    public static List<RunPage.Found> link(@Nullable Counterexample cex) {
        return cex == null ? List.of() : List.of(CexPage.link(cex));
    }

    /** One INCONCLUSIVE result if there are any reasons. */
    static List<TestResult> gaps(String name, List<String> reasons) {
        return reasons.isEmpty()
                ? List.of()
                : List.of(TestResult.of(name, Verdict.INCONCLUSIVE, String.join("; ", reasons)));
    }
}
