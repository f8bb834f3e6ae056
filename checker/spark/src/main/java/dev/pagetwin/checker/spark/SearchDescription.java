package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.ModelSource;
import java.io.Serializable;
import java.util.UUID;

/**
 * What a task must know of its search. States are hashed into {@code partitions}, and each slice is a range of those.
 */
record SearchDescription(UUID id, ModelSource source, int partitions, int slices) implements Serializable {
    private static final long serialVersionUID = 1L;

    SearchDescription withSlices(int count) {
        return new SearchDescription(id, source, partitions, count);
    }
}
