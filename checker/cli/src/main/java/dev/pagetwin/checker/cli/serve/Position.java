package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.function.Predicate;

/**
 * The run up to the selected line, from which offers and searches go on.
 *
 * @param bounds larger than the file's machine where that would grow with further steps
 * @param allowed the steps of the file's release of Linux
 */
public record Position(Design design, Compare compare, Bounds bounds, List<Op> steps, Predicate<Op> allowed) {
    /** A new run that has reached this position, and has then taken these steps. */
    public LiveRun followedBy(List<Op> more) {
        LiveRun run = new LiveRun(new Twin(bounds, design, compare, RunObserver.NONE));
        steps.forEach(run::take);
        run.restrictedTo(allowed);
        more.forEach(run::take);
        return run;
    }

    /** The steps of a run from {@link #followedBy} that come after this position. */
    public List<Op> addedTo(List<Op> longer) {
        return List.copyOf(longer.subList(Math.min(steps.size(), longer.size()), longer.size()));
    }

    SelectedPage select(String page) {
        return SelectedPage.namedOrLastUsed(page, followedBy(List.of()).machine(), steps);
    }
}
