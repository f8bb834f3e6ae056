package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.litmus.check.LitmusDesigns;
import dev.pagetwin.checker.model.check.FileCheck;
import dev.pagetwin.checker.model.script.steps.StepFile;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs step files or litmus tests on designs.
 *
 * @param onlySteps whether the command was given step files
 */
record ModelTestRunner(TargetOptions target, boolean onlySteps, Reporter reporter) implements TestRunner {
    /** @throws BadInput if step files or programs are among litmus tests */
    @Override
    public int run(List<Path> files) {
        DesignOptions designs = target.design();
        if (onlySteps) {
            return reporter.report(context -> new FileCheck(designs.selected(), designs.compare(), context).run(files));
        }
        for (Path file : files) {
            if (file.toString().endsWith(StepFile.EXTENSION)) {
                throw new BadInput(file + ": model steps cannot run among litmus tests; use a command for each kind");
            }
        }
        UserTests tests = target.tests(files, /* exhaustive= */ false);
        if (!tests.programs().isEmpty()) {
            throw new BadInput("run: a program needs --kernel, or --linux without --source");
        }
        return reporter.report(context -> new LitmusDesigns(designs.columns(), context).run(tests.litmus()));
    }

    @Override
    public void prepareToWatch() {
        target.design().columns();
    }
}
