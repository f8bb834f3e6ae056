package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What the live page takes besides steps and {@code finish}, and what its search tries. A caller may supply its own.
 */
public interface Moves {
    /** The page takes nothing else, and the search tries steps. */
    Moves STEPS = new StepMoves();

    /** One or more steps that are taken with nothing in between. */
    interface Move {
        /** What the user would type. The first word is the move's name. */
        String line();

        /**
         * The steps that tell this move from others, on the specification alone.
         *
         * @throws BadInput if the move is not possible
         */
        List<Op> steps(Machine start);

        /**
         * Makes the move, up to its end or that of the run.
         *
         * @throws BadInput if the move cannot get to its end; the run keeps the steps so far
         */
        void makeIn(LiveRun run);
    }

    /** The noun for one move, such as "call". */
    String noun();

    /**
     * The move of a typed line, or null if the line is to be read as a step.
     *
     * @throws BadInput if the line names a move, but is malformed
     */
    @Nullable
    Move parse(String line, Surroundings near);

    /** The moves that the page offers for a process, possible or not. The most usual of each name comes first. */
    List<Move> offered(MmId mm, Surroundings near);

    /** The moves that the search tries in the state of {@code near}, possible or not. */
    List<Move> searched(Surroundings near);
}
