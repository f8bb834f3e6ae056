package dev.pagetwin.checker.linux.guest.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reading kernel images and packages, without booting them. */
class BuiltKernelTest {
    // The flags in the header of an arm64 image, whose bits 1 and 2 give the page size.
    private static final int FLAGS_AT = 24;
    private static final byte FLAGS_4K_PAGES = 1 << 1;
    private static final byte FLAGS_16K_PAGES = 2 << 1;

    private static final int SIZE = 512;

    @TempDir
    private Path directory = Path.of("");

    /** A header as EFI programs have it, with one section that ends where the image does. */
    private static byte[] image() {
        ByteBuffer image = ByteBuffer.allocate(SIZE).order(ByteOrder.LITTLE_ENDIAN);
        image.putInt(56, 0x644d5241).putInt(60, 64).putShort(64 + 6, (short) 1);
        image.putInt(64 + 24 + 16, SIZE - 128).putInt(64 + 24 + 20, 128);
        byte[] banner = "Linux version 6.12.0-rc1 (me) #1".getBytes(StandardCharsets.US_ASCII);
        return image.put(200, banner).array();
    }

    private Path tree(String config) throws IOException {
        Path tree = directory.resolve("linux");
        Files.createDirectories(tree.resolve("arch/arm64/boot"));
        Files.write(tree.resolve("arch/arm64/boot/Image"), image());
        Files.writeString(tree.resolve(".config"), config);
        return tree;
    }

    private KernelImage at(Path path) throws IOException {
        return at(List.of(path), null);
    }

    private KernelImage at(List<Path> paths, @Nullable Path modules) throws IOException {
        Files.createDirectories(directory.resolve("cache/qemu"));
        BundledPrograms.writeScript(directory.resolve("cache/qemu/xz"), "exit 1");
        return new BuiltKernel(KernelCache.at(directory.resolve("cache"))).at(paths, modules);
    }

    private void refused(Path path, String message) {
        refusedAs(path, path + ": " + message);
    }

    private void refusedAs(Path path, String message) {
        assertThatThrownBy(() -> at(path)).isInstanceOf(SetupException.class).hasMessage(message);
    }

    /** A package with one file. */
    private Path deb(String place, String kind, String file, byte[] content) throws IOException {
        Path root = Files.createTempDirectory(directory, "root");
        Path member = root.resolve("usr/lib/modules/6.12.0-rc1").resolve(file);
        Files.createDirectories(Directories.parent(member));
        Files.write(member, content);
        Output.write(root.resolve("DEBIAN/control"), "Package: toy\nVersion: 1\nArchitecture: arm64\n");
        Path deb =
                Files.createDirectories(directory.resolve(place)).resolve("linux-" + kind + "-6.12.0-rc1_1_arm64.deb");
        Subprocess.Result built = new Subprocess(
                        "dpkg-deb", "--nocheck", "-Znone", "-b", root.toString(), deb.toString())
                .run(directory, Duration.ofMinutes(1));
        assertThat(deb).as(built.toString()).exists();
        return deb;
    }

    private Path binary(String place) throws IOException {
        return deb(place, "binary", "vmlinuz", image());
    }

    private Path modules(String place) throws IOException {
        return deb(place, "modules", "zram.ko", "ELF\0vermagic=6.12.0-rc1 SMP\0".getBytes(StandardCharsets.US_ASCII));
    }

    private static void assertWhole(KernelImage found) throws IOException {
        assertThat(found.image()).hasBinaryContent(image());
        assertThat(Modules.loadOrder(found.modules())).map(Directories::name).containsExactly("zram.ko");
    }

    @Test
    @Needs("dpkg-deb")
    void takesTwoPackagesInEitherOrder() throws IOException {
        Path binary = binary("one");
        Path modules = modules("other");
        assertWhole(at(List.of(binary, modules), null));
        assertWhole(at(List.of(modules, binary), null));
        assertWhole(at(List.of(binary), modules));
        assertWhole(at(List.of(modules), binary));
        assertWhole(at(List.of(Files.write(directory.resolve("Image"), image())), modules));
    }

    @Test
    @Needs("dpkg-deb")
    void findsTheOtherPackagesBesideOne() throws IOException {
        Path binary = binary("all");
        Path modules = modules("all");
        assertWhole(at(binary));
        assertWhole(at(modules));
        assertWhole(at(deb("all", "image", "README", new byte[1])));

        String config = KernelConfig.defaultFragment().replace("CONFIG_SWAP=y", "");
        deb("all", "base", "config", config.getBytes(StandardCharsets.US_ASCII));
        assertThatThrownBy(() -> at(binary)).hasMessageEndingWith("required: no CONFIG_SWAP");
    }

    @Test
    @Needs("dpkg-deb")
    void unpacksADamagedImageAgain() throws IOException {
        Path binary = binary("all");
        modules("all");
        Files.write(at(binary).image(), Arrays.copyOf(image(), 300));
        assertWhole(at(binary));
    }

    @Test
    @Needs("dpkg-deb")
    void namesAMissingOrSurplusPackage() throws IOException {
        Path binary = binary("one");
        String rest = "-6.12.0-rc1_1_arm64.deb beside it or as another --kernel";
        refused(binary, "has no modules; give linux-modules" + rest);
        refused(modules("other"), "has no kernel image; give linux-binary" + rest);
        assertThatThrownBy(() -> at(List.of(binary, binary("third")), null))
                .hasMessageEndingWith("give one image and its modules");
        assertThatThrownBy(() -> at(List.of(binary, directory), null))
                .hasMessage("--kernel: found 2 kernels, expected one, or the .deb files of one");
    }

    @Test
    void acceptsPlainAndCompressedImages() throws IOException {
        Path plain = Files.write(directory.resolve("Image"), image());
        assertThat(at(plain).release()).isEqualTo("6.12.0-rc1");
        Path packed = directory.resolve("Image.gz");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(packed))) {
            out.write(image());
        }
        assertThat(at(packed).release()).isEqualTo("6.12.0-rc1");
    }

    @Test
    void readsThePageSizeOfACompressedImage() throws IOException {
        assertThat(extraMegabytesOfCompressed(FLAGS_4K_PAGES)).isZero();
        assertThat(extraMegabytesOfCompressed(FLAGS_16K_PAGES)).isPositive();
    }

    private int extraMegabytesOfCompressed(byte flags) throws IOException {
        byte[] image = image();
        image[FLAGS_AT] = flags;
        Path packed = directory.resolve("Image.gz");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(packed))) {
            out.write(image);
        }
        return ImageFile.extraMegabytesForPageSize(packed);
    }

    @Test
    void aBuiltTreeIsTakenWithItsModules() throws IOException {
        Path tree = tree(KernelConfig.defaultFragment());
        Files.writeString(tree.resolve("Module.symvers"), "");
        Files.writeString(tree.resolve("modules.order"), "drivers/block/zram/zram.o\nnet/more.o\n");
        Path module = tree.resolve("drivers/block/zram/zram.ko");
        Files.createDirectories(Directories.parent(module));
        Files.writeString(module, "ELF\0vermagic=6.12.0-rc1 SMP\0depends=\0");
        KernelImage found = at(tree);
        assertThat(found.modules().resolve("drivers/block/zram/zram.ko")).exists();
        Files.writeString(module, "ELF\0vermagic=6.12.0-rc2 SMP\0depends=\0");
        refusedAs(tree, module + ": found a module of 6.12.0-rc2, expected one of 6.12.0-rc1");
    }

    @Test
    void reportsMissingConfigOptions() throws IOException {
        Path tree = tree(KernelConfig.defaultFragment().replace("CONFIG_KSM=y", "# CONFIG_KSM is not set"));
        assertThat(at(tree).image()).exists();
        assertThat(KernelConfig.missing(Files.readString(tree.resolve(".config"))))
                .map(KernelConfig.MissingOptions::line)
                .containsExactly("SKIP KSM: no CONFIG_KSM");
        tree(KernelConfig.defaultFragment().replace("CONFIG_SWAP=y", ""));
        refusedAs(tree, tree.resolve("arch/arm64/boot/Image") + ": required: no CONFIG_SWAP");
    }

    @Test
    void rejectsAnythingButAnArm64KernelInOneLine() throws IOException {
        refused(directory.resolve("none"), "does not exist; give a built tree, an Image or a Debian package");
        refused(directory, "has no arch/arm64/boot/Image; give a tree in which a kernel for arm64 was built");
        String image = "is no kernel image for arm64, uncompressed or gzip";
        refused(Files.writeString(directory.resolve("text"), "a text"), image);
        Path elf = Files.write(directory.resolve("vmlinux"), new byte[] {0x7f, 'E', 'L', 'F', 0, 0});
        refused(elf, image + "; use arch/arm64/boot/Image instead of vmlinux");
        Path cut = Files.write(directory.resolve("cut"), Arrays.copyOf(image(), 300));
        refused(cut, "found 300 bytes, expected 512");
    }
}
