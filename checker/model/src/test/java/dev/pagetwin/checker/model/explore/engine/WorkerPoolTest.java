package dev.pagetwin.checker.model.explore.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class WorkerPoolTest {
    @Test
    void aTaskThatEndsLateStillComesBeforeTheLastResult() {
        CompletableFuture<Integer> secondHasRun = new CompletableFuture<>();
        List<Supplier<Integer>> results = WorkerPool.runNumberedTasks(
                2,
                100,
                index -> {
                    if (index == 1) {
                        secondHasRun.complete(index);
                    }
                    secondHasRun.join();
                    return index;
                },
                _ -> true);
        assertThat(results).map(Supplier::get).containsExactly(0, 1);
    }

    @Test
    void anExceptionWaitsUntilItsResultIsAskedFor() {
        List<Supplier<Integer>> results = WorkerPool.runNumberedTasks(1, 5, index -> 2 / (1 - index), _ -> false);
        assertThat(results).hasSize(2);
        assertThat(results.get(0).get()).isEqualTo(2);
        assertThatThrownBy(results.get(1)::get).isInstanceOf(ArithmeticException.class);
    }
}
