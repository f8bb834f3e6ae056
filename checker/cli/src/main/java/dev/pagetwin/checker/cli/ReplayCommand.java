package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.CompareOptions;
import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.cli.options.Reports;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.check.FileCheck;
import dev.pagetwin.checker.model.check.StepFileRunner;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code pagetwin replay}: runs files of steps as tests. A file is either a counterexample ({@code .cex}), which
 * pagetwin has saved after a failure, or a step file ({@code .steps}), which a user has written by hand. This class
 * checks the options, and leaves the runs to {@link FileCheck}.
 *
 * <p>The steps run on the specification and on a <em>design</em>, which is the implementation under test. The
 * <em>reference</em> is pagetwin's own design. A <em>seeded bug</em> is a bug that is kept on purpose, to test
 * pagetwin.
 */
@CommandLine.Command(
        name = "replay",
        header = "Run counterexamples and step files as tests.",
        description = "With --design, each file gives PASS, FAIL, or SKIP with a reason; the run is INCONCLUSIVE "
                + "if all are skipped. Without it, the file of a seeded bug is REPRODUCED if it fails as recorded and "
                + "passes on the reference. Any other counterexample tests the built-in design that it names, and a "
                + ".steps file tests the reference.",
        footer = {"", "Examples:", "  pagetwin replay counterexamples", "  pagetwin replay swapoff.steps"})
final class ReplayCommand extends Command {
    @Parameters(
            paramLabel = "FILE|DIR",
            arity = "1..*",
            description = "Files, mails that have one in them, directories, names of bugs, or - for standard input.")
    private List<Path> files = new ArrayList<>();

    @Option(names = "--verbose", description = "List the result of every file.")
    private boolean verbose;

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "Directory for the counterexample of a step file that fails. Default: the current one.")
    private @Nullable Path out;

    @Mixin
    private DesignOptions designs = new DesignOptions();

    @Mixin
    private CompareOptions comparison = new CompareOptions();

    @Mixin
    private Reports reports = new Reports();

    /** Whether the inputs call for a report that also lists the files that pass. Set by {@link #call}. */
    private boolean listsEveryFile;

    /** @throws BadInput if the options conflict, the design cannot be loaded, or the only file cannot be run */
    @Override
    public Integer call() {
        List<Path> inputs = CexFiles.expandToFiles(files);
        if (inputs.size() == 1) {
            rejectMissing(inputs.get(0));
        }
        // A single file is listed even if it passes. So are several, if they are all step files.
        listsEveryFile = inputs.size() == 1 || inputs.stream().allMatch(StepFileRunner::isStepFile);
        // reports.run calls the lambda, writes the reports, and returns the exit code. A replay does not search, so
        // the budget, seed and threads are placeholders.
        return reports.run(
                this,
                Budget.DEFAULT,
                /* seed= */ 0,
                /* threads= */ null,
                out,
                context -> {
                    // Null if the user has given no --design.
                    Design design = designs.loadIfSelected();
                    return new FileCheck(design, comparison.of(design), context).run(inputs);
                });
    }

    /**
     * Rejects a missing file early, so that a mistyped name aborts {@code git bisect run}. Under {@code --bisect}, an
     * error inside {@code reports.run} only means "skip this commit", so git would go on and skip every commit.
     */
    private static void rejectMissing(Path file) {
        if (!file.toString().equals("-") && Files.notExists(file)) {
            throw new BadInput(file + ": cannot be read, no such file");
        }
    }

    @Override
    protected boolean listsEveryTest() {
        // --quiet also needs the list of tests, but prints only the failures from it.
        return listsEveryFile || verbose || root().quiet();
    }
}
