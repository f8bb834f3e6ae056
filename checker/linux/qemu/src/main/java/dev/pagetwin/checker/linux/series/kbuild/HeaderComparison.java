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
 * Finds the object files that a change to headers does not affect, so that {@link HeaderObjects} can reuse them without
 * compiling. It compares the preprocessed source of each C file before and after the change:
 *
 * <ol>
 *   <li>Most C files start with the same precompiled {@link CommonHeaders}. These exist in a few <em>variants</em>, one
 *       for each set of compiler flags. Each variant is compared only once.
 *   <li>The rest of a C file, its <em>own code</em>, is preprocessed again only if the change may alter it.
 *   <li>The file's object is reusable if the declarations that it really uses are the same. Otherwise {@link
 *       TranslationUnit} throws {@link MustCompile}, with the reason.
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
     * @param fingerprints needed only to choose the sample files
     */
    private record CommonHeadersChange(
            TranslationUnit before, TranslationUnit after, ChangedMacros macros, CommonFingerprints fingerprints) {}

    /** Holds the preprocessor's output before the change. */
    private final Preprocessor base;
    /** Runs the preprocessor on the sources after the change. */
    private final Preprocessor patched;

    private final ChangedHeaders headers;
    private final Preprocessed.Parser parser;

    /** The contents of each reusable object file, by its path. */
    private final Map<String, byte[]> reusableObjects = new TreeMap<>();
    /** Why each object that is not reusable must be compiled, by its path. */
    private final Map<String, String> reasons = new TreeMap<>();

    private final SampleFiles samples = new SampleFiles();

    /**
     * Prepares the comparison. {@code base} must already have preprocessed the old sources. The changed headers must
     * have been copied into the source tree that {@code patched} reads.
     */
    HeaderComparison(Preprocessor base, Preprocessor patched, ChangedHeaders headers) {
        this.base = base;
        this.patched = patched;
        this.headers = headers;
        parser = new Preprocessed.Parser(headers::treePath);
    }

    /**
     * Returns the contents of each object file that needs no compiling, by its path. If the change has moved lines of a
     * header, the line numbers in these contents are already corrected.
     */
    Map<String, byte[]> findReusable(List<CompileCommand> commands) throws IOException {
        patched.runOnCommonHeaders(commands);
        for (CommonHeaders common : Preprocessor.variants(commands)) {
            List<CompileCommand> users = commands.stream()
                    .filter(command -> Objects.equals(common, command.common()))
                    .toList();
            try {
                compareAll(users, compareCommonHeaders(common));
            } catch (MustCompile e) {
                users.forEach(command -> recordMustCompile(command, e));
            }
        }
        List<CompileCommand> withoutCommonHeaders =
                commands.stream().filter(command -> command.common() == null).toList();
        compareAll(withoutCommonHeaders, /* commonChange= */ null);
        compileSamples();
        return reusableObjects;
    }

    /** Says for each object that is not reusable why it must be compiled. */
    List<String> reasonsToCompile() {
        return reasons.entrySet().stream()
                .map(reason -> reason.getKey() + ": " + reason.getValue())
                .toList();
    }

    /** Records why a file's object must be compiled. */
    private void recordMustCompile(CompileCommand command, MustCompile cause) {
        reasons.put(command.object(), String.valueOf(cause.getMessage()));
    }

    /**
     * Compares one variant of the common headers.
     *
     * @throws MustCompile if the change affects every file that uses this variant
     */
    private CommonHeadersChange compareCommonHeaders(CommonHeaders common) throws MustCompile {
        PreprocessorOutput old = base.read(common);
        Preprocessed oldCode = parse(old);
        Preprocessed newCode = parseChanged(old, patched.read(common));
        TranslationUnit before = TranslationUnit.of(/* prefix= */ null, oldCode);
        TranslationUnit after = TranslationUnit.of(/* prefix= */ null, newCode);
        after.requireOnlyMovedSince(before, headers);
        ChangedMacros macros = new ChangedMacros(base.macros(common), patched.macros(common));
        return new CommonHeadersChange(before, after, macros, CommonFingerprints.of(oldCode, newCode));
    }

    /** Compares files that share a variant of the common headers, or that use none if {@code commonChange} is null. */
    private void compareAll(List<CompileCommand> commands, @Nullable CommonHeadersChange commonChange)
            throws IOException {
        List<CompileCommand> outdated = commands.stream()
                .filter(command -> mayOwnCodeDiffer(command, commonChange))
                .toList();
        patched.runOnSources(outdated);
        for (CompileCommand command : commands) {
            patched.make().progress().reportPhase("finding the users of the changed headers");
            try {
                recordReusable(command, commonChange, outdated.contains(command));
            } catch (MustCompile e) {
                recordMustCompile(command, e);
            }
        }
    }

    /** Whether a file's own code, the part after the common headers, may now give another preprocessor output. */
    private boolean mayOwnCodeDiffer(CompileCommand command, @Nullable CommonHeadersChange commonChange) {
        if (commonChange == null) {
            return true;
        }
        try {
            return commonChange.macros.mayAffect(base.read(command).code(), headers);
        } catch (MustCompile e) {
            // The old output is unusable. recordReusable() will fail in the same way, and the reason is recorded then.
            return true;
        }
    }

    /**
     * Records a file's object as reusable, and offers the file as a sample.
     *
     * @param wasPreprocessedAgain false if the change cannot alter the file's own code, so that the old output is used
     * @throws MustCompile if the change affects the object
     */
    private void recordReusable(
            CompileCommand command, @Nullable CommonHeadersChange commonChange, boolean wasPreprocessedAgain)
            throws MustCompile {
        PreprocessorOutput old = base.read(command);
        Preprocessed oldCode = parse(old);
        Preprocessed newCode = wasPreprocessedAgain ? parseChanged(old, patched.read(command)) : oldCode;
        TranslationUnit before = TranslationUnit.of(commonChange == null ? null : commonChange.before, oldCode);
        TranslationUnit after = TranslationUnit.of(commonChange == null ? null : commonChange.after, newCode);
        byte[] object =
                Directories.readBytes(patched.make().workspace().objects().resolve(command.object()));
        MovedLines movedLines = after.requireOnlyMovedSince(before, headers);
        byte[] withNewLineNumbers = movedLines.applyTo(object);
        reusableObjects.put(command.object(), withNewLineNumbers);

        Set<Long> newFingerprints =
                SampleFiles.newFingerprints(commonChange == null ? null : commonChange.fingerprints, oldCode, newCode);
        samples.offer(command.diagnosticsCommand(), after.changedHeadersRead(headers), newFingerprints);
    }

    /** Compiles the sample files. If they give an error or a warning, no object is reusable after all. */
    private void compileSamples() throws IOException {
        MakeOutput output = patched.make().runInParallel(samples.commands(), "checking the changed headers");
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
