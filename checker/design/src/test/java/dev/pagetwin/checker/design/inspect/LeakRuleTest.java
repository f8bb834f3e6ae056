package dev.pagetwin.checker.design.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import outside.TagDesigns;

class LeakRuleTest {
    private static final AtomicLong ELEMENTS_VISITED = new AtomicLong();

    /** Appends a buffer to a list at each save. */
    private static final class Appends extends TagDesigns.Plain {
        private final List<byte[]> history = new ArrayList<>() {
            @Override
            public void forEach(Consumer<? super byte[]> visitor) {
                ELEMENTS_VISITED.addAndGet(size());
                super.forEach(visitor);
            }
        };

        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            history.add(new byte[1]);
            return super.prepareToSwap(pfn, slot);
        }
    }

    /** Following the growth to its end in each workload, with three walks in each round, would visit millions. */
    @Test
    void aListThatGrowsForEverIsFollowedOnlyOnce() {
        LeakRule rule = LeakRuleLearner.learn(Appends::new, /* triesLocks= */ false, failure -> fail(failure));

        assertThat(rule.fieldsLeakingInTrials()).extracting(Field::getName).containsExactly("history");
        assertThat(ELEMENTS_VISITED).hasValueBetween(1, 500_000);
    }
}
