package dev.pagetwin.checker.linux.series.kbuild.program;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.guest.setup.Cpio;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Adds a binary's shared libraries to the guest's archive, from its directory or else from the downloaded libc. */
final class SharedLibraries {
    /** Matches readelf's {@code Shared library: [libc.so.6]} and {@code interpreter: /lib/ld-linux-aarch64.so.1]}. */
    private static final Pattern NEEDED_LIBRARY =
            Pattern.compile("(?:Shared library: \\[|interpreter: /lib/)([^]/]+)]");

    private final Setup setup;

    private final Path program;

    private final Cpio archive;

    private final Set<String> added = new HashSet<>();

    SharedLibraries(Setup setup, Path program, Cpio archive) {
        this.setup = setup;
        this.program = program;
        this.archive = archive;
    }

    void addNeededBy(Path object) throws IOException {
        // Print the dynamic section (-d) and the program headers (-l), in wide lines (-W).
        Subprocess.Result headers =
                setup.toolchain().run(Directories.parent(object), "readelf", "-Wdl", object.toString());
        // readelf exits with 0 on a file that is cut short, so its messages must be checked too.
        if (!headers.succeeded() || headers.err().contains("Error:")) {
            throw new BadInput(object + ": is damaged, or no arm64 binary; " + headers.errorLine());
        }
        Matcher needed = NEEDED_LIBRARY.matcher(headers.out());
        while (needed.find()) {
            String name = String.valueOf(needed.group(1));
            if (added.add(name)) {
                Path beside = program.resolveSibling(name);
                Path library =
                        Files.exists(beside) ? beside : setup.libc().resolve("usr/lib/aarch64-linux-gnu/" + name);
                if (!Files.exists(library)) {
                    throw new BadInput(program + ": needs " + name + "; put it beside the program, or link statically");
                }
                archive.file("lib/" + name, Files.readAllBytes(library));
                addNeededBy(library.toRealPath());
            }
        }
    }
}
