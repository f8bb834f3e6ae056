package dev.pagetwin.checker.linux.series.kbuild.files;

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
 * A file that make produces, together with the files that describe it. This class tells whether an interrupted build
 * has left them unfinished. For {@code rmap.o}, the describing files are:
 *
 * <ul>
 *   <li>{@code .rmap.o.cmd}, which kbuild writes. make's recipe for the target writes this file last, so it shows
 *       whether the recipe finished.
 *   <li>{@code rmap.o.warnings} and {@code rmap.o.names}, which our compiler wrapper script {@code cached-headers}
 *       writes.
 * </ul>
 */
public record KbuildTarget(Path file) {
    private static final String COMMAND_SUFFIX = ".cmd";
    private static final String WARNINGS_SUFFIX = ".warnings";
    private static final String NAMES_SUFFIX = ".names";

    /** The name of a .cmd file, such as {@code .rmap.o.cmd}. */
    private static final Pattern COMMAND_FILE = Pattern.compile("(?s)\\..*\\.cmd");

    /**
     * The end of a complete list of dependencies. kbuild's tool fixdep writes that list into the .cmd file, and ends it
     * with a line such as {@code $(deps_mm/rmap.o):}.
     */
    private static final String END_OF_DEPENDENCIES = "):\n";

    /**
     * Returns the target that a file belongs to. For example, {@code .rmap.o.cmd}, {@code rmap.o.warnings} and {@code
     * rmap.o} itself all belong to the target {@code rmap.o}.
     */
    public static KbuildTarget owning(Path file) {
        String name = Directories.name(file);
        if (COMMAND_FILE.matcher(name).matches()) {
            return new KbuildTarget(file.resolveSibling(name.substring(1, name.length() - COMMAND_SUFFIX.length())));
        }
        if (name.endsWith(".o" + WARNINGS_SUFFIX) || name.endsWith(".o" + NAMES_SUFFIX)) {
            return new KbuildTarget(file.resolveSibling(name.substring(0, name.lastIndexOf('.'))));
        }
        return new KbuildTarget(file);
    }

    /** The makefile fragment with the target's command line and dependencies. */
    public Path commandFile() {
        return file.resolveSibling("." + Directories.name(file) + COMMAND_SUFFIX);
    }

    /** The file with the warnings that the compiler printed for this target. */
    public Path warningsFile() {
        return file.resolveSibling(Directories.name(file) + WARNINGS_SUFFIX);
    }

    /** A generated header that defines this object's name macros, such as {@code KBUILD_MODNAME}. */
    public Path namesFile() {
        return file.resolveSibling(Directories.name(file) + NAMES_SUFFIX);
    }

    /** Whether the target is an object file. */
    public boolean isObject() {
        return Directories.name(file).endsWith(".o");
    }

    /**
     * Returns whether the target, its warnings file or its names file is newer than the .cmd file. That means that the
     * recipe has started again, and has not finished.
     *
     * @throws IOException if a file cannot be accessed
     */
    public boolean isNewerThanCommandFile() throws IOException {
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
     * Returns whether the .cmd file was cut short. Such a file may give make a syntax error. Or it may lack some
     * dependencies, so that make overlooks a changed header.
     *
     * @throws IOException if a file cannot be accessed
     */
    public boolean hasTruncatedCommandFile() throws IOException {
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
     * Whether a text starts as fixdep's output does. fixdep writes the compiler command (which has {@code -MMD}), a
     * blank line, a line {@code source_...}, and then the dependencies.
     */
    private static boolean isFromFixdep(String text) {
        boolean isCutAfterBlankLine = text.endsWith("\n\n") && text.contains("-MMD");
        return text.contains("\nsource_") || isCutAfterBlankLine;
    }

    /**
     * Whether the .cmd file ends as fixdep ends it. Only the end is read, because a kernel has about 100 MB of .cmd
     * files.
     */
    private boolean endsWithDependencies() throws IOException {
        try (InputStream in = Files.newInputStream(commandFile())) {
            in.skipNBytes(Files.size(commandFile()) - END_OF_DEPENDENCIES.length());
            return new String(in.readAllBytes(), StandardCharsets.ISO_8859_1).equals(END_OF_DEPENDENCIES);
        }
    }

    /**
     * Returns whether the object exports symbols, but its .cmd file has no checksums for them. With {@code
     * CONFIG_MODVERSIONS}, that means that the recipe did not finish, since its last step appends these checksums.
     *
     * @throws IOException if a file cannot be accessed
     */
    public boolean lacksSymbolVersions() throws IOException {
        String object = Directories.readLatin1(file);
        boolean exports = object.contains("__export_symbol_") || object.contains("__ksymtab_");
        return exports && !StateFiles.read(commandFile()).contains("#SYMVER");
    }

    /**
     * Deletes the target and then the files that describe it, so that make builds it again.
     *
     * @throws IOException if a file cannot be accessed
     */
    public void delete() throws IOException {
        for (Path path : List.of(file, warningsFile(), namesFile(), commandFile())) {
            if (Files.isRegularFile(path)) {
                Files.delete(path);
            }
        }
    }
}
