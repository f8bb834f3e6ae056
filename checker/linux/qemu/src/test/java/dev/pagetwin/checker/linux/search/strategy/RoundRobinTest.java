package dev.pagetwin.checker.linux.search.strategy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Worker;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RoundRobinTest {
    private record Named(String name) implements Job {
        @Override
        public void run(Worker worker) {}
    }

    private static Source endless(String name) {
        return () -> new Named(name);
    }

    private static String turns(Source source) {
        return Stream.generate(source::next)
                .limit(8)
                .map(job -> ((Named) job).name)
                .collect(Collectors.joining());
    }

    @Test
    void turnsFollowTheWeights() {
        assertThat(turns(new RoundRobin().add(3, endless("a")).add(1, endless("b"))))
                .isEqualTo("aabaaaba");
    }

    @Test
    void anUnusedTurnIsSkippedOrGoesToTheFallback() {
        assertThat(turns(new RoundRobin()
                        .add(1, endless("a"))
                        .add(1, endless("b"))
                        .add(2, () -> null)))
                .isEqualTo("abababab");
        assertThat(turns(new RoundRobin()
                        .addFallback(1, endless("a"))
                        .add(1, endless("b"))
                        .add(2, () -> null)))
                .isEqualTo("aabaaaba");
        assertThat(new RoundRobin().add(2, () -> null).next()).isNull();
    }
}
