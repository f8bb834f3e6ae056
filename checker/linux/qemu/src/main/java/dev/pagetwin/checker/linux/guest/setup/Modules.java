package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Collects the kernel modules that a QEMU guest needs for swap and files: block devices, compressors and ext4.
 *
 * @param root the directory below which the modules are: a build tree, or a directory of installed modules
 * @param release the kernel's release, as {@code uname -r} prints it
 * @param xz the program that decompresses modules
 * @param scratch a directory for temporary files
 */
record Modules(Path root, String release, Path xz, Path scratch) {
    private static final Pattern NEEDED = Pattern.compile("zram|loop|brd|lz4|lzo|lzo_rle|zsmalloc|ext4|crc32c_generic");

    /** Lists the files that may be modules. A build tree is large, so its modules are looked up in modules.order. */
    private static List<Path> candidates(Path root) {
        Path order = root.resolve("modules.order");
        boolean isBuildTree = Files.isRegularFile(order) && Files.isRegularFile(root.resolve("Module.symvers"));
        if (!isBuildTree) {
            return Directories.filesBelow(root);
        }
        // Depending on the kernel version, the line for fs/ext4/ext4.ko may start with "kernel/", or end in ".o".
        return Directories.readLatin1(order)
                .lines()
                .map(line -> root.resolve(line.replaceFirst("^kernel/", "").replaceFirst("\\.o$", ".ko")))
                .filter(Files::isRegularFile)
                .toList();
    }

    /** Copies the needed modules and their dependencies to a directory, and decompresses them there. */
    void copyNeededTo(Path to) throws IOException {
        // The load order is not needed here. The work is done by the lambda, which runs for each selected module.
        selectInLoadOrder(candidates(root), original -> {
            Path copy = copyAndDecompress(original, to);
            checkRelease(original, copy);
            return copy;
        });
    }

    /** Throws unless the decompressed copy of a module was built for this release. The message names the original. */
    private void checkRelease(Path original, Path copy) {
        String magic = modinfoField(Directories.readBytes(copy), "vermagic");
        if (!magic.isEmpty() && !magic.startsWith(release + " ")) {
            throw new SetupException(
                    original + ": found a module of " + magic.replaceFirst(" .*", "") + ", expected one of " + release);
        }
    }

    /** Lists the needed modules in a directory that {@link #copyNeededTo} has filled, each after its dependencies. */
    static List<Path> loadOrder(Path directory) throws IOException {
        return selectInLoadOrder(Directories.filesBelow(directory), file -> file);
    }

    /** Turns a module's file, which may be compressed, into a plain .ko file whose dependencies can be read. */
    private interface Unpacker {
        /** @throws IOException if the module cannot be decompressed */
        Path unpack(Path module) throws IOException;
    }

    /** Picks the needed modules and their dependencies from some files, and returns them unpacked, in load order. */
    private static List<Path> selectInLoadOrder(List<Path> files, Unpacker unpacker) throws IOException {
        Map<String, Path> unvisited = new TreeMap<>();
        // Index the files by module name: "lzo-rle.ko.xz" is the module "lzo_rle".
        files.stream()
                .filter(file -> Directories.name(file).indexOf(".ko") > 0)
                .forEach(file ->
                        unvisited.put(Directories.name(file).split("\\.ko")[0].replace('-', '_'), file));
        return dependenciesFirst(
                unvisited.keySet().stream().filter(NEEDED.asMatchPredicate()).toList(), unvisited, unpacker);
    }

    /**
     * Unpacks the named modules, and lists each after its dependencies.
     *
     * @param unvisited the files by module name. Each module is removed when it is visited, so it is listed only once
     */
    private static List<Path> dependenciesFirst(List<String> names, Map<String, Path> unvisited, Unpacker unpacker)
            throws IOException {
        List<Path> order = new ArrayList<>();
        for (String name : names) {
            Path file = unvisited.remove(name.replace('-', '_'));
            if (file != null) {
                Path module = unpacker.unpack(file);
                order.addAll(dependenciesFirst(depends(Files.readAllBytes(module)), unvisited, unpacker));
                order.add(module);
            }
        }
        return order;
    }

    private Path copyAndDecompress(Path file, Path to) throws IOException {
        Path target = to.resolve(root.relativize(file).toString());
        Path directory = Files.createDirectories(Directories.parent(target));
        Files.copy(file, target);
        String name = Directories.name(file);
        if (name.endsWith(".ko")) {
            return target;
        }
        if (!name.endsWith(".ko.xz")) {
            throw new SetupException(file + ": this module's compression is not supported; use .ko or .ko.xz");
        }
        new Subprocess(xz.toString(), "-d", target.toString())
                .run(scratch, Duration.ofMinutes(1))
                .outputOrThrow(file + ": cannot be unpacked, ");
        return directory.resolve(name.substring(0, name.length() - ".xz".length()));
    }

    /** The dependencies in a module's modinfo; empty if it lists none. */
    static List<String> depends(byte[] module) {
        String names = modinfoField(module, "depends");
        return names.isEmpty() ? List.of() : List.of(names.split(","));
    }

    /** The value of a modinfo field, which a module stores as {@code name=value} between NULs. Empty if absent. */
    private static String modinfoField(byte[] module, String name) {
        Matcher value =
                Pattern.compile("\0" + name + "=([^\0]*)").matcher(new String(module, StandardCharsets.ISO_8859_1));
        return value.find() ? String.valueOf(value.group(1)) : "";
    }
}
