package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Supplies the moves for {@code pagetwin show --serve}, which lets the user run the model in a browser. A <em>move</em>
 * is a sequence of steps that belong together, such as all steps of one system call.
 *
 * <p>Moves have two uses. The user can type or click a move to take all its steps at once. And the search for a
 * failure ({@link NearestFailure}) extends the user's run one move at a time. Both work near a {@link SelectedPage}:
 * the page of memory that the user has selected.
 *
 * <p>The default implementation is {@link #STEPS}. The moves of {@code pagetwin linux show} are whole system calls.
 */
public interface Moves {
    /** Offers the user no moves, so the user takes single steps. For the search, each possible step begins a move. */
    Moves STEPS = new StepMoves();

    /** One or more steps that are taken with nothing in between. */
    interface Move {
        /** The name of the move, such as {@code mmap}. */
        String name();

        /** What the user would type: the name, and then the arguments. */
        String line();

        /**
         * Computes the move's steps on the specification alone, from the state {@code start}. A move of
         * {@link Moves#STEPS} returns only its first step. Of moves that return equal steps, the search tries only one.
         *
         * @throws BadInput if the move is not possible
         */
        List<Op> steps(Machine start);

        /**
         * Takes the move's steps in a run, until the move is complete or the run has failed.
         *
         * @throws BadInput if the move cannot get to its end; the run keeps the steps so far
         */
        void runOn(LiveRun run);
    }

    /** What messages to the user call a move, such as "call". */
    String noun();

    /**
     * Parses a line that the user has typed. Returns null if the line names no move; the caller then reads it as a
     * step.
     *
     * @throws BadInput if the line names a move, but is malformed
     */
    @Nullable
    Move parse(String line, SelectedPage selectedPage);

    /**
     * The moves that the browser's menu lists for the process {@code mm}. Some may be impossible in the current state.
     * Among moves with the same name, the one with the most usual arguments comes first.
     */
    List<Move> movesToOffer(MmId mm, SelectedPage selectedPage);

    /** The moves that the search tries from the state {@code selectedPage.machine()}. Some may be impossible there. */
    List<Move> movesToSearch(SelectedPage selectedPage);
}
