package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Finds and validates the user's own kernel: a build tree, an {@code Image}, or Debian packages. */
public record BuiltKernel(KernelCache cache) {
    private static final Pattern BANNER = Pattern.compile("Linux version (\\S+) \\(");
    public static final String IMAGE_IN_BUILD_TREE = "arch/arm64/boot/Image";

    public static boolean isGivenAsPaths(List<String> arguments) {
        String name = arguments.get(0);
        return arguments.size() > 1 || name.contains("/") || name.endsWith(".deb") || Files.exists(Path.of(name));
    }

    /**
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
        Path modulesDirectory = modules != null && modulesArePackage ? KernelPackages.unpack(cache, modules) : modules;
        return atImageOrTree(paths.get(0), modulesDirectory);
    }

    private KernelImage atImageOrTree(Path path, @Nullable Path modules) {
        if (!Files.isDirectory(path)) {
            return validate(path, modules, /* config= */ null);
        }
        Path image = Stream.of(IMAGE_IN_BUILD_TREE, IMAGE_IN_BUILD_TREE + ".gz")
                .map(path::resolve)
                .filter(Files::isRegularFile)
                .findFirst()
                .orElseThrow(() -> new SetupException(path + ": has no " + IMAGE_IN_BUILD_TREE
                        + "; give a tree in which a kernel for arm64 was built"));
        return validate(image, modules == null ? path : modules, path.resolve(".config"));
    }

    private KernelImage validate(Path file, @Nullable Path modules, @Nullable Path config) {
        byte[] bytes = ImageFile.read(file);
        Matcher banner = BANNER.matcher(new String(bytes, StandardCharsets.ISO_8859_1));
        if (!banner.find()) {
            throw new SetupException(file + ": has no 'Linux version' with a number in it");
        }
        String release = String.valueOf(banner.group(1));
        Path copiedModules = cache.ownKernelsDirectory().resolve("modules-" + release);
        Directories.replaceAtomically(copiedModules, to -> {
            if (modules != null) {
                new Modules(modules, release, cache.xz(), cache.scratch()).copyNeededTo(to);
            }
        });
        if (config != null && Files.isRegularFile(config)) {
            for (KernelConfig.MissingOptions missing : KernelConfig.missing(Directories.readLatin1(config))) {
                if (missing.required()) {
                    throw new SetupException(file + ": " + missing.line());
                }
            }
        }
        return new KernelImage(/* name= */ release, release, file, copiedModules);
    }
}
