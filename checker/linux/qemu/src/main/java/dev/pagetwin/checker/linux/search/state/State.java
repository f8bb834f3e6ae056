package dev.pagetwin.checker.linux.search.state;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A start state and the moves made after it, written like {@code folio=pmd; fork; store mm=B head}. */
public record State(StartState start, List<Move> moves) {
    public State(StartState start) {
        this(start, List.of());
    }

    /**
     * The inverse of {@link #toString}.
     *
     * @throws IllegalArgumentException if a value or a call does not exist
     */
    public static State parse(String text) {
        String[] parts = text.split("; ");
        return new State(
                StartState.parse(parts[0]),
                Stream.of(parts).skip(1).map(Move::parse).toList());
    }

    public State then(Move move) {
        return new State(start, Stream.concat(moves.stream(), Stream.of(move)).toList());
    }

    public int moveCount() {
        return moves.size();
    }

    public State afterFirstMoves(int depth) {
        return new State(start, moves.subList(0, depth));
    }

    public State beforeLastMove() {
        return afterFirstMoves(moveCount() - 1);
    }

    /** The last move, or {@link Move#NO_CALL} in a start state. */
    public Move lastMove() {
        return moves.isEmpty() ? Move.NO_CALL : moves.get(moveCount() - 1);
    }

    @Override
    public String toString() {
        return start + moves.stream().map(move -> "; " + move).collect(Collectors.joining());
    }
}
