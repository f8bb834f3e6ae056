package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * How cached-headers has compiled an object, in words for the shell.
 *
 * @param object the path in the object directory
 * @param arguments what follows the common headers' command; without those headers, the whole command
 * @param key changes whenever the object is compiled again
 */
record CompileCommand(String object, @Nullable CommonHeaders common, String arguments, String key) {
    private static final Pattern SAVED =
            Pattern.compile("\\S+ := \\S+/cached-headers ([^$\n]*) -c -o \\S+ (\\S+\\.c) *\n");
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
     * Returns the command of an object, if that is a C file which could be reused. Warnings have line numbers, so an
     * object with any is not.
     *
     * @param record the text of the object's .cmd file
     */
    static Optional<CompileCommand> of(Workspace workspace, String object, String record) throws IOException {
        KbuildTarget target = new KbuildTarget(workspace.objects().resolve(object));
        Matcher saved = SAVED.matcher(record);
        if (!saved.lookingAt()
                || UNSUPPORTED_OPTION.matcher(saved.group()).find()
                || !Files.exists(target.file())
                || !Files.exists(target.warningsFile())
                || Files.size(target.warningsFile()) > 0) {
            return Optional.empty();
        }
        CommonHeaders common = null;
        String arguments = saved.group(1) + " " + saved.group(2);
        if (record.contains(Directories.name(target.namesFile()))) {
            List<String> comments = StateFiles.read(target.namesFile())
                    .lines()
                    .map(line -> line.replaceFirst("^// ", ""))
                    .toList();
            common = new CommonHeaders(
                    comments.get(0),
                    comments.get(1) + " -include " + workspace.directory().resolve("common-headers.h"));
            arguments = "-include " + target.namesFile() + " " + comments.get(2);
        }
        String key = Digest.of(
                saved.group(), Files.getLastModifiedTime(target.file()).toString());
        return Optional.of(new CompileCommand(
                object, common, DEPENDENCY_OPTION.matcher(arguments).replaceAll(""), key));
    }

    /** The command that gives the compiler's errors and warnings. -fsyntax-only would miss those about unused code. */
    String diagnosticsCommand() {
        return (common == null ? "" : common.compiler + " " + common.includes + " ") + arguments + " -S -o /dev/null";
    }
}
