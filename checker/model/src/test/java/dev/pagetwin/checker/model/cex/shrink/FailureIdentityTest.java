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
        assertThat(FailureIdentity.of(breaking(LOST, LEAK)).matches(breaking(LOST)))
                .isTrue();
        assertThat(FailureIdentity.of(breaking(LOST, LEAK)).matches(breaking(LEAK)))
                .isFalse();
        assertThat(FailureIdentity.of(breaking(LEAK)).matches(breaking(LOST, LEAK)))
                .isFalse();
    }

    @Test
    void aMereDifferenceDoesNotBecomeALeak() {
        assertThat(FailureIdentity.of(breaking()).matches(breaking(LEAK))).isFalse();
    }

    @Test
    void aCrashKeepsTheTypeOfItsException() {
        FailureIdentity crash = FailureIdentity.of(throwing("IllegalStateException: slot 3"));
        assertThat(crash.matches(throwing("IllegalStateException: slot 0"))).isTrue();
        assertThat(crash.matches(throwing("NullPointerException"))).isFalse();
        assertThat(crash.matches(throwing("does not return from swapRestore"))).isFalse();
    }
}
