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

    private boolean listsEveryFile;

    /** @throws BadInput if the options conflict, the design cannot be loaded, or the only file cannot be run */
    @Override
    public Integer call() {
        List<Path> inputs = CexFiles.expandToFiles(files);
        if (inputs.size() == 1) {
            rejectMissing(inputs.get(0));
        }
        listsEveryFile = inputs.size() == 1 || inputs.stream().allMatch(StepFileRunner::isStepFile);
        // A replay does not search, so the budget, seed and threads are placeholders.
        return reports.run(
                this,
                Budget.DEFAULT,
                /* seed= */ 0,
                /* threads= */ null,
                out,
                context -> {
                    Design design = designs.loadIfSelected();
                    return new FileCheck(design, comparison.of(design), context).run(inputs, files);
                });
    }

    /**
     * Rejects a mistyped name early, to abort {@code git bisect run}. In {@code reports.run}, it would skip every
     * commit.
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
