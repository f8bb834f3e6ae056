package dev.pagetwin.checker.memory;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Waits for work that runs beside the search. */
public final class Futures {
    private Futures() {}

    /** Throws what the work has thrown, as a direct call would. */
    public static <T> T await(CompletableFuture<T> work) {
        try {
            return work.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
