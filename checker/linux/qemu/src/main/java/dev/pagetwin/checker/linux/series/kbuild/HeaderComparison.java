package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.series.kbuild.CompileCommand.CommonHeaders;
import dev.pagetwin.checker.linux.series.kbuild.Preprocessor.PreprocessorOutput;
import dev.pagetwin.checker.linux.series.reuse.ChangedHeaders;
import dev.pagetwin.checker.linux.series.reuse.ChangedMacros;
import dev.pagetwin.checker.linux.series.reuse.Fingerprints;
import dev.pagetwin.checker.linux.series.reuse.MustCompile;
import dev.pagetwin.checker.linux.series.reuse.Preprocessed;
import dev.pagetwin.checker.linux.series.reuse.TranslationUnit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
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
 * <p>A changed declaration can give a new error or warning even if no object uses it. To notice that, a few
 * <em>sample</em> files are still compiled. If a sample gives an error or a warning, no object is reused.
 *
 * <p>The samples are chosen by <em>fingerprints</em>. A declaration's fingerprint is a hash of its text and of the
 * declarations that it depends on. Each fingerprint that exists only after the change must occur in some sample.
 */
final class HeaderComparison {
    /** The common headers, parsed, either before or after the change. */
    private record ParsedHeaders(TranslationUnit unit, Fingerprints fingerprints) {
        static ParsedHeaders of(Preprocessed code) {
            return new ParsedHeaders(
                    TranslationUnit.of(/* prefix= */ null, code), Fingerprints.of(/* prefix= */ null, code));
        }
    }

    /**
     * One variant of the common headers, before and after the change. If the change affects every file that uses the
     * variant, {@link #compareCommonHeaders} throws instead of creating this record.
     *
     * @param macros the macros that differ before and after the change
     * @param newFingerprints the fingerprints that the headers have only after the change
     * @param declaresSameNames whether the headers declare the same names in the same way before and after
     */
    private record CommonHeadersChange(
            ParsedHeaders before,
            ParsedHeaders after,
            ChangedMacros macros,
            Set<Long> newFingerprints,
            boolean declaresSameNames) {}

    /**
     * Matches a compiler warning, unless it is about a redefined macro. Those warnings are our own doing: a C file
     * normally defines {@code pr_fmt} before its includes, but we put the common headers first, and they define it too.
     */
    private static final Pattern WARNING = Pattern.compile("(?m)warning: (?!.* redefined$)");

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
    /** The new fingerprints that one of the {@link #sampleCommands} covers. */
    private final Set<Long> checkedFingerprints = new HashSet<>();
    /** The changed headers that one of the {@link #sampleCommands} reads. */
    private final Set<String> checkedHeaders = new HashSet<>();
    /** The compiler commands of the sample files, which are compiled only to show errors and warnings. */
    private final List<String> sampleCommands = new ArrayList<>();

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
        // Compile the sample files, which shows new errors and warnings in code that no object uses.
        MakeOutput output = patched.make().runInParallel(sampleCommands, "checking the changed headers");
        if (output.status() != 0 || WARNING.matcher(output.text()).find()) {
            reusableObjects.keySet().forEach(object -> reasons.put(object, "the headers give an error or a warning"));
            reusableObjects.clear();
        }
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
        ParsedHeaders before = ParsedHeaders.of(parse(old));
        ParsedHeaders after = ParsedHeaders.of(parseChanged(old, patched.read(common)));
        // We call movedSince() only as a check, and ignore its result. It throws MustCompile if the change alters a
        // declaration that affects every file with these headers.
        after.unit.movedSince(before.unit, headers);
        ChangedMacros macros = new ChangedMacros(base.macros(common), patched.macros(common));
        return new CommonHeadersChange(
                before,
                after,
                macros,
                after.fingerprints.newSince(before.fingerprints),
                after.fingerprints.declaresSameAs(before.fingerprints));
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
                recordIfReusable(command, commonChange, outdated.contains(command));
            } catch (MustCompile e) {
                recordMustCompile(command, e);
            }
        }
    }

    /** Whether a file's own code, the part after the common headers, may now give another preprocessor output. */
    private boolean mayOwnCodeDiffer(CompileCommand command, @Nullable CommonHeadersChange commonChange) {
        try {
            // A file without common headers must always be preprocessed again. For other files, we check whether the
            // changed macros or headers may affect the old output.
            return commonChange == null
                    || commonChange.macros.mayAffect(base.read(command).code(), headers);
        } catch (MustCompile e) {
            // The old output is unusable. recordIfReusable() will get the same exception, and its reason is recorded
            // then.
            return true;
        }
    }

    /**
     * Records a file's object as reusable, or throws if it is not. Also makes the file a sample if it has a new
     * fingerprint or a changed header that no earlier sample covers.
     *
     * @param wasPreprocessedAgain false if the change cannot alter the file's own code, so that the old output is used
     * @throws MustCompile if the change affects the object
     */
    private void recordIfReusable(
            CompileCommand command, @Nullable CommonHeadersChange commonChange, boolean wasPreprocessedAgain)
            throws MustCompile {
        PreprocessorOutput old = base.read(command);
        Preprocessed oldCode = parse(old);
        Preprocessed newCode = wasPreprocessedAgain ? parseChanged(old, patched.read(command)) : oldCode;
        TranslationUnit before = TranslationUnit.of(commonChange == null ? null : commonChange.before.unit, oldCode);
        TranslationUnit after = TranslationUnit.of(commonChange == null ? null : commonChange.after.unit, newCode);
        byte[] object =
                Directories.readBytes(patched.make().workspace().objects().resolve(command.object()));
        // movedSince() throws if a used declaration has changed. If the declarations have only moved, applyTo()
        // corrects the line numbers in the object.
        byte[] withNewLineNumbers = after.movedSince(before, headers).applyTo(object);
        reusableObjects.put(command.object(), withNewLineNumbers);

        Set<Long> fingerprints = newFingerprints(commonChange, oldCode, newCode);
        // Each changed header must be read by some sample, even if it has no new fingerprint: a change of indentation
        // alone can give a warning. Below, addAll() returns true if this file has something that no sample has yet.
        boolean readsUncheckedHeader = checkedHeaders.addAll(after.changedHeadersRead(headers));
        boolean hasUncheckedDeclaration = checkedFingerprints.addAll(fingerprints);
        if (hasUncheckedDeclaration || readsUncheckedHeader) {
            sampleCommands.add(command.diagnosticsCommand());
        }
    }

    /** Returns the fingerprints that a file has after the change, and did not have before. */
    private static Set<Long> newFingerprints(
            @Nullable CommonHeadersChange commonChange, Preprocessed oldCode, Preprocessed newCode) {
        if (commonChange == null) {
            return Fingerprints.of(/* prefix= */ null, newCode).newSince(Fingerprints.of(/* prefix= */ null, oldCode));
        }
        // If the file's own code is unchanged, and the common headers still declare the same names, then the file's own
        // fingerprints are unchanged too. Only the common headers can have new ones.
        boolean keptOldOutput = newCode == oldCode;
        if (commonChange.declaresSameNames && keptOldOutput) {
            return commonChange.newFingerprints;
        }
        Set<Long> added = Fingerprints.of(commonChange.after.fingerprints, newCode)
                .newSince(Fingerprints.of(commonChange.before.fingerprints, oldCode));
        added.addAll(commonChange.newFingerprints);
        return added;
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
