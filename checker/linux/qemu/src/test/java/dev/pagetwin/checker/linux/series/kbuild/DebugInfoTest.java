package dev.pagetwin.checker.linux.series.kbuild;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class DebugInfoTest {
    private static byte[] image(String text, String id, String data) {
        return (text + "GNU\0" + id.repeat(20) + data).getBytes(StandardCharsets.US_ASCII);
    }

    @Test
    void onlyTheBuildIdMayDiffer() {
        byte[] booted = image("text", "1", "data");
        assertThat(DebugInfo.sameCode(booted, booted)).isTrue();
        assertThat(DebugInfo.sameCode(booted, image("text", "2", "data"))).isTrue();
        assertThat(List.of(
                        image("texT", "2", "data"),
                        image("text", "2", "Data"),
                        image("text", "1", "Data"),
                        image("text", "2", "data+")))
                .noneMatch(other -> DebugInfo.sameCode(booted, other));
    }
}
