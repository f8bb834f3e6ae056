package dev.pagetwin.checker.linux.series.kbuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotReadTest {
    @TempDir
    private Path tree;

    @TempDir
    private Path index;

    @Test
    @Tag("slow")
    void anEditAfterTheListingIsRefusedEvenIfItKeepsSizeAndModificationTime() throws IOException, InterruptedException {
        Path file = Files.writeString(tree.resolve("Makefile"), "old");
        FileTime modified = Files.getLastModifiedTime(file);
        // Only then is the file old enough for its stamp to count.
        Thread.sleep(3100);
        Snapshot snapshot =
                new Snapshot(tree, index, new BuildProgress(Progress.NONE, Stop.NEVER)).withOverlay(Overlay.NONE);
        assertThat(snapshot.digestByPath()).containsKey("Makefile");
        assertThat(snapshot.hasListedStamp("Makefile")).isTrue();
        assertThat(snapshot.read("Makefile").text()).isEqualTo("old");

        Files.setLastModifiedTime(Files.writeString(file, "new"), modified);
        assertThatThrownBy(() -> snapshot.read("Makefile"))
                .hasMessageContaining("changed while the tree was being read");

        Files.writeString(file, "old");
        assertThat(snapshot.read("Makefile").text()).isEqualTo("old");

        Files.delete(file);
        assertThatThrownBy(() -> snapshot.read("Makefile")).isInstanceOf(BadInput.class);
    }
}
