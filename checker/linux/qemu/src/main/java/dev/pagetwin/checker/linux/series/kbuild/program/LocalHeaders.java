package dev.pagetwin.checker.linux.series.kbuild.program;

import dev.pagetwin.checker.common.host.Directories;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the headers that belong to a user's C file. */
public final class LocalHeaders {
    private static final Pattern INCLUDE = Pattern.compile("#\\s*include\\s*\"([\\w.][\\w./+-]*\\.h)\"");

    private LocalHeaders() {}

    /** Returns absolute paths: the headers beside the file, and all that they or the file include with quotes. */
    public static Set<Path> headersOf(Path source) {
        Path file = source.toAbsolutePath().normalize();
        Set<Path> headers = new TreeSet<>(headersBeside(file));
        Deque<Path> unread = new ArrayDeque<>(headers);
        unread.add(file);
        while (!unread.isEmpty()) {
            for (Path header : includedBy(unread.remove())) {
                if (headers.add(header)) {
                    unread.add(header);
                }
            }
        }
        return headers;
    }

    private static List<Path> headersBeside(Path source) {
        String[] names = Directories.parent(source).toFile().list((_, name) -> name.endsWith(".h"));
        return names == null
                ? List.of()
                : Stream.of(names)
                        .sorted()
                        .map(source::resolveSibling)
                        .filter(Files::isReadable)
                        .toList();
    }

    private static List<Path> includedBy(Path file) {
        try {
            return INCLUDE.matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                    .results()
                    .map(include -> file.resolveSibling(String.valueOf(include.group(1)))
                            .normalize())
                    .filter(Files::isRegularFile)
                    .toList();
        } catch (IOException _) {
            // The build of the program will report an unreadable file.
            return List.of();
        }
    }
}
