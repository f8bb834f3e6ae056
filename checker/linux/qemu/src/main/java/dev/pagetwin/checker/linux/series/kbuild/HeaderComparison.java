package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.series.kbuild.CompileCommand.CommonHeaders;
import dev.pagetwin.checker.linux.series.kbuild.Preprocessor.PreprocessorOutput;
import dev.pagetwin.checker.linux.series.reuse.ChangedHeaders;
import dev.pagetwin.checker.linux.series.reuse.ChangedMacros;
import dev.pagetwin.checker.linux.series.reuse.MovedLines;
import dev.pagetwin.checker.linux.series.reuse.MustCompile;
import dev.pagetwin.checker.linux.series.reuse.Preprocessed;
import dev.pagetwin.checker.linux.series.reuse.SampleFiles;
import dev.pagetwin.checker.linux.series.reuse.SampleFiles.CommonFingerprints;
import dev.pagetwin.checker.linux.series.reuse.TranslationUnit;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the object files that a change to headers does not affect, so that {@link HeaderSetBuilder} can reuse them
 * without compiling. An object is reusable if the declarations that its C file really uses are the same before and
 * after the change. Any step that finds a reason against reuse throws {@link MustCompile}, and we record that reason.
 *
 * <p>To save time, a preprocessed C file is compared in two parts:
 *
 * <ol>
 *   <li>The {@link CommonHeaders}, with which most C files start. These exist in a few <em>variants</em>, one for each
 *       set of compiler flags. Each variant is compared only once.
 *   <li>The rest of the file, its <em>own code</em>. It is preprocessed again only if the change may alter it.
 * </ol>
 *
 * <p>A changed declaration can give a new error or warning even if no object uses it. To notice that, a few {@link
 * SampleFiles} are still compiled. If they give an error or a warning, no object is reused.
 */
final class HeaderComparison {
    /**
     * One variant of the common headers, before and after the change.
     *
     * @param macros the macros that differ before and after the change
     * @param fingerprints hashes of the declarations, by which {@link SampleFiles} sees which of them have changed
     */
    private record CommonHeadersChange(
            @Nullable TranslationUnit before,
            @Nullable TranslationUnit after,
            @Nullable ChangedMacros macros,
            @Nullable CommonFingerprints fingerprints) {}

    /** For the files that do not start with the common headers. Only this instance has null components. */
    private static final CommonHeadersChange NO_COMMON_HEADERS = new CommonHeadersChange(null, null, null, null);

    private final Preprocessor oldPreprocessor;
    private final Preprocessor newPreprocessor;
    private final Make make;
    private final ChangedHeaders headers;
    private final Preprocessed.Parser parser;

    /** The contents of each reusable object file, by its path. */
    private final Map<String, byte[]> reusableObjects = new TreeMap<>();
    /** Why each object that is not reusable must be compiled, by its path. */
    private final Map<String, String> reasons = new TreeMap<>();

    private final SampleFiles samples = new SampleFiles();

    /**
     * Prepares the comparison.
     *
     * @param oldPreprocessor has already run on the sources before the change, and holds its output
     * @param newPreprocessor reads a source tree into which the changed headers have been copied
     */
    HeaderComparison(Preprocessor oldPreprocessor, Preprocessor newPreprocessor, ChangedHeaders headers) {
        this.oldPreprocessor = oldPreprocessor;
        this.newPreprocessor = newPreprocessor;
        this.make = newPreprocessor.make();
        this.headers = headers;
        parser = new Preprocessed.Parser(headers::treePath);
    }

    /**
     * Returns the contents of each object file that needs no compiling, by its path. If the change has moved lines of a
     * header, the line numbers in these contents are already corrected.
     */
    Map<String, byte[]> findReusable(List<CompileCommand> commands) throws IOException {
        newPreprocessor.runOnCommonHeaders(commands);
        for (CommonHeaders variant : Preprocessor.variants(commands)) {
            List<CompileCommand> users = commands.stream()
                    .filter(command -> Objects.equals(variant, command.common()))
                    .toList();
            try {
                compareFiles(users, compareCommonHeaders(variant));
            } catch (MustCompile e) {
                users.forEach(command -> recordMustCompile(command, e));
            }
        }
        List<CompileCommand> withoutCommonHeaders =
                commands.stream().filter(command -> command.common() == null).toList();
        compareFiles(withoutCommonHeaders, NO_COMMON_HEADERS);
        compileSamples();
        return reusableObjects;
    }

    /** Says for each object that is not reusable why it must be compiled. */
    List<String> reasonsToCompile() {
        return reasons.entrySet().stream()
                .map(reason -> reason.getKey() + ": " + reason.getValue())
                .toList();
    }

    /**
     * Compares one variant of the common headers.
     *
     * @throws MustCompile if the change affects every file that uses this variant
     */
    private CommonHeadersChange compareCommonHeaders(CommonHeaders variant) throws MustCompile {
        PreprocessorOutput old = oldPreprocessor.read(variant);
        Preprocessed oldCode = parse(old);
        Preprocessed newCode = parseChanged(old, newPreprocessor.read(variant));
        // No code comes before the common headers, so they have no prefix.
        TranslationUnit before = TranslationUnit.of(/* prefix= */ null, oldCode);
        TranslationUnit after = TranslationUnit.of(/* prefix= */ null, newCode);
        after.requireSameCodeAs(before, headers);
        ChangedMacros macros =
                new ChangedMacros(oldPreprocessor.readMacros(variant), newPreprocessor.readMacros(variant));
        return new CommonHeadersChange(before, after, macros, CommonFingerprints.of(oldCode, newCode));
    }

    /** Decides for each of these files, which start with the same headers, whether its object is reusable. */
    private void compareFiles(List<CompileCommand> commands, CommonHeadersChange common) throws IOException {
        List<CompileCommand> outdated = commands.stream()
                .filter(command -> mayOwnCodeDiffer(command, common))
                .toList();
        newPreprocessor.runOnSources(outdated);
        for (CompileCommand command : commands) {
            make.progress().reportPhase("finding the users of the changed headers");
            try {
                PreprocessorOutput old = oldPreprocessor.read(command);
                Preprocessed oldCode = parse(old);
                Preprocessed newCode =
                        outdated.contains(command) ? parseChanged(old, newPreprocessor.read(command)) : oldCode;
                reuseIfUnaffected(command, common, oldCode, newCode);
            } catch (MustCompile e) {
                recordMustCompile(command, e);
            }
        }
    }

    /** Whether a file's own code, the part after the common headers, may now give another preprocessor output. */
    private boolean mayOwnCodeDiffer(CompileCommand command, CommonHeadersChange common) {
        ChangedMacros changedMacros = common.macros;
        if (changedMacros == null) {
            // Without common headers, the whole file is its own code.
            return true;
        }
        try {
            return changedMacros.mayAffect(oldPreprocessor.read(command).code(), headers);
        } catch (MustCompile _) {
            // The old output is unusable. compareFiles() will fail in the same way, and record the reason.
            return true;
        }
    }

    /**
     * Compares a file before and after the change, given its own code, and records its object as reusable.
     *
     * @throws MustCompile if the change affects the object
     */
    private void reuseIfUnaffected(
            CompileCommand command, CommonHeadersChange common, Preprocessed oldCode, Preprocessed newCode)
            throws MustCompile {
        TranslationUnit before = TranslationUnit.of(common.before, oldCode);
        TranslationUnit after = TranslationUnit.of(common.after, newCode);
        byte[] object = Directories.readBytes(make.workspace().objects().resolve(command.object()));
        MovedLines movedLines = after.requireSameCodeAs(before, headers);
        byte[] withNewLineNumbers = movedLines.applyTo(object);
        reusableObjects.put(command.object(), withNewLineNumbers);

        // The file becomes a sample if it has a changed declaration or header that no earlier sample has.
        Set<Long> changedDeclarations = SampleFiles.newFingerprints(common.fingerprints, oldCode, newCode);
        samples.offer(command.commandToShowWarnings(), after.changedHeadersRead(headers), changedDeclarations);
    }

    private void recordMustCompile(CompileCommand command, MustCompile cause) {
        reasons.put(command.object(), String.valueOf(cause.getMessage()));
    }

    /** Compiles the sample files. If they give an error or a warning, no object is reusable after all. */
    private void compileSamples() throws IOException {
        MakeOutput output = make.runInParallel(samples.commands(), "checking the changed headers");
        if (output.status() != 0 || SampleFiles.hasWarning(output.text())) {
            reusableObjects.keySet().forEach(object -> reasons.put(object, "the headers give an error or a warning"));
            reusableObjects.clear();
        }
    }

    /** Parses the output after the change. Throws {@link MustCompile} if the preprocessor's warnings have changed. */
    private Preprocessed parseChanged(PreprocessorOutput old, PreprocessorOutput changed) throws MustCompile {
        if (!changed.warnings().equals(old.warnings())) {
            throw new MustCompile("the preprocessor warns");
        }
        return parse(changed);
    }

    private Preprocessed parse(PreprocessorOutput output) throws MustCompile {
        return parser.parse(output.code());
    }
}
