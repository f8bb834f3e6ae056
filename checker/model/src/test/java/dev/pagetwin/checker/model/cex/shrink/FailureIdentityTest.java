package dev.pagetwin.checker.model.cex.shrink;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import java.util.List;
import org.junit.jupiter.api.Test;

class FailureIdentityTest {
    private static final String LOST = "NoLostTags";
    private static final String LEAK = "NoLeakedTagStorage";

    private static Divergence breaking(String... properties) {
        return new Divergence(FailureClass.DIVERGENCE, 1, List.of(), List.of(properties));
    }

    private static Divergence throwing(String exception) {
        return new Divergence(
                FailureClass.CRASH, 1, List.of(new Difference("exception", "none", exception)), List.of());
    }

    @Test
    void theFirstPropertyStaysTheFirst() {
        assertThat(FailureIdentity.of(breaking(LOST, LEAK)).keeps(breaking(LOST)))
                .isTrue();
        assertThat(FailureIdentity.of(breaking(LOST, LEAK)).keeps(breaking(LEAK)))
                .isFalse();
        assertThat(FailureIdentity.of(breaking(LEAK)).keeps(breaking(LOST, LEAK)))
                .isFalse();
    }

    @Test
    void aMereDifferenceDoesNotBecomeALeak() {
        assertThat(FailureIdentity.of(breaking()).keeps(breaking(LEAK))).isFalse();
    }

    @Test
    void aCrashKeepsTheTypeOfItsException() {
        FailureIdentity crash = FailureIdentity.of(throwing("IllegalStateException: slot 3"));
        assertThat(crash.keeps(throwing("IllegalStateException: slot 0"))).isTrue();
        assertThat(crash.keeps(throwing("NullPointerException"))).isFalse();
        assertThat(crash.keeps(throwing("does not return from swapRestore"))).isFalse();
    }
}
