package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.series.kbuild.CompileCommand.CommonHeaders;
import dev.pagetwin.checker.linux.series.kbuild.Preprocessor.PreprocessorOutput;
import dev.pagetwin.checker.linux.series.reuse.ChangedHeaders;
import dev.pagetwin.checker.linux.series.reuse.ChangedMacros;
import dev.pagetwin.checker.linux.series.reuse.Fingerprints;
import dev.pagetwin.checker.linux.series.reuse.MovedLines;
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
 * Finds the objects that a change to headers does not affect: the declarations that their C file uses stay the same. To
 * save time, each variant of the {@link CommonHeaders} is compared once, and a file's <em>own code</em>, the rest, only
 * if it may differ. An unused declaration can still give an error or warning, so a few {@link SampleFiles} are
 * compiled.
 */
final class HeaderComparison {
    private record CommonHeadersChange(
            @Nullable TranslationUnit before,
            @Nullable TranslationUnit after,
            @Nullable ChangedMacros macros,
            SampleFiles.@Nullable CommonFingerprints fingerprints) {}

    /** For the files that do not start with the common headers. Only this instance has null components. */
    private static final CommonHeadersChange NO_COMMON_HEADERS = new CommonHeadersChange(null, null, null, null);

    private final Preprocessor oldPreprocessor;
    private final Preprocessor newPreprocessor;
    private final Make make;
    private final ChangedHeaders headers;
    private final Preprocessed.Parser parser;

    private final Map<String, byte[]> reusableObjects = new TreeMap<>();
    /** Keyed by the object's path. */
    private final Map<String, String> reasons = new TreeMap<>();

    private final SampleFiles samples = new SampleFiles();

    HeaderComparison(Preprocessor oldPreprocessor, Preprocessor newPreprocessor, ChangedHeaders headers) {
        this.oldPreprocessor = oldPreprocessor;
        this.newPreprocessor = newPreprocessor;
        this.make = newPreprocessor.make();
        this.headers = headers;
        parser = new Preprocessed.Parser(headers::treePath);
    }

    /** Returns the contents of each reusable object by its path, with line numbers corrected for the new headers. */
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

    List<String> reasonsToCompile() {
        return reasons.entrySet().stream()
                .map(reason -> reason.getKey() + ": " + reason.getValue())
                .toList();
    }

    /** @throws MustCompile if the change affects every file that uses this variant */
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
        return new CommonHeadersChange(before, after, macros, SampleFiles.CommonFingerprints.of(oldCode, newCode));
    }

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

    /** @throws MustCompile if the change affects the object */
    private void reuseIfUnaffected(
            CompileCommand command, CommonHeadersChange common, Preprocessed oldCode, Preprocessed newCode)
            throws MustCompile {
        TranslationUnit before = TranslationUnit.of(common.before, oldCode);
        TranslationUnit after = TranslationUnit.of(common.after, newCode);
        byte[] object = Directories.readBytes(make.workspace().objects().resolve(command.object()));
        MovedLines movedLines = after.requireSameCodeAs(before, headers);
        byte[] withNewLineNumbers = movedLines.applyTo(object);
        reusableObjects.put(command.object(), withNewLineNumbers);

        Set<Long> changedDeclarations = SampleFiles.newFingerprints(common.fingerprints, oldCode, newCode);
        samples.offer(command.commandToShowWarnings(), after.changedHeadersRead(headers), changedDeclarations);
    }

    private void recordMustCompile(CompileCommand command, MustCompile cause) {
        reasons.put(command.object(), String.valueOf(cause.getMessage()));
    }

    /** After an error or a warning, no object is reusable. */
    private void compileSamples() throws IOException {
        MakeOutput output = make.runInParallel(samples.commands(), "checking the changed headers");
        if (output.status() != 0 || SampleFiles.hasWarning(output.text())) {
            reusableObjects.keySet().forEach(object -> reasons.put(object, "the headers give an error or a warning"));
            reusableObjects.clear();
        }
    }

    private Preprocessed parseChanged(PreprocessorOutput old, PreprocessorOutput changed) throws MustCompile {
        if (!changed.warnings().equals(old.warnings())) {
            throw new MustCompile("the preprocessor warns");
        }
        return parse(changed);
    }

    private Preprocessed parse(PreprocessorOutput output) throws MustCompile {
        return parser.parse(output.code());
    }

    /**
     * Chooses a few C files to compile although their objects are reusable, since an unused declaration can still give
     * an error or warning. They cover each new fingerprint, and each changed header: indentation alone can give a
     * warning.
     */
    private static final class SampleFiles {
        /**
         * Ignores redefined macros, which are our own doing: we put the common headers before a file's {@code pr_fmt}.
         */
        private static final Pattern WARNING = Pattern.compile("(?m)warning: (?!.* redefined$)");

        private final Set<Long> coveredFingerprints = new HashSet<>();
        private final Set<String> coveredHeaders = new HashSet<>();

        private final List<String> commands = new ArrayList<>();

        record CommonFingerprints(Fingerprints before, Fingerprints after, Set<Long> added, boolean declaresSameNames) {
            public static CommonFingerprints of(Preprocessed oldCode, Preprocessed newCode) {
                Fingerprints before = Fingerprints.of(/* prefix= */ null, oldCode);
                Fingerprints after = Fingerprints.of(/* prefix= */ null, newCode);
                return new CommonFingerprints(before, after, after.newSince(before), after.declaresSameAs(before));
            }
        }

        void offer(String command, Set<String> changedHeaders, Set<Long> fingerprints) {
            boolean addsHeader = coveredHeaders.addAll(changedHeaders);
            boolean addsFingerprint = coveredFingerprints.addAll(fingerprints);
            if (addsHeader || addsFingerprint) {
                commands.add(command);
            }
        }

        /**
         * {@code common} is null for a file without the common headers. For unchanged code, pass {@code oldCode} as
         * {@code newCode}.
         */
        static Set<Long> newFingerprints(
                @Nullable CommonFingerprints common, Preprocessed oldCode, Preprocessed newCode) {
            if (common == null) {
                return Fingerprints.of(/* prefix= */ null, newCode)
                        .newSince(Fingerprints.of(/* prefix= */ null, oldCode));
            }
            // The same code has the same fingerprints if the headers before it declare the same names.
            if (newCode == oldCode && common.declaresSameNames) {
                return common.added;
            }
            Set<Long> added = Fingerprints.of(common.after, newCode).newSince(Fingerprints.of(common.before, oldCode));
            added.addAll(common.added);
            return added;
        }

        List<String> commands() {
            return commands;
        }

        static boolean hasWarning(String compilerOutput) {
            return WARNING.matcher(compilerOutput).find();
        }
    }
}
