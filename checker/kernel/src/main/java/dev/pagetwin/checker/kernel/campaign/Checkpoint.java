package dev.pagetwin.checker.kernel.campaign;

import dev.pagetwin.checker.kernel.search.Search;

/**
 * A search between two rounds.
 *
 * @param seeded whether the user chose the seed, so that the cached corpus is neither read nor written
 * @param width the number of sessions that run at a time
 */
public record Checkpoint(long seed, boolean seeded, int width, Search.Result result) {
    public Checkpoint with(Search.Result later) {
        return new Checkpoint(seed, seeded, width, later);
    }
}
