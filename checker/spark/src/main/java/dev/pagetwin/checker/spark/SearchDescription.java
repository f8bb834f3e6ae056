package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.ModelSource;
import java.io.Serializable;
import java.util.UUID;

/**
 * What a Spark task needs to know about the search that it works for. The search visits all states of a model.
 *
 * @param id identifies the search
 * @param source builds the model to search
 * @param partitions the number of parts into which the states are divided by their hashes
 * @param slices the number of tasks that share the work. Each works on one slice, which is a range of partitions
 */
record SearchDescription(UUID id, ModelSource source, int partitions, int slices) implements Serializable {
    private static final long serialVersionUID = 1L;

    SearchDescription withSlices(int count) {
        return new SearchDescription(id, source, partitions, count);
    }
}
