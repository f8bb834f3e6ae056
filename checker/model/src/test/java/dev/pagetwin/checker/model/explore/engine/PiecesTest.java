package dev.pagetwin.checker.model.explore.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.explore.engine.SearchCoordinator.RemainingStatesForecast;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PiecesTest {

    @Test
    void linksRoundTrip() {
        ParentLinks links = new ParentLinks();
        for (int i = 0; i < 1000; i++) {
            links.add(StatePosition.pack(i / 100, i % 100L * 5000), i * 7);
        }
        ParentLinks.Reader reader = links.reader();
        for (int i = 0; i < 1000; i++) {
            assertThat(reader.next()).isTrue();
            assertThat(reader.parent()).isEqualTo(StatePosition.pack(i / 100, i % 100L * 5000));
            assertThat(reader.ordinal()).isEqualTo(i * 7);
        }
        assertThat(reader.next()).isFalse();
    }

    @Test
    void fingerprintsDiffer() {
        Fingerprint fingerprint = new Fingerprint();
        Set<List<Long>> seen = new HashSet<>();
        long[] words = new long[6];
        for (int length = 0; length <= 6; length++) {
            for (int bit = 0; bit < 64 * length; bit++) {
                Arrays.fill(words, 0);
                words[bit / 64] = 1L << bit;
                fingerprint.compute(words, 0, length);
                assertThat(seen.add(List.of(fingerprint.hi(), fingerprint.lo())))
                        .isTrue();
            }
        }
        assertThat(Fingerprint.collisionOdds(1L << 32)).isEqualTo(Math.scalb(1.0, -65));
    }

    @Test
    void theForecastFollowsTheRatio() {
        assertThat(RemainingStatesForecast.remainingStates(new long[] {1, 10, 100}))
                .isEqualTo(-1);
        assertThat(RemainingStatesForecast.remainingStates(new long[] {400, 200, 100}))
                .isBetween(95L, 100L);
    }
}
