package dev.pagetwin.checker.design.inspect.graph;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ObjectGraphTest {
    private record Store(Object state) {}

    private record Buffers(byte[] keys, byte[] values, byte[] elements, byte[] key, byte[] value) {}

    private record Cell(byte[] element) {}

    private final byte[] buffer = new byte[1];

    @Test
    void aFieldIsNoContainerWhateverItsName() {
        Buffers buffers = new Buffers(buffer, buffer, buffer, buffer, buffer);

        assertThat(count(buffers).keySet()).hasSize(6).noneMatch(Place::isInContainer);
    }

    @Test
    void aFieldOfAnElementIsInAContainer() {
        Map<Place, Integer> counts = count(List.of(new Cell(buffer)));

        assertThat(counts.keySet()).filteredOn(Place::isInContainer).hasSize(2);
    }

    @Test
    void anObjectInSeveralCellsCountsOnce() {
        assertThat(count(List.of(buffer, buffer)).values()).containsExactly(1, 1);
    }

    @Test
    void aFieldNamedElementHoldsNoPlaceholder() {
        Map<Place, Integer> counts = count(List.of(new Cell(buffer), new Cell(buffer)));

        // One list, two cells, and the buffer once for each cell.
        assertThat(counts.values()).containsExactlyInAnyOrder(1, 2, 2);
    }

    private static Map<Place, Integer> count(Object state) {
        return ObjectGraph.count(
                new Store(state), ReflectedClasses.fields(Store.class).get(0));
    }
}
