package dev.pagetwin.checker.linux.guest.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.common.host.CacheRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KernelCacheTest {
    @TempDir
    private Path directory = Path.of("");

    private KernelCache cache = KernelCache.at(directory);

    @BeforeEach
    void open() {
        cache = KernelCache.at(directory);
    }

    private void kernel(String name, String release) throws IOException {
        Path kernel = Files.createDirectories(directory.resolve("kernels").resolve(name));
        Files.writeString(kernel.resolve("release"), release + "\n");
    }

    @Test
    void locationComesFromTheEnvironmentOrTheUserCache() {
        assertThat(CacheRoot.standard(Map.of(), "/home/u")).hasToString("/home/u/.cache/pagetwin/kernel");
        assertThat(CacheRoot.standard(Map.of("XDG_CACHE_HOME", "/c"), "/home/u"))
                .hasToString("/c/pagetwin/kernel");
        assertThat(CacheRoot.standard(Map.of("XDG_CACHE_HOME", "c"), "/home/u"))
                .as("the standard says to pass over what is not absolute")
                .hasToString("/home/u/.cache/pagetwin/kernel");
        assertThat(CacheRoot.standard(Map.of("XDG_CACHE_HOME", "/c", "PAGETWIN_KERNEL_CACHE", "/k"), "/h"))
                .hasToString("/k");
    }

    @Test
    void kernelsAreInTheOrderOfTheirVersions() throws IOException {
        kernel("7.2", "7.2.13-cloud-arm64");
        kernel("6.12-16k", "6.12.107-arm64-16k");
        kernel("6.12", "6.12.107-cloud-arm64");
        kernel("6.1", "6.1.0-56-cloud-arm64");
        Files.createDirectories(directory.resolve("kernels/.new-unfinished"));
        Files.createDirectories(directory.resolve("kernels/5.10"));
        assertThat(cache.kernels()).extracting(KernelImage::name).containsExactly("6.1", "6.12", "6.12-16k", "7.2");
        assertThat(cache.kernel("7.2").release()).isEqualTo("7.2.13-cloud-arm64");
        assertThat(cache.kernel("6.1").modules())
                .isEqualTo(directory.resolve("kernels/6.1").resolve("lib/modules/6.1.0-56-cloud-arm64"));
    }

    @Test
    void createsDirectoriesAtomically() {
        Path whole = directory.resolve("whole");
        assertThatThrownBy(() -> Directories.replaceAtomically(whole, temporary -> {
                    Files.writeString(temporary.resolve("half"), "half");
                    throw new IOException("the disk is full");
                }))
                .isInstanceOf(SetupException.class)
                .hasMessage(whole + ": cannot be written, the disk is full");
        assertThat(directory).isEmptyDirectory();
        Directories.replaceAtomically(whole, temporary -> Files.writeString(temporary.resolve("a"), "old"));
        Directories.replaceAtomically(whole, temporary -> Files.writeString(temporary.resolve("b"), "new"));
        assertThat(Directories.filesBelow(directory)).containsExactly(whole.resolve("b"));
    }

    @Test
    void aCacheBehindASymbolicLinkHasItsRealPath(@TempDir Path parent) throws IOException {
        Path real = Files.createDirectory(parent.resolve("real")).toRealPath();
        Path link = Files.createSymbolicLink(parent.resolve("link"), real);
        assertThat(KernelCache.at(link.resolve("new")).root()).isEqualTo(real.resolve("new"));
    }
}
