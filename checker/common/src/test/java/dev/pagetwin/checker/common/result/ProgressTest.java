package dev.pagetwin.checker.common.result;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProgressTest {
    @Test
    void aStageStaysInItsRangeAndNeverFalls() {
        List<Long> percentages = new ArrayList<>();
        Progress whole = (_, steps, max) -> percentages.add(100 * steps / max);
        Progress stage = whole.between(20, 60);

        stage.at("no limit yet", 7, 0);
        stage.at("half", 5, 10);
        stage.at("the limit has grown", 6, 100);
        stage.at("past the limit", 150, 100);

        assertThat(percentages).containsExactly(20L, 40L, 40L, 60L);
    }
}
