package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import java.util.List;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/** What a program adds to the live page. A move inserts several steps at once, such as a whole system call. */
public interface Moves {
    Moves NONE = new Moves() {};

    interface Move {
        String name();

        /** What the user would type: the name, and then the arguments. */
        String line();

        /**
         * The move's steps on the specification alone.
         *
         * @throws BadInput if the move is not possible
         */
        List<Op> steps(Machine start);

        /**
         * Takes the move's steps, until it is complete or the run has failed.
         *
         * @throws BadInput if the move cannot get to its end; the run keeps the steps so far
         */
        void runOn(LiveRun run);
    }

    /** @param failure the whole run from boot, or null if none has failed */
    record SearchResult(@Nullable Run failure, String message) {}

    /**
     * Returns null if the line names no move.
     *
     * @throws BadInput if it names one, but is malformed
     */
    default @Nullable Move parse(String line, SelectedPage selectedPage) {
        return null;
    }

    /** Some may be impossible. Among moves with the same name, the one with the most usual arguments comes first. */
    default List<Move> movesToOffer(MmId mm, SelectedPage selectedPage) {
        return List.of();
    }

    /** "Search from here". */
    default SearchResult search(Position here, SelectedPage selectedPage, Consumer<String> progress, Stop stop) {
        return RandomContinuations.search(here, RandomContinuations.STEP_BUDGET, progress, stop);
    }
}
