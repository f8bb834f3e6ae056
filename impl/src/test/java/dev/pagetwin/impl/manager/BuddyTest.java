package dev.pagetwin.impl.manager;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Geometry;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class BuddyTest {
    private static final Geometry MACHINE = new Geometry(1, 1, 1, 1, 1);

    @Property(tries = 100)
    void takesARunExactlyIfAnAlignedOneIsFree(
            @ForAll @IntRange(max = 40) int start, @ForAll @IntRange(min = 1, max = 100) int size, @ForAll long seed) {
        Buddy buddy = Buddy.of(start, start + size, MACHINE);
        BitSet free = new BitSet();
        free.set(start, start + size);
        Random random = new Random(seed);
        for (int i = 0; i < 300; i++) {
            int number = start + random.nextInt(size);
            int order = random.nextInt(4);
            assertThat(buddy.isFree(number)).isEqualTo(free.get(number));
            if (!free.get(number)) {
                buddy.free(number);
                free.set(number);
            } else if (random.nextBoolean()) {
                boolean isPossible = freeRuns(free, order).contains(number);
                assertThat(buddy.takeAt(number, order)).isEqualTo(isPossible);
                free.clear(number, isPossible ? number + (1 << order) : number);
            } else if (freeRuns(free, order).isEmpty()) {
                assertThat(buddy.take(order)).isEqualTo(Buddy.NONE);
            } else {
                int run = buddy.take(order);
                assertThat(run).isIn(freeRuns(free, order));
                free.clear(run, run + (1 << order));
            }
            assertThat(buddy.freeCount()).isEqualTo(free.cardinality());
        }
    }

    private static List<Integer> freeRuns(BitSet free, int order) {
        int size = 1 << order;
        return free.stream()
                .filter(run -> run % size == 0 && free.nextClearBit(run) >= run + size)
                .boxed()
                .toList();
    }

    @Test
    void aRunThatIsNotAcceptedGoesToTheTail() {
        Buddy buddy = Buddy.of(0, 8, MACHINE);
        buddy.take(3);
        List.of(4, 2, 0).forEach(buddy::free);
        List<Integer> offered = new ArrayList<>();

        assertThat(buddy.take(0, run -> offered.add(run) && run == 2)).isEqualTo(2);
        assertThat(buddy.take(0, run -> !offered.add(run))).isEqualTo(Buddy.NONE);

        assertThat(offered).containsExactly(0, 2, 4, 0);
    }
}
