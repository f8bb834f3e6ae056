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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Collects the modules that a guest needs for swap and files, from a build tree or installed modules. */
record Modules(Path root, String release, Path xz, Path scratch) {
    private static final Pattern NEEDED = Pattern.compile("zram|loop|brd|lz4|lzo|lzo_rle|zsmalloc|ext4|crc32c_generic");

    void copyNeededTo(Path to) throws IOException {
        Map<String, Path> available = byModuleName(candidates(root));
        Set<String> visited = new HashSet<>();
        for (String name : neededAmong(available)) {
            copyWithDependencies(name, available, visited, to);
        }
    }

    /** A build tree is large, so its modules are looked up in modules.order. */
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

    private static Map<String, Path> byModuleName(List<Path> files) {
        Map<String, Path> modules = new TreeMap<>();
        for (Path file : files) {
            String fileName = Directories.name(file);
            if (fileName.indexOf(".ko") > 0) {
                modules.put(withUnderscores(fileName.split("\\.ko")[0]), file);
            }
        }
        return modules;
    }

    private static String withUnderscores(String name) {
        return name.replace('-', '_');
    }

    private static List<String> neededAmong(Map<String, Path> modules) {
        return modules.keySet().stream().filter(NEEDED.asMatchPredicate()).toList();
    }

    private void copyWithDependencies(String name, Map<String, Path> available, Set<String> visited, Path to)
            throws IOException {
        Path original = available.get(withUnderscores(name));
        if (original == null || !visited.add(withUnderscores(name))) {
            return;
        }
        Path copy = copyAndDecompress(original, to);
        checkRelease(original, copy);
        for (String dependency : dependenciesOf(Files.readAllBytes(copy))) {
            copyWithDependencies(dependency, available, visited, to);
        }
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

    private void checkRelease(Path original, Path copy) {
        // The field vermagic has the release, and then build options: "6.12.0 SMP mod_unload aarch64".
        String builtFor = modinfoField(Directories.readBytes(copy), "vermagic");
        if (!builtFor.isEmpty() && !builtFor.startsWith(release + " ")) {
            String otherRelease = builtFor.replaceFirst(" .*", "");
            throw new SetupException(original + ": found a module of " + otherRelease + ", expected one of " + release);
        }
    }

    static List<Path> loadOrder(Path directory) throws IOException {
        Map<String, Path> available = byModuleName(Directories.filesBelow(directory));
        return dependenciesFirst(neededAmong(available), available, /* visited= */ new HashSet<>());
    }

    private static List<Path> dependenciesFirst(List<String> names, Map<String, Path> available, Set<String> visited)
            throws IOException {
        List<Path> order = new ArrayList<>();
        for (String name : names) {
            Path module = available.get(withUnderscores(name));
            if (module != null && visited.add(withUnderscores(name))) {
                order.addAll(dependenciesFirst(dependenciesOf(Files.readAllBytes(module)), available, visited));
                order.add(module);
            }
        }
        return order;
    }

    static List<String> dependenciesOf(byte[] module) {
        String names = modinfoField(module, "depends");
        return names.isEmpty() ? List.of() : List.of(names.split(","));
    }

    /** A module stores each field as {@code name=value} between NULs. Empty if absent. */
    private static String modinfoField(byte[] module, String name) {
        Matcher value =
                Pattern.compile("\0" + name + "=([^\0]*)").matcher(new String(module, StandardCharsets.ISO_8859_1));
        return value.find() ? String.valueOf(value.group(1)) : "";
    }
}
