package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Path;

/** The live page without a browser, for tests in other packages. */
public final class LivePage {
    private LivePage() {}

    /** Whether the page of a file says that its run fails, at a step or in the cleanup. */
    public static boolean showsFailure(Path file, Design design, Compare compare) {
        StepQuery query = StepQuery.parse(null);
        return query.replayOn(query.boot(Opening.of(file, design, compare)))
                .ended()
                .hasFailed();
    }
}
