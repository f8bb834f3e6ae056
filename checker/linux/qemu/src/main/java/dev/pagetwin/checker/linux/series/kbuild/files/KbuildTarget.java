package dev.pagetwin.checker.linux.series.kbuild.files;

import dev.pagetwin.checker.common.host.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;

/**
 * A file that make produces, together with the files that describe it. For {@code rmap.o} these are kbuild's
 * {@code .rmap.o.cmd}, and {@code rmap.o.warnings} and {@code rmap.o.names} from our compiler wrapper
 * {@code cached-headers}. A recipe writes the {@code .cmd} file last, so that file shows whether the recipe finished.
 */
public record KbuildTarget(Path file) {
    private static final String COMMAND_SUFFIX = ".cmd";
    private static final String WARNINGS_SUFFIX = ".warnings";
    private static final String NAMES_SUFFIX = ".names";

    /** How a complete list of dependencies ends. kbuild's tool fixdep writes it, and its last line is a make rule. */
    private static final String END_OF_DEPENDENCIES = "):\n";

    /**
     * Returns the target that a file belongs to. For example, {@code .rmap.o.cmd} belongs to {@code rmap.o}. Any other
     * file is a target itself.
     */
    public static KbuildTarget owning(Path file) {
        String name = Directories.name(file);
        if (name.startsWith(".") && name.substring(1).endsWith(COMMAND_SUFFIX)) {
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

    /** The compiler's output, which cached-headers keeps. */
    public Path warningsFile() {
        return file.resolveSibling(Directories.name(file) + WARNINGS_SUFFIX);
    }

    /** A header with the object's own macros, which cached-headers writes and the object depends on. */
    public Path namesFile() {
        return file.resolveSibling(Directories.name(file) + NAMES_SUFFIX);
    }

    /** Whether the target is an object file. */
    public boolean isObject() {
        return Directories.name(file).endsWith(".o");
    }

    /**
     * Returns whether the recipe has begun to write anything since it last wrote the .cmd file.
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
     * Returns whether the .cmd file was cut short. make would stop at its syntax, or overlook a changed header.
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
        // Only kbuild's tool fixdep writes dependencies. It first writes the command and a blank line, then
        // "source_...".
        boolean endsAfterCompilerCommand = text.endsWith("\n\n") && text.contains("-MMD");
        boolean writtenByFixdep = text.contains("\nsource_") || endsAfterCompilerCommand;
        return writtenByFixdep && !text.contains(END_OF_DEPENDENCIES);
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
     * Returns whether the object exports symbols, and its .cmd file has no checksums for them. With {@code
     * CONFIG_MODVERSIONS}, the recipe appends these checksums as its last step.
     *
     * @throws IOException if a file cannot be accessed
     */
    public boolean lacksSymbolVersions() throws IOException {
        String object = Directories.readLatin1(file);
        boolean exports = object.contains("__export_symbol_") || object.contains("__ksymtab_");
        return exports && !StateFiles.read(commandFile()).contains("#SYMVER");
    }

    /**
     * Deletes the target and then its records, so that make builds it again.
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
