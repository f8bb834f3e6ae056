package dev.pagetwin.checker.linux.series.kbuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.pagetwin.checker.common.result.BadInput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BuildCacheTest {
    @TempDir
    Path directory;

    /** An entry of 1,000 bytes that was last used at this second. */
    private Path createEntry(String path, int time) throws IOException {
        Path entry = directory.resolve(path);
        StateFiles.write(entry.resolve("file"), "x".repeat(1000));
        return Files.setLastModifiedTime(entry, FileTime.fromMillis(1000L * time));
    }

    private void trim(long bytes) throws IOException {
        try (BuildCache cache = new BuildCache(directory)) {
            cache.trim(bytes);
        }
    }

    @Test
    void evictsTheLeastRecentlyUsedAndNothingElse() throws IOException {
        List<Path> foreign = List.of(createEntry("private/bug", 0), createEntry("ci-tree", 0));
        Path usedAgain = createEntry("builds/kernels/a", 1);
        Path oldLayout = createEntry("builds/workspaces/6.12-0123abcd", 2);
        Path log = createEntry("builds/logs/b", 3);
        try (BuildCache cache = new BuildCache(directory)) {
            cache.lease(BuildCache.Kind.KERNELS, "a");
        }
        List<Path> entries = List.of(oldLayout, log, usedAgain);
        for (int left = 3; left >= 0; left--) {
            trim(1000L * left);
            assertThat(entries).filteredOn(Files::exists).isEqualTo(entries.subList(3 - left, 3));
        }
        assertThat(foreign).allMatch(Files::exists);
    }

    /** Uses an entry until it is killed. */
    public static void main(String[] arguments) throws IOException {
        new BuildCache(Path.of(arguments[0])).lease(BuildCache.Kind.KERNELS, "a");
        System.out.println("using");
        System.in.read();
    }

    @Test
    void keepsWhatAnotherProcessUsesUntilItDies() throws Exception {
        Path kernel = createEntry("builds/kernels/a", 1);
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process other = new ProcessBuilder(
                        java,
                        "-cp",
                        System.getProperty("java.class.path"),
                        getClass().getName(),
                        directory.toString())
                .start();
        try {
            assertEquals("using", other.inputReader().readLine());
            trim(0);
            assertThrows(BadInput.class, new BuildCache(directory)::clean);
            assertThat(kernel).exists();
        } finally {
            other.destroyForcibly().waitFor();
        }
        trim(0);
        assertThat(kernel).doesNotExist();
    }

    @Test
    void theLimitIsInGigabytes() {
        assertEquals(2_500_000_000L, BuildCache.parseLimit("2.5"));
        assertThat(assertThrows(BadInput.class, () -> BuildCache.parseLimit("5G")))
                .hasMessageContaining("found '5G'");
    }
}
