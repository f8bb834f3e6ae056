package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The moves of the interactive page ({@code show --serve}). A move is a sequence of specification steps that counts as
 * one action. The user can type or click one, and {@link NearestFailure} searches over them.
 *
 * <p>The default is {@link #STEPS}. {@code pagetwin linux show} supplies whole system calls instead.
 */
public interface Moves {
    /** Offers the user no moves, only single steps, and lets the search try each possible step. */
    Moves STEPS = new StepMoves();

    /** One or more steps that are taken with nothing in between. */
    interface Move {
        /** The name of the move, such as {@code mmap}. */
        String name();

        /** What the user would type: the name, and then the arguments. */
        String line();

        /**
         * Computes the move's steps on the specification alone. The search takes two moves with equal steps as the
         * same.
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

    /** The noun for one move, such as "call". */
    String noun();

    /**
     * The move of a typed line, or null if the line is to be read as a step.
     *
     * @throws BadInput if the line names a move, but is malformed
     */
    @Nullable
    Move parse(String line, SelectedPage selectedPage);

    /** The moves that the page offers for a process, possible or not. The most usual of each name comes first. */
    List<Move> movesToOffer(MmId mm, SelectedPage selectedPage);

    /** The moves that the search tries in the state of {@code selectedPage}, possible or not. */
    List<Move> movesToSearch(SelectedPage selectedPage);
}
