package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Copies programs out of unpacked packages with their loader and libraries, so that they run on any distribution. */
record BundledPrograms(Path root) {
    /** A line of {@code ld.so --list}, such as {@code libc.so.6 => /lib/libc.so.6 (0x7f00)}. */
    private static final Pattern RESOLVED_LIBRARY = Pattern.compile("\\S+ => (.+) \\(0x[0-9a-f]+\\)");

    private static final String LOADER_NAME = "ld-linux-[a-z0-9-]+\\.so\\.\\d";

    Path loader() {
        try (Stream<Path> files = Files.find(
                root.resolve("usr/lib"),
                /* maxDepth= */ 2,
                (file, attributes) -> Directories.name(file).matches(LOADER_NAME) && attributes.isRegularFile())) {
            return files.sorted()
                    .findFirst()
                    .orElseThrow(() -> new SetupException(root + ": libc6's dynamic loader is missing"));
        } catch (IOException e) {
            throw Directories.cannotWrite(root, e);
        }
    }

    private List<Path> librariesOf(String program) {
        String libraries = Directories.parent(loader()).toString();
        String listing = new Subprocess(
                        loader().toString(), "--list", "--library-path", libraries, root + "/" + program)
                .run(root, Duration.ofMinutes(1))
                .outputOrThrow(program + ": does not load, ");
        return RESOLVED_LIBRARY
                .matcher(listing)
                .results()
                .map(match -> Path.of(String.valueOf(match.group(1))))
                .toList();
    }

    /** The paths of {@code programs} are relative to {@code root}. */
    void copyWithLibraries(List<String> programs, Path to) throws IOException {
        Files.createDirectories(to.resolve("bin"));
        Files.createDirectories(to.resolve("lib"));
        copy(loader(), to.resolve("lib/ld.so"));
        for (String program : programs) {
            String name = Directories.name(Path.of(program));
            for (Path library : librariesOf(program)) {
                copy(library, to.resolve("lib").resolve(Directories.name(library)));
            }
            copy(root.resolve(program), to.resolve("bin").resolve(name));
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.copy(from.toRealPath(), to, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.COPY_ATTRIBUTES);
    }

    /** {@code options} is empty or begins with a space, and may use {@code $here}, the script's directory. */
    static void writeLauncher(Path directory, String program, String options) throws IOException {
        writeScript(
                directory.resolve(program),
                "here=\"${0%/*}\"",
                "exec \"$here/lib/ld.so\" --library-path \"$here/lib\" \"$here/bin/" + program + "\"" + options
                        + " \"$@\"");
    }

    /** A script that starts a program should use {@code exec}, to keep the same PID. */
    static void writeScript(Path file, String... lines) throws IOException {
        Files.writeString(file, "#!/bin/sh\n" + String.join("\n", lines) + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    static void copyAll(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from, FileVisitOption.FOLLOW_LINKS)) {
            for (Path source : files.toList()) {
                Path target = to.resolve(from.relativize(source).toString());
                if (Files.isDirectory(source)) {
                    Files.createDirectories(target);
                } else if (Files.isRegularFile(source)) {
                    Files.copy(source, target, StandardCopyOption.COPY_ATTRIBUTES);
                }
            }
        }
    }
}
