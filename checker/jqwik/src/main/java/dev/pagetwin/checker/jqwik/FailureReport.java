package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.CexOutput;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.FailureAdvice;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.ReplayCommands;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Writes the counterexample and the HTML report of a failed test, and builds its assertion message. */
final class FailureReport {
    /** Gradle sets this system property in its test workers. */
    static final boolean IN_GRADLE = System.getProperty("org.gradle.test.worker") != null;

    static final Path DEFAULT_DIRECTORY = Path.of(IN_GRADLE ? "build" : "target", "pagetwin");

    private FailureReport() {}

    /**
     * Writes both files, named after the counterexample's id.
     *
     * @return the assertion message without its headline: the places in the source to look at, the failing steps, and
     *     advice on what to do next
     */
    static List<String> write(Counterexample found, Design design, Path directory) {
        Counterexample cex = withSeededBug(found, design);
        RecordedRun recording = RecordedRun.of(cex, design);
        // Replay once more, to show on standard error what the design itself prints in these steps.
        Run.showOutput(cex.bounds(), design, cex.compare(), cex.ops());
        Path file = CexOutput.fileIn(directory, cex).toAbsolutePath();
        Path page = Output.freeName(file.resolveSibling(cex.id() + ".html"));
        List<String> lines = new ArrayList<>(FailureAdvice.placesToLookAt(cex, recording, design));
        lines.add("");
        lines.addAll(CexText.steps(cex, recording));
        lines.add("");
        try {
            CexOutput.write(file, cex);
            String replayCommand = ReplayCommands.forCexFile(cex, design, file.toString());
            String html =
                    CexPage.ofFailure(cex, recording, design, replayCommand).html();
            Output.writeOwn(page, html);
            lines.addAll(FailureAdvice.nextStepLines(cex, design, file));
            lines.add("written to " + file + ", with a report in " + page.getFileName());
        } catch (BadInput e) {
            lines.addAll(e.lines());
        }
        return lines;
    }

    /**
     * A design with a seeded bug has the name of the correct design, which a replay would run without the bug's id. The
     * designs in {@code Designs.ALL} need no id, since a replay finds them by name.
     */
    private static Counterexample withSeededBug(Counterexample cex, Design design) {
        return SeededBugs.ALL.stream()
                .filter(bug -> bug.design() == design && !Designs.ALL.contains(design))
                .findFirst()
                .map(bug -> cex.withBug(bug.id()))
                .orElse(cex);
    }
}
