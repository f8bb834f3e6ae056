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
 * Collects the modules below {@code root} that a guest needs for swap and files: block devices, compressors and ext4.
 */
record Modules(Path root, String release, Path xz, Path scratch) {
    private static final Pattern NEEDED = Pattern.compile("zram|loop|brd|lz4|lzo|lzo_rle|zsmalloc|ext4|crc32c_generic");
    /** Lists the files that may be modules. In a build tree modules.order names them, which saves a walk. */
    private static List<Path> candidates(Path root) {
        Path order = root.resolve("modules.order");
        if (!Files.isRegularFile(order) || !Files.isRegularFile(root.resolve("Module.symvers"))) {
            return Directories.filesBelow(root);
        }
        return Directories.readLatin1(order)
                .lines()
                .map(line -> root.resolve(line.replaceFirst("^kernel/", "").replaceFirst("\\.o$", ".ko")))
                .filter(Files::isRegularFile)
                .toList();
    }

    /** Copies and decompresses the required modules and their dependencies. */
    void copyNeededTo(Path to) throws IOException {
        selectInLoadOrder(candidates(root), file -> checkRelease(file, copy(file, to)));
    }

    /** Returns the copy of a module, after checking that it was built for this release. */
    private Path checkRelease(Path file, Path copy) {
        String magic = modinfoField(Directories.readBytes(copy), "vermagic");
        if (!magic.isEmpty() && !magic.startsWith(release + " ")) {
            throw new SetupException(
                    file + ": found a module of " + magic.replaceFirst(" .*", "") + ", expected one of " + release);
        }
        return copy;
    }

    /** The required modules among those that {@link #copyNeededTo} copied, each after its dependencies. */
    static List<Path> loadOrder(Path directory) throws IOException {
        return selectInLoadOrder(Directories.filesBelow(directory), file -> file);
    }

    private interface Unpacker {
        /** @throws IOException if the module cannot be decompressed */
        Path unpack(Path module) throws IOException;
    }

    /** Picks the needed modules and their dependencies from some files, and returns them unpacked, in load order. */
    private static List<Path> selectInLoadOrder(List<Path> files, Unpacker unpacker) throws IOException {
        Map<String, Path> pending = new TreeMap<>();
        // Index the files by module name: "lzo-rle.ko.xz" is the module "lzo_rle".
        files.stream()
                .filter(file -> Directories.name(file).indexOf(".ko") > 0)
                .forEach(file ->
                        pending.put(Directories.name(file).split("\\.ko")[0].replace('-', '_'), file));
        return dependenciesFirst(
                pending.keySet().stream().filter(NEEDED.asMatchPredicate()).toList(), pending, unpacker);
    }

    /** Unpacks the named modules and lists each after its dependencies. Visited modules leave {@code pending}. */
    private static List<Path> dependenciesFirst(List<String> names, Map<String, Path> pending, Unpacker unpacker)
            throws IOException {
        List<Path> order = new ArrayList<>();
        for (String name : names) {
            Path file = pending.remove(name.replace('-', '_'));
            if (file != null) {
                Path module = unpacker.unpack(file);
                order.addAll(dependenciesFirst(depends(Files.readAllBytes(module)), pending, unpacker));
                order.add(module);
            }
        }
        return order;
    }

    private Path copy(Path file, Path to) throws IOException {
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

    /** The value of a modinfo field; empty if absent. */
    private static String modinfoField(byte[] module, String name) {
        Matcher value =
                Pattern.compile("\0" + name + "=([^\0]*)").matcher(new String(module, StandardCharsets.ISO_8859_1));
        return value.find() ? String.valueOf(value.group(1)) : "";
    }
}
