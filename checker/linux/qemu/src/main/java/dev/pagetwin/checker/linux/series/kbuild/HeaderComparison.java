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
 * Finds the object files that a change to headers does not affect, so that {@link HeaderObjects} can reuse them. It
 * compares the preprocessed source of each C file before and after the change:
 *
 * <ol>
 *   <li>Most files start with the same precompiled {@link CommonHeaders}, of which there are a few variants. Each
 *       variant is compared only once.
 *   <li>The rest of a file is preprocessed again only if the change may alter it.
 *   <li>The file's object is reusable if the declarations that it really uses are the same. Otherwise {@link
 *       TranslationUnit} throws {@link MustCompile}, with the reason.
 *   <li>Even unused code can give a new error or warning, so a few sample files are still compiled. Each declaration
 *       has a fingerprint, a hash of the declaration and of what it depends on. For each new fingerprint, one file that
 *       has it becomes a sample. If a sample fails, no object is reused.
 * </ol>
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
     * One variant of the common headers, before and after the change. It is created only if the change
     * leaves alone the declarations that every file uses.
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
     * A warning of the compiler, except that a macro is redefined. A redefinition is harmless here: it arises because a
     * file's own {@code pr_fmt} is defined after the common headers.
     */
    private static final Pattern WARNING = Pattern.compile("(?m)warning: (?!.* redefined$)");

    /** Holds the preprocessor's output before the change. */
    private final Preprocessor base;
    /** Runs the preprocessor on the sources after the change. */
    private final Preprocessor patched;

    private final ChangedHeaders headers;
    private final Preprocessed.Parser parser;

    /** The contents of each reusable object, by its path. */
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
     * Prepares the comparison. {@code base} must already have run, and the changed headers must be in the workspace.
     */
    HeaderComparison(Preprocessor base, Preprocessor patched, ChangedHeaders headers) {
        this.base = base;
        this.patched = patched;
        this.headers = headers;
        parser = new Preprocessed.Parser(headers::treePath);
    }

    /** Returns the contents of the objects that need no compiling, with their new line numbers. */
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
        // This call throws MustCompile if a declaration that every user needs has changed. Its result, the moved lines,
        // is computed for each object later.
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

    /** Whether a file's own part of the preprocessor's output may have changed. */
    private boolean mayOwnCodeDiffer(CompileCommand command, @Nullable CommonHeadersChange commonChange) {
        try {
            // A file that uses no common headers is always preprocessed again. Any other file is, if the changed macros
            // or headers may affect its old output.
            return commonChange == null
                    || commonChange.macros.mayAffect(base.read(command).code(), headers);
        } catch (MustCompile e) {
            // recordIfReusable() reads the same output again, and records the reason.
            return true;
        }
    }

    /**
     * Records a file's object as reusable, or throws if it is not. Also makes the file a sample if it has a new
     * fingerprint or a changed header that no earlier sample covers.
     *
     * @param wasPreprocessedAgain false if its old output still holds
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
        // Each changed header is checked at least once. Even the same tokens can give a new warning, for example about
        // their indentation.
        boolean readsUncheckedHeader = checkedHeaders.addAll(after.filesAmong(headers));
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
        // newCode is the same object as oldCode if the file was not preprocessed again. If the common headers also
        // declare the same names, the file's own fingerprints are unchanged, and only the headers can have new ones.
        if (commonChange.declaresSameNames && newCode == oldCode) {
            return commonChange.newFingerprints;
        }
        Set<Long> added = Fingerprints.of(commonChange.after.fingerprints, newCode)
                .newSince(Fingerprints.of(commonChange.before.fingerprints, oldCode));
        added.addAll(commonChange.newFingerprints);
        return added;
    }

    /** Parses the output after the change, and refuses it if the preprocessor's warnings have changed. */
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
