package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.host.AtomicFile;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.FailureAdvice;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.ReplayCommands;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The files and the assertion message of a failed test. */
final class FailureReport {
    /** Gradle marks its test workers by this property. */
    static final boolean IN_GRADLE = System.getProperty("org.gradle.test.worker") != null;

    /** The default directory for the files: {@code build/pagetwin} under Gradle, or else {@code target/pagetwin}. */
    static final Path DEFAULT_DIRECTORY = Path.of(IN_GRADLE ? "build" : "target", "pagetwin");

    private FailureReport() {}

    /**
     * Writes the counterexample and its HTML report, both named after its id. Returns the lines that follow the first
     * line of the assertion message: the evidence, the steps, and advice on what to do next.
     */
    static List<String> write(Counterexample found, Design design, Path directory) {
        Counterexample cex = withSeededBug(found, design);
        RecordedRun recording = RecordedRun.of(cex, design);
        Run.showOutput(cex.bounds(), design, cex.compare(), cex.ops());
        Path file = directory.resolve(cex.id() + Counterexamples.EXTENSION).toAbsolutePath();
        Path page = file.resolveSibling(cex.id() + ".html");
        List<String> lines = new ArrayList<>(FailureAdvice.placesToLookAt(cex, recording, design));
        lines.add("");
        lines.addAll(CexText.steps(cex, recording));
        lines.add("");
        try {
            Counterexamples.save(file, cex);
            String replay = ReplayCommands.forCexFile(cex, design, file.toString());
            AtomicFile.write(
                    page,
                    CexPage.ofFailure(cex, recording, design, replay).html().getBytes(StandardCharsets.UTF_8));
            lines.addAll(FailureAdvice.nextStepLines(cex, design, file));
            lines.add("written to " + file + ", with a report in " + page.getFileName());
        } catch (IOException e) {
            lines.add("cannot write to " + directory + ": " + Output.reason(e));
        }
        return lines;
    }

    /** A design with a seeded bug has the name of the correct one, so replay needs the bug's id. */
    private static Counterexample withSeededBug(Counterexample cex, Design design) {
        return SeededBugs.ALL.stream()
                .filter(bug -> bug.design() == design && !Designs.ALL.contains(design))
                .findFirst()
                .map(bug -> cex.withBug(bug.id()))
                .orElse(cex);
    }
}
