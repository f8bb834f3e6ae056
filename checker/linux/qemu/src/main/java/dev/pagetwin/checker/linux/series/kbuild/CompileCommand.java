package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.series.kbuild.files.KbuildTarget;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The command with which an object was compiled, quoted for the shell, so that {@link Preprocessor} can repeat it. The
 * script {@code cached-headers}, which stands in for the compiler, may have used precompiled headers. The command then
 * has two parts: one that many files share, and the file's own arguments.
 *
 * @param object the path in the object directory
 * @param common the shared part; null if the object was compiled without precompiled headers
 * @param arguments the file's own arguments; the whole command if {@code common} is null
 * @param key a digest that changes whenever the object is compiled again
 */
record CompileCommand(String object, @Nullable CommonHeaders common, String arguments, String key) {
    /** The first line of a .cmd file. The groups are the compiler with its options, and the C file. */
    private static final Pattern SAVED_COMMAND =
            Pattern.compile("\\S+ := \\S+/cached-headers ([^$\n]*) -c -o \\S+ (\\S+\\.c) *\n");
    /** The option that makes gcc write a dependency file, which a repeated command must not do. */
    private static final Pattern DEPENDENCY_OPTION = Pattern.compile("'?-Wp,-MMD,\\S+");

    /** The options with which line numbers or dead code reach an object in ways that we do not follow. */
    private static final Pattern UNSUPPORTED_OPTION =
            Pattern.compile(" -(fsanitize=|fprofile|flto|fplugin|fkeep-|fno-toplevel-reorder|gsplit-dwarf|O0)");

    /**
     * One variant of the precompiled headers.
     *
     * @param compiler gcc and the flags that all users of the variant share
     * @param includes the options that read the headers
     */
    record CommonHeaders(String compiler, String includes) {}

    /**
     * Reads the command of an object. Returns empty if the object can never be reused: it is not from a C file, has an
     * unsupported option, or gave a warning, whose line numbers could go stale.
     *
     * @param commandFileText the text of the object's .cmd file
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
        if (commandFileText.contains(Directories.name(target.namesFile()))) {
            // cached-headers starts this file with three comments: the compiler with the shared flags, the -include
            // options, and the file's own arguments.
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

    /** The command that gives the compiler's errors and warnings. -fsyntax-only would miss those about unused code. */
    String diagnosticsCommand() {
        return (common == null ? "" : common.compiler + " " + common.includes + " ") + arguments + " -S -o /dev/null";
    }
}
