package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.host.AtomicFile;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.report.html.CexReportData;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.DesignOutput;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** The files and the assertion message of a failed test. */
final class FailureReport {
    static final Path DEFAULT_DIRECTORY = Path.of("target", "pagetwin");

    private FailureReport() {}

    /** Writes {@code name.cex} and {@code name.html}, and returns an error that names them and shows the steps. */
    static AssertionError write(Counterexample found, Design design, Path directory, String name) {
        Counterexample cex = withSeededBug(found, design);
        RecordedRun recording = RecordedRun.of(cex, design);
        DesignOutput.show(cex.bounds(), design, cex.compare(), cex.ops());
        Path file = directory.resolve(name + Counterexamples.ENDING);
        Path page = directory.resolve(name + ".html");
        List<String> lines = new ArrayList<>();
        lines.add(design.name() + " " + cex.divergence().summary());
        try {
            Counterexamples.save(file, cex);
            AtomicFile.write(page, CexPage.of(CexReportData.of(cex, recording)).getBytes(StandardCharsets.UTF_8));
            lines.add("written to " + file + " and " + page);
            lines.add(replay(cex, file, design));
        } catch (IOException e) {
            lines.add("cannot write to " + directory + ": " + Output.reason(e));
        }
        lines.add("");
        lines.addAll(CexText.belowHeadline(cex, recording));
        AssertionError error = new AssertionError(String.join(System.lineSeparator(), lines));
        // The stack trace would point here, not at the bug.
        error.setStackTrace(new StackTraceElement[0]);
        return error;
    }

    /** A design with a seeded bug has the name of the correct one, so replay needs the bug's id. */
    private static Counterexample withSeededBug(Counterexample cex, Design design) {
        return SeededBugs.ALL.stream()
                .filter(bug -> bug.design() == design && !Designs.ALL.contains(design))
                .findFirst()
                .map(bug -> cex.withBug(bug.id()))
                .orElse(cex);
    }

    private static String replay(Counterexample cex, Path file, Design design) {
        String command = "to replay: pagetwin replay " + quoted(file.toString());
        if (design instanceof UserDesign own) {
            return command + (cex.compare() == Compare.STATE ? " --strict" : "") + " --design "
                    + quoted(own.fullName())
                    + classpath(own).stream()
                            .map(path -> " --classpath " + quoted(path.toString()))
                            .collect(Collectors.joining());
        }
        return cex.bug() != null || Designs.ALL.contains(design)
                ? command
                : "pagetwin replay cannot load this design: it takes only a class of hooks";
    }

    /** The design's class path, relative to the working directory where that is shorter. */
    private static List<Path> classpath(UserDesign design) {
        Path workingDirectory = Path.of("").toAbsolutePath();
        return design.classpath().stream()
                .map(path -> path.toAbsolutePath().normalize())
                .map(path -> path.startsWith(workingDirectory) && !path.equals(workingDirectory)
                        ? workingDirectory.relativize(path)
                        : path)
                .distinct()
                .toList();
    }

    private static String quoted(String word) {
        return word.matches("[\\w./:@-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
