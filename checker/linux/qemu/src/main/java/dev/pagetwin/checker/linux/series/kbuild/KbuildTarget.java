package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A file that make produces. For {@code rmap.o}, the recipe writes {@code .rmap.o.cmd} last, which shows that it has
 * finished. {@code cached-headers} writes {@code rmap.o.warnings} and {@code rmap.o.names}.
 */
record KbuildTarget(Path file) {
    private static final String COMMAND_SUFFIX = ".cmd";
    private static final String WARNINGS_SUFFIX = ".warnings";
    private static final String NAMES_SUFFIX = ".names";

    private static final Pattern COMMAND_FILE = Pattern.compile("(?s)\\..*\\.cmd");

    /** fixdep ends its list of dependencies with a line such as {@code $(deps_mm/rmap.o):}. */
    private static final String END_OF_DEPENDENCIES = "):\n";

    static KbuildTarget owning(Path file) {
        String name = Directories.name(file);
        if (COMMAND_FILE.matcher(name).matches()) {
            return new KbuildTarget(file.resolveSibling(name.substring(1, name.length() - COMMAND_SUFFIX.length())));
        }
        if (name.endsWith(".o" + WARNINGS_SUFFIX) || name.endsWith(".o" + NAMES_SUFFIX)) {
            return new KbuildTarget(file.resolveSibling(name.substring(0, name.lastIndexOf('.'))));
        }
        return new KbuildTarget(file);
    }

    Path commandFile() {
        return file.resolveSibling("." + Directories.name(file) + COMMAND_SUFFIX);
    }

    Path warningsFile() {
        return file.resolveSibling(Directories.name(file) + WARNINGS_SUFFIX);
    }

    /** A generated header that defines this object's name macros, such as {@code KBUILD_MODNAME}. */
    Path namesFile() {
        return file.resolveSibling(Directories.name(file) + NAMES_SUFFIX);
    }

    boolean isObject() {
        return Directories.name(file).endsWith(".o");
    }

    /**
     * If so, the recipe has started again, and has not finished.
     *
     * @throws IOException if a file cannot be accessed
     */
    boolean isNewerThanCommandFile() throws IOException {
        if (!Files.isRegularFile(commandFile())) {
            return false;
        }
        FileTime recorded = Files.getLastModifiedTime(commandFile());
        for (Path output : List.of(file, warningsFile(), namesFile())) {
            if (Files.exists(output) && Files.getLastModifiedTime(output).compareTo(recorded) > 0) {
                return true;
            }
        }
        return false;
    }

    /**
     * A truncated file may give make a syntax error, or make it overlook a changed header.
     *
     * @throws IOException if a file cannot be accessed
     */
    boolean hasTruncatedCommandFile() throws IOException {
        if (!Files.isRegularFile(commandFile()) || endsWithDependencies()) {
            return false;
        }
        String text = StateFiles.read(commandFile());
        if (!text.endsWith("\n")) {
            return true;
        }
        // Only a file from fixdep must have dependencies. Many other .cmd files rightly have just a command.
        return isFromFixdep(text) && !text.contains(END_OF_DEPENDENCIES);
    }

    /**
     * fixdep writes the compiler command (which has {@code -MMD}), a blank line, {@code source_...}, and the
     * dependencies.
     */
    private static boolean isFromFixdep(String text) {
        boolean isCutAfterBlankLine = text.endsWith("\n\n") && text.contains("-MMD");
        return text.contains("\nsource_") || isCutAfterBlankLine;
    }

    /** Reads only the end, because a kernel has about 100 MB of .cmd files. */
    private boolean endsWithDependencies() throws IOException {
        try (InputStream in = Files.newInputStream(commandFile())) {
            in.skipNBytes(Files.size(commandFile()) - END_OF_DEPENDENCIES.length());
            return new String(in.readAllBytes(), StandardCharsets.ISO_8859_1).equals(END_OF_DEPENDENCIES);
        }
    }

    /**
     * With {@code CONFIG_MODVERSIONS}, the recipe's last step appends the checksums of exported symbols to the .cmd
     * file.
     *
     * @throws IOException if a file cannot be accessed
     */
    boolean lacksSymbolVersions() throws IOException {
        String object = Directories.readLatin1(file);
        boolean exports = object.contains("__export_symbol_") || object.contains("__ksymtab_");
        return exports && !StateFiles.read(commandFile()).contains("#SYMVER");
    }

    /** @throws IOException if a file cannot be accessed */
    void delete() throws IOException {
        for (Path path : List.of(file, warningsFile(), namesFile(), commandFile())) {
            if (Files.isRegularFile(path)) {
                Files.delete(path);
            }
        }
    }
}
