package dev.pagetwin.checker.kernel.fetch;

import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.host.Subprocess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Collects the kernel modules that a guest needs for swap and files: block devices, compressors and ext4. */
final class Modules {
    private static final Pattern NEEDED = Pattern.compile("zram|loop|brd|lz4|lzo|lzo_rle|zsmalloc|ext4|crc32c_generic");
    private static final byte[] DEPENDS = "depends=".getBytes(StandardCharsets.US_ASCII);

    private static final byte[] RELEASE = "vermagic=".getBytes(StandardCharsets.US_ASCII);

    private final Path root;
    private final String release;
    private final Path xz;
    private final Path scratch;
    private final Map<String, Path> files = new TreeMap<>();

    /** Indexes the modules of one kernel release below {@code root}. */
    Modules(Path root, String release, Path xz, Path scratch) {
        this.root = root;
        this.release = release;
        this.xz = xz;
        this.scratch = scratch;
        for (Path file : all(root)) {
            String name = Directories.name(file);
            int end = name.indexOf(".ko");
            if (end > 0) {
                files.put(name.substring(0, end).replace('-', '_'), file);
            }
        }
    }

    /** Uses modules.order if present, to avoid walking a whole build tree. */
    private static List<Path> all(Path root) {
        Path order = root.resolve("modules.order");
        if (!Files.isRegularFile(order) || !Files.isRegularFile(root.resolve("Module.symvers"))) {
            return Directories.files(root);
        }
        try (Stream<String> lines = Files.lines(order)) {
            return lines.map(line ->
                            root.resolve(line.replaceFirst("^kernel/", "").replaceFirst("\\.o$", ".ko")))
                    .filter(Files::isRegularFile)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Copies and decompresses the required modules and their dependencies. Also copies the built-in module lists. */
    void take(Path to) throws IOException {
        Set<String> taken = new TreeSet<>();
        Deque<String> open = new ArrayDeque<>();
        files.keySet().stream().filter(name -> NEEDED.matcher(name).matches()).forEach(open::add);
        while (!open.isEmpty()) {
            String name = open.removeFirst();
            Path file = files.get(name);
            if (file == null || !taken.add(name)) {
                continue;
            }
            Path copy = copy(file, to);
            byte[] module = Files.readAllBytes(copy);
            String magic = field(module, RELEASE);
            if (!magic.isEmpty() && !magic.startsWith(release + " ")) {
                throw new SetupException(
                        file + ": found a module of " + magic.replaceFirst(" .*", "") + ", expected one of " + release);
            }
            depends(module).stream().map(one -> one.replace('-', '_')).forEach(open::add);
        }
        for (String list : List.of("modules.builtin", "modules.order")) {
            if (Files.isRegularFile(root.resolve(list))) {
                Files.copy(root.resolve(list), to.resolve(list));
            }
        }
    }

    /** The required modules among those that {@link #take} copied, each after its dependencies. */
    static List<Path> loadOrder(Path directory) throws IOException {
        Map<String, Path> pending = new TreeMap<>();
        Directories.files(directory)
                .forEach(file ->
                        pending.put(Directories.name(file).replace(".ko", "").replace('-', '_'), file));
        List<Path> order = new ArrayList<>();
        for (String name : List.copyOf(pending.keySet())) {
            if (NEEDED.matcher(name).matches()) {
                visit(name, pending, order);
            }
        }
        return order;
    }

    private static void visit(String name, Map<String, Path> pending, List<Path> order) throws IOException {
        Path file = pending.remove(name.replace('-', '_'));
        if (file != null) {
            for (String dependency : depends(Files.readAllBytes(file))) {
                visit(dependency, pending, order);
            }
            order.add(file);
        }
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
            throw new SetupException(file + ": found an unsupported module compression, expected .ko or .ko.xz");
        }
        Subprocess.Result result =
                new Subprocess(xz.toString(), "-d", target.toString()).run(scratch, Duration.ofMinutes(1));
        if (!result.succeeded()) {
            throw new SetupException(file + ": cannot be unpacked, " + result.errorLine());
        }
        return directory.resolve(name.substring(0, name.length() - ".xz".length()));
    }

    /** The dependencies in a module's modinfo; empty if it lists none. */
    static List<String> depends(byte[] module) {
        String names = field(module, DEPENDS);
        return names.isEmpty() ? List.of() : List.of(names.split(","));
    }

    /** The value of a modinfo field; empty if absent. */
    private static String field(byte[] module, byte[] word) {
        for (int at = 1; at + word.length < module.length; at++) {
            if (module[at - 1] == 0 && Arrays.equals(module, at, at + word.length, word, 0, word.length)) {
                int end = at + word.length;
                while (end < module.length && module[end] != 0) {
                    end++;
                }
                return new String(module, at + word.length, end - at - word.length, StandardCharsets.US_ASCII);
            }
        }
        return "";
    }
}
