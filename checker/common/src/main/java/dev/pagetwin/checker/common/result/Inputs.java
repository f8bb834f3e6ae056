package dev.pagetwin.checker.common.result;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What a running command reads. Until this is closed, {@link Output} does not change those files. */
public final class Inputs implements AutoCloseable {
    private static final Set<Inputs> OPEN = ConcurrentHashMap.newKeySet();

    /** What commands read from a directory. Its other files, such as a report, may be outputs. */
    private static final Pattern READ_FROM_DIRECTORY = Pattern.compile("(?is).*\\.(cex|steps|litmus|patch|diff|mbox)");

    private final List<Path> paths;

    private Inputs(List<Path> paths) {
        this.paths = paths;
    }

    /** Protects the paths, which need not exist. */
    public static Inputs protect(List<Path> paths) {
        Inputs inputs = new Inputs(List.copyOf(paths));
        OPEN.add(inputs);
        return inputs;
    }

    /** Whether a running command reads this file, under any name. */
    public static boolean contain(Path file) {
        return OPEN.stream().flatMap(inputs -> inputs.paths.stream()).anyMatch(input -> covers(input, file));
    }

    private static boolean covers(Path input, Path file) {
        try {
            if (!Files.isDirectory(input)) {
                // javac looks for the other sources of a design by itself.
                return isSameFile(input, file) || (isJava(input) && isJava(file.toRealPath()));
            }
            if (!Files.exists(file)) {
                return false;
            }
            try (Stream<Path> entries = Files.walk(input.toRealPath())) {
                return entries.anyMatch(
                        entry -> READ_FROM_DIRECTORY.matcher(entry.toString()).matches() && isSameFile(entry, file));
            }
        } catch (IOException | UncheckedIOException _) {
            // The command itself reports an input that it cannot read.
            return false;
        }
    }

    private static boolean isJava(Path file) {
        return file.toString().endsWith(".java");
    }

    /** Whether two paths name one file, which need not exist. */
    public static boolean isSameFile(Path first, Path second) {
        try {
            return Files.isSameFile(first, second);
        } catch (IOException _) {
            return first.toAbsolutePath()
                    .normalize()
                    .equals(second.toAbsolutePath().normalize());
        }
    }

    @Override
    public void close() {
        OPEN.remove(this);
    }
}
