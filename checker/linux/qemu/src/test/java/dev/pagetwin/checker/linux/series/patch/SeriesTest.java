package dev.pagetwin.checker.linux.series.patch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SeriesTest {
    private static final List<String> VERSIONS = List.of("a\nb\nc\n", "new\na\nb\nc\n", "new\na\nc\n");

    private static Overlay overlay(int version, int onDisk) {
        return version == onDisk
                ? Overlay.NONE
                : new Overlay(
                        new TreeMap<>(Map.of("f.c", new Overlay.Entry(Overlay.Kind.FILE, VERSIONS.get(version)))));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aHunkIsTracedToItsPatch(int onDisk) {
        var file = new Series.FileChange(
                "f.c",
                VERSIONS.get(0),
                VERSIONS.get(2),
                VERSIONS.get(onDisk),
                List.of(new Series.Hunk(0, 0, 1, 1), new Series.Hunk(2, 1, 2, 0)));
        var series = new Series(
                "two",
                overlay(0, onDisk),
                List.of(new Series.Patch("adds", overlay(1, onDisk)), new Series.Patch("deletes", overlay(2, onDisk))),
                List.of(file));
        for (Series.Hunk hunk : file.hunks()) {
            assertThat(series.patchesThatMade(file, hunk, List.of(hunk.newStart())))
                    .containsExactly(file.hunks().indexOf(hunk) + 1);
        }
    }
}
