package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The command with which an object was compiled. {@link Preprocessor} repeats it after a header has changed, to find
 * out whether the object can be reused.
 *
 * @param object relative to make's output directory
 * @param common the part that many files share; null if the object was compiled without precompiled headers
 * @param arguments the file's own arguments; the whole command if {@code common} is null
 * @param key a digest that changes whenever the object is compiled again
 */
record CompileCommand(String object, @Nullable CommonHeaders common, String arguments, String key) {
    /**
     * In {@code savedcmd_mm/rmap.o := DIR/cached-headers gcc -O2 -c -o mm/rmap.o mm/rmap.c}, group 1 is {@code gcc -O2}
     * and group 2 is {@code mm/rmap.c}.
     */
    private static final Pattern SAVED_COMMAND =
            Pattern.compile("\\S+ := \\S+/cached-headers ([^$\n]*) -c -o \\S+ (\\S+\\.c) *\n");
    /** The option that makes gcc write a dependency file, which a repeated command must not do. */
    private static final Pattern DEPENDENCY_OPTION = Pattern.compile("'?-Wp,-MMD,\\S+");

    /** With these, line numbers or unused code can affect the object in ways that pagetwin does not analyse. */
    private static final Pattern UNSUPPORTED_OPTION =
            Pattern.compile(" -(fsanitize=|fprofile|flto|fplugin|fkeep-|fno-toplevel-reorder|gsplit-dwarf|O0)");

    /** The headers are precompiled once for each distinct value of this record. */
    record CommonHeaders(String compiler, String includes) {}

    /**
     * Empty if the object can never be reused: it is not from a C file, has an unsupported option, or gave a warning,
     * whose saved line numbers could become wrong.
     */
    static Optional<CompileCommand> of(Workspace workspace, String object, String commandFileText) throws IOException {
        KbuildTarget target = new KbuildTarget(workspace.objects().resolve(object));
        Matcher saved = SAVED_COMMAND.matcher(commandFileText);
        boolean isSupportedCommand =
                saved.lookingAt() && !UNSUPPORTED_OPTION.matcher(saved.group()).find();
        if (!isSupportedCommand || !wasBuiltWithoutWarnings(target)) {
            return Optional.empty();
        }
        CommonHeaders common = null;
        String arguments = saved.group(1) + " " + saved.group(2);
        // With precompiled headers, cached-headers writes a small header OBJECT.names, which the object then depends
        // on.
        boolean usedPrecompiledHeaders = commandFileText.contains(Directories.name(target.namesFile()));
        if (usedPrecompiledHeaders) {
            // That header starts with three comment lines, which record the parts of the command.
            List<String> comments = StateFiles.read(target.namesFile())
                    .lines()
                    .map(line -> line.replaceFirst("^// ", ""))
                    .toList();
            String compilerWithFlags = comments.get(0);
            String includeOptions = comments.get(1);
            String ownArguments = comments.get(2);
            Path commonHeaders = workspace.directory().resolve("common-headers.h");
            common = new CommonHeaders(compilerWithFlags, includeOptions + " -include " + commonHeaders);
            arguments = "-include " + target.namesFile() + " " + ownArguments;
        }
        String key = Digest.of(
                saved.group(), Files.getLastModifiedTime(target.file()).toString());
        return Optional.of(new CompileCommand(
                object, common, DEPENDENCY_OPTION.matcher(arguments).replaceAll(""), key));
    }

    private static boolean wasBuiltWithoutWarnings(KbuildTarget target) throws IOException {
        return Files.exists(target.file())
                && Files.exists(target.warningsFile())
                && Files.size(target.warningsFile()) == 0;
    }

    /** Uses {@code -S}, because {@code -fsyntax-only} would miss the warnings about unused code. */
    String commandToShowWarnings() {
        return (common == null ? "" : common.compiler + " " + common.includes + " ") + arguments + " -S -o /dev/null";
    }
}
