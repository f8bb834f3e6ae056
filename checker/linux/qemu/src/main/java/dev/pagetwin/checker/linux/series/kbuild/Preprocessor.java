package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.series.kbuild.CompileCommand.CommonHeaders;
import dev.pagetwin.checker.linux.series.reuse.MustCompile;
import dev.pagetwin.checker.linux.series.reuse.Preprocessed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs {@code gcc -E}, and caches the output. The common headers would be most of each file's output. So each
 * <em>variant</em> of them, one for each set of options, is preprocessed once, and the C files get only its macros.
 *
 * @param directory the cache, with gcc's output in {@code KEY.i} and its messages in {@code KEY.err}
 * @param versionKey identifies the kernel's sources and config
 */
record Preprocessor(Make make, Path directory, String versionKey) {
    /** Where gcc writes, relative to make's output directory. Complete files are then moved into the cache. */
    private static final String UNFINISHED = ".preprocessing/";

    /**
     * Keeps warnings from failing the run, and gives {@code __COUNTER__} a fixed value. As in the real build, gcc does
     * not track through which macros a token came.
     */
    private static final String OPTIONS = " -Wno-error -ftrack-macro-expansion=0 -D__COUNTER__=" + Preprocessed.COUNTER;

    private static final Pattern WARNING = Pattern.compile("warning: .*");

    /** The file name and line number are stripped from each warning. */
    record PreprocessorOutput(String code, List<String> warnings) {}

    private String codeKey(CommonHeaders common) {
        return Digest.of(versionKey, common.toString());
    }

    private String macrosKey(CommonHeaders common) {
        return codeKey(common) + ".macros";
    }

    static List<CommonHeaders> variants(List<CompileCommand> commands) {
        return commands.stream()
                .flatMap(command -> Stream.ofNullable(command.common()))
                .distinct()
                .toList();
    }

    void runOnCommonHeaders(List<CompileCommand> commands) throws IOException {
        List<String> shellCommands = new ArrayList<>();
        for (CommonHeaders common : variants(commands)) {
            String command = common.compiler() + " " + common.includes() + " -x c /dev/null";
            addUnlessCached(shellCommands, command, codeKey(common));
            // With -dM, gcc prints the macro definitions instead of the code.
            addUnlessCached(shellCommands, command + " -dM", macrosKey(common));
        }
        runAndCacheOutputs(shellCommands, "reading the common headers");
    }

    /** Call {@link #runOnCommonHeaders} first. */
    void runOnSources(List<CompileCommand> commands) throws IOException {
        List<CompileCommand> uncached = commands.stream()
                .filter(command -> !Files.exists(cachedOutput(command.key())))
                .toList();
        precompileMacros(variants(uncached));
        List<String> shellCommands = new ArrayList<>();
        for (CompileCommand command : uncached) {
            addUnlessCached(shellCommands, withMacrosInsteadOfCommonHeaders(command), command.key());
        }
        runAndCacheOutputs(shellCommands, "finding the users of the changed headers");
    }

    /** gcc loads a precompiled header quickly. */
    private void precompileMacros(List<CommonHeaders> variants) throws IOException {
        List<String> shellCommands = new ArrayList<>();
        for (CommonHeaders common : variants) {
            Path macros = cachedOutput(macrosKey(common));
            // The file is missing if gcc has failed on this variant. Then gcc fails on the variant's C files too.
            if (Files.exists(macros)) {
                Files.copy(macros, createUnfinishedDirectory().resolve(macroHeader(common)));
                // Given a header X.h, gcc writes X.h.gch beside it, and later loads that in its place.
                shellCommands.add(common.compiler() + OPTIONS + " -w " + UNFINISHED + macroHeader(common));
            }
        }
        make.runInParallel(shellCommands, "reading the common headers");
    }

    private static String withMacrosInsteadOfCommonHeaders(CompileCommand command) {
        CommonHeaders common = command.common();
        if (common == null) {
            // There is nothing to replace. For such a file, the arguments are the whole command, starting with gcc.
            return command.arguments();
        }
        // -dU makes gcc print the macros that the file uses. ChangedMacros reads that list.
        String includeMacros = " -dU -fpch-preprocess -include " + UNFINISHED + macroHeader(common);
        return common.compiler() + includeMacros + " " + command.arguments();
    }

    /** The name appears in the output that is compared, so it must not depend on the version of the sources. */
    private static String macroHeader(CommonHeaders common) {
        return Digest.of(common.toString()) + ".h";
    }

    /** A failure leaves no output. */
    private void addUnlessCached(List<String> shellCommands, String command, String key) {
        if (!Files.exists(cachedOutput(key))) {
            String stem = UNFINISHED + key;
            String outputs = " -E -o " + stem + ".i 2>" + stem + ".err";
            String onFailure = " || { rm -f " + stem + ".i; cat " + stem + ".err; false; }";
            shellCommands.add(command + OPTIONS + outputs + onFailure);
        }
    }

    /**
     * The {@code .err} files are moved first, so that even after an interruption each cached {@code .i} file has one.
     */
    private void runAndCacheOutputs(List<String> shellCommands, String phase) throws IOException {
        Path unfinishedDirectory = createUnfinishedDirectory();
        make.runInParallel(shellCommands, phase);
        Files.createDirectories(directory);
        for (String suffix : List.of(".err", ".i")) {
            for (Path file : Directories.filesBelow(unfinishedDirectory)) {
                if (file.toString().endsWith(suffix)) {
                    Files.move(file, directory.resolve(Directories.name(file)), StandardCopyOption.ATOMIC_MOVE);
                }
            }
        }
        Directories.delete(unfinishedDirectory);
    }

    private Path createUnfinishedDirectory() throws IOException {
        return Files.createDirectories(make.workspace().objects().resolve(UNFINISHED));
    }

    private Path cachedOutput(String key) {
        return directory.resolve(key + ".i");
    }

    void keepOnly(List<CompileCommand> commands) throws IOException {
        Set<String> keys = new HashSet<>();
        commands.forEach(command -> keys.add(command.key()));
        variants(commands).forEach(common -> keys.add(codeKey(common)));
        // The .i files go first, so that even after an interruption each .i file has its .err file.
        for (String suffix : List.of(".i", ".err")) {
            for (Path file : Directories.filesBelow(directory)) {
                if (file.toString().endsWith(suffix) && !keys.contains(nameWithoutSuffixes(file))) {
                    Files.delete(file);
                }
            }
        }
    }

    /** Returns KEY for both {@code KEY.i} and {@code KEY.macros.i}, so a variant's macros are kept with its code. */
    private static String nameWithoutSuffixes(Path file) {
        return Directories.name(file).split("\\.")[0];
    }

    PreprocessorOutput read(CompileCommand command) throws MustCompile {
        return read(command.key());
    }

    PreprocessorOutput read(CommonHeaders common) throws MustCompile {
        return read(codeKey(common));
    }

    String readMacros(CommonHeaders common) throws MustCompile {
        return read(macrosKey(common)).code();
    }

    private PreprocessorOutput read(String key) throws MustCompile {
        // The length is 0 if the file is missing, or if a crash of the host has left it empty.
        if (cachedOutput(key).toFile().length() == 0) {
            throw new MustCompile("the preprocessor fails");
        }
        Matcher warnings = WARNING.matcher(Directories.readLatin1(directory.resolve(key + ".err")));
        return new PreprocessorOutput(
                Directories.readLatin1(cachedOutput(key)),
                warnings.results().map(warning -> warning.group()).toList());
    }
}
