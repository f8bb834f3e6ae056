package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Locates and validates a user's kernel before boot: a build tree, an {@code Image} or Debian packages. */
public record BuiltKernel(KernelCache cache) {
    /** The magic number {@code ARM\x64} in the header of an uncompressed image. */
    private static final int MAGIC = 0x644d5241;

    // The constants named *_AT are byte offsets: in the image, in its PE/COFF header, or in a section header.
    private static final int MAGIC_AT = 56;
    private static final int GZIP_MAGIC = 0x8b1f;
    private static final int ELF_MAGIC = 0x464c457f;
    private static final int PE_AT = 60;
    private static final int PE_SECTION_COUNT_AT = 6;
    private static final int PE_OPTIONAL_SIZE_AT = 20;
    private static final int PE_HEADER_BYTES = 24;
    private static final int SECTION_SIZE_AT = 16;
    private static final int SECTION_OFFSET_AT = 20;
    private static final int SECTION_BYTES = 40;
    private static final Pattern BANNER = Pattern.compile("Linux version (\\S+) \\(");
    /** Where a build tree has its image. */
    public static final String BUILT = "arch/arm64/boot/Image";

    /** Whether the arguments of {@code --kernel} are paths rather than one kernel version. */
    public static boolean names(List<String> arguments) {
        String name = arguments.get(0);
        return arguments.size() > 1 || name.contains("/") || name.endsWith(".deb") || Files.exists(Path.of(name));
    }

    /**
     * Locates the kernel.
     *
     * @param paths a build tree, an image (optionally gzipped) or the Debian packages of one kernel
     * @param modules a separate directory or package of modules, or null
     * @throws SetupException if a part is missing or damaged, or the config lacks a required option
     */
    public KernelImage at(List<Path> paths, @Nullable Path modules) {
        if (paths.size() > 1 && !paths.stream().allMatch(KernelPackages::isPackage)) {
            throw new SetupException(
                    "--kernel: found " + paths.size() + " kernels, expected one, or the .deb files of one");
        }
        List<Path> inputs = new ArrayList<>(paths);
        if (modules != null) {
            inputs.add(modules);
        }
        for (Path path : inputs) {
            if (!Files.exists(path)) {
                throw new SetupException(path + ": does not exist; give "
                        + (paths.contains(path) ? "a built tree, an Image" : "a directory of modules")
                        + " or a Debian package");
            }
        }
        boolean modulesArePackage = modules != null && KernelPackages.isPackage(modules);
        if (KernelPackages.isPackage(paths.get(0))) {
            KernelPackages packages = new KernelPackages(cache, modulesArePackage ? inputs : paths);
            boolean modulesAreInPackages = modules == null || modulesArePackage;
            return validate(packages.image(), modulesAreInPackages ? packages.modules() : modules, packages.config());
        }
        return at(paths.get(0), modules != null && modulesArePackage ? KernelPackages.unpack(cache, modules) : modules);
    }

    /** Locates a kernel that is given as an image file or as a build tree. */
    private KernelImage at(Path path, @Nullable Path modules) {
        if (!Files.isDirectory(path)) {
            return validate(path, modules, /* config= */ null);
        }
        Path image = Stream.of(BUILT, BUILT + ".gz")
                .map(path::resolve)
                .filter(Files::isRegularFile)
                .findFirst()
                .orElseThrow(() -> new SetupException(
                        path + ": has no " + BUILT + "; give a tree in which a kernel for arm64 was built"));
        return validate(image, modules == null ? path : modules, path.resolve(".config"));
    }

    /** Checks an image and its config, and copies the needed modules into the cache. */
    private KernelImage validate(Path file, @Nullable Path modules, @Nullable Path config) {
        byte[] bytes = read(file);
        Matcher banner = BANNER.matcher(new String(bytes, StandardCharsets.ISO_8859_1));
        if (!banner.find()) {
            throw new SetupException(file + ": has no 'Linux version' with a number in it");
        }
        String release = String.valueOf(banner.group(1));
        Path copiedModules = cache.ownKernelsDirectory().resolve("modules-" + release);
        Directories.replaceAtomically(copiedModules, to -> {
            if (modules != null) {
                new Modules(modules, release, cache.xz(), cache.scratch()).take(to);
            }
        });
        if (config != null && Files.isRegularFile(config)) {
            for (KernelConfig.MissingOptions missing : KernelConfig.missing(Directories.text(config))) {
                if (missing.required()) {
                    throw new SetupException(file + ": " + missing.line());
                }
            }
        }
        return new KernelImage(release, release, file, copiedModules);
    }

    /** Reads and decompresses an image, and checks that it is complete and for arm64. */
    static byte[] read(Path file) {
        try {
            byte[] bytes = Files.readAllBytes(file);
            if (readUnsigned(bytes, 0, Short.BYTES) == GZIP_MAGIC) {
                try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
                    bytes = in.readAllBytes();
                }
            }
            if (readUnsigned(bytes, MAGIC_AT, Integer.BYTES) != MAGIC) {
                String hint = readUnsigned(bytes, 0, Integer.BYTES) == ELF_MAGIC
                        ? "; use " + BUILT + " instead of vmlinux"
                        : "";
                throw new SetupException(file + ": is no kernel image for arm64, uncompressed or gzip" + hint);
            }
            long expected = declaredLength(bytes);
            if (bytes.length < expected) {
                throw new SetupException(file + ": found " + bytes.length + " bytes, expected " + expected);
            }
            return bytes;
        } catch (IOException e) {
            throw new SetupException(file + ": cannot be read, " + e.getMessage(), e);
        }
    }

    /** The image size in bytes according to its PE/COFF headers; 0 if it has none. */
    private static long declaredLength(byte[] image) {
        int header = (int) readUnsigned(image, PE_AT, Integer.BYTES);
        int sections = (int) readUnsigned(image, header + PE_SECTION_COUNT_AT, Short.BYTES);
        int sectionTable =
                header + PE_HEADER_BYTES + (int) readUnsigned(image, header + PE_OPTIONAL_SIZE_AT, Short.BYTES);
        long end = 0;
        boolean hasPeHeader = header > 0;
        int endOfTable = sectionTable + sections * SECTION_BYTES;
        for (int at = sectionTable; hasPeHeader && at < endOfTable; at += SECTION_BYTES) {
            long size = readUnsigned(image, at + SECTION_SIZE_AT, Integer.BYTES);
            long offset = readUnsigned(image, at + SECTION_OFFSET_AT, Integer.BYTES);
            end = Math.max(end, offset + size);
        }
        return end;
    }

    /** Reads a little-endian integer of 2 or 4 bytes; 0 if out of range. */
    private static long readUnsigned(byte[] bytes, int at, int size) {
        if (at < 0 || at + size > bytes.length) {
            return 0;
        }
        ByteBuffer view = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        return size == Short.BYTES ? Short.toUnsignedLong(view.getShort(at)) : Integer.toUnsignedLong(view.getInt(at));
    }
}
