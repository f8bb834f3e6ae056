package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.litmus.check.LitmusDesigns;
import java.nio.file.Path;
import java.util.List;

record ModelTestRunner(TargetOptions target, ColumnOptions columns, Reporter reporter) implements TestRunner {
    /** @throws BadInput if a program is among the tests */
    @Override
    public int run(List<Path> files) {
        UserTests tests = target.readTests(files, /* exhaustive= */ false);
        if (!tests.programs().isEmpty()) {
            throw new BadInput("run: a program needs --kernel, or --tree without --source");
        }
        return reporter.report(context -> tests.unrun()
                .addTo(new LitmusDesigns(columns.load(target.sources()), context).run(tests.litmus()), context));
    }

    @Override
    public void prepareToWatch() {
        // Load the designs only to report a wrong option at once.
        columns.load(target.sources());
    }
}
