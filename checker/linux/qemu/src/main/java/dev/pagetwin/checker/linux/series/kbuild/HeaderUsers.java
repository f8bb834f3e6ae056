package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.series.kbuild.CompileCommand.CommonHeaders;
import dev.pagetwin.checker.linux.series.kbuild.Preprocessor.Printed;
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
 * compares the preprocessed source of each C file before and after the change.
 *
 * <p>Most files start with the same precompiled {@link CommonHeaders}, of which there are a few variants. The part of a
 * file's preprocessed source that comes from them is its <em>prefix</em>. Each variant is compared only once. The rest
 * of the source is the file's <em>own part</em>, which is preprocessed again only if the change may alter it. The
 * file's object is reusable if the declarations that it really uses are the same; {@link TranslationUnit} decides that.
 *
 * <p>Even unused code can give a new error or warning. So a few files are still compiled, as <em>checks</em>. Each
 * declaration has a <em>fingerprint</em>, a hash of the declaration and of what it depends on. For each new
 * fingerprint, one file that has it becomes a check. If a check fails, no object is reused.
 *
 * <p>The exception {@link MustCompile} means that an object cannot be reused, and its message says why. A {@link
 * CompileCommand} stands for one C file, and {@code Printed} is what the preprocessor has printed for a file.
 */
final class HeaderUsers {
    /** The common headers, parsed, either before or after the change. */
    private record Side(TranslationUnit unit, Fingerprints fingerprints) {
        static Side of(Preprocessed code) {
            return new Side(TranslationUnit.of(/* prefix= */ null, code), Fingerprints.of(/* prefix= */ null, code));
        }
    }

    /**
     * One variant of the common headers, before and after the change. It is created only if the change
     * leaves alone the declarations that every file uses.
     *
     * @param macros the macros that differ between the sides
     * @param newFingerprints the fingerprints that only the side after the change has
     * @param sameNames whether both sides declare the same names in the same way
     */
    private record Prefix(
            Side before, Side after, ChangedMacros macros, Set<Long> newFingerprints, boolean sameNames) {}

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
    private final Map<String, byte[]> reusable = new TreeMap<>();
    /** Why each object that is not reusable must be compiled, by its path. */
    private final Map<String, String> reasons = new TreeMap<>();
    /** The new fingerprints that one of the {@link #checks} covers. */
    private final Set<Long> checkedFingerprints = new HashSet<>();
    /** The changed headers that one of the {@link #checks} reads. */
    private final Set<String> checkedHeaders = new HashSet<>();
    /** The compiler commands of the checks. */
    private final List<String> checks = new ArrayList<>();

    /**
     * Prepares the comparison. {@code base} must already have run, and the changed headers must be in the workspace.
     */
    HeaderUsers(Preprocessor base, Preprocessor patched, ChangedHeaders headers) {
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
                compareAll(users, comparePrefix(common));
            } catch (MustCompile e) {
                users.forEach(command -> reject(command, e));
            }
        }
        List<CompileCommand> withoutCommonHeaders =
                commands.stream().filter(command -> command.common() == null).toList();
        compareAll(withoutCommonHeaders, /* prefix= */ null);
        // Run the checks.
        MakeOutput output = patched.make().runAll(checks, "checking the changed headers");
        if (output.status() != 0 || WARNING.matcher(output.text()).find()) {
            reusable.keySet().forEach(object -> reasons.put(object, "the headers give an error or a warning"));
            reusable.clear();
        }
        return reusable;
    }

    /** Says for each object that is not reusable why it must be compiled. */
    List<String> reasons() {
        return reasons.entrySet().stream()
                .map(reason -> reason.getKey() + ": " + reason.getValue())
                .toList();
    }

    /** Records why a file's object must be compiled. */
    private void reject(CompileCommand command, MustCompile cause) {
        reasons.put(command.object(), String.valueOf(cause.getMessage()));
    }

    /**
     * Compares one variant of the common headers.
     *
     * @throws MustCompile if the change affects every file that uses this variant
     */
    private Prefix comparePrefix(CommonHeaders common) throws MustCompile {
        Printed old = base.read(common);
        Side before = Side.of(parse(old));
        Side after = Side.of(parseChanged(old, patched.read(common)));
        // This call throws MustCompile if a declaration that every user needs has changed. Its result, the moved lines,
        // is computed for each object later.
        after.unit.movedSince(before.unit, headers);
        ChangedMacros macros = new ChangedMacros(base.macros(common), patched.macros(common));
        return new Prefix(
                before,
                after,
                macros,
                after.fingerprints.newSince(before.fingerprints),
                after.fingerprints.declaresSameAs(before.fingerprints));
    }

    /** Compares files that share a variant of the common headers, or that use none if {@code prefix} is null. */
    private void compareAll(List<CompileCommand> commands, @Nullable Prefix prefix) throws IOException {
        List<CompileCommand> outdated =
                commands.stream().filter(command -> mayDiffer(command, prefix)).toList();
        patched.runOnSources(outdated);
        for (CompileCommand command : commands) {
            patched.make().progress().phase("finding the users of the changed headers");
            try {
                compare(command, prefix, outdated.contains(command));
            } catch (MustCompile e) {
                reject(command, e);
            }
        }
    }

    /** Whether a file's own part of the preprocessor's output may have changed. */
    private boolean mayDiffer(CompileCommand command, @Nullable Prefix prefix) {
        try {
            // A file without a prefix is always preprocessed again. Any other file is, if the changed macros or headers
            // may affect its old output.
            return prefix == null || prefix.macros.mayAffect(base.read(command).code(), headers);
        } catch (MustCompile e) {
            // compare() reads the same output again, and records the reason.
            return true;
        }
    }

    /**
     * Records a file's object as reusable, or throws if it is not. Also makes the file a check if it has a new
     * fingerprint or a changed header that no earlier check covers.
     *
     * @param outdated whether the file was preprocessed again; otherwise its old output still holds
     * @throws MustCompile if the change affects the object
     */
    private void compare(CompileCommand command, @Nullable Prefix prefix, boolean outdated) throws MustCompile {
        Printed old = base.read(command);
        Preprocessed oldCode = parse(old);
        Preprocessed newCode = outdated ? parseChanged(old, patched.read(command)) : oldCode;
        TranslationUnit before = TranslationUnit.of(prefix == null ? null : prefix.before.unit, oldCode);
        TranslationUnit after = TranslationUnit.of(prefix == null ? null : prefix.after.unit, newCode);
        byte[] object = Directories.bytes(patched.make().workspace().objects().resolve(command.object()));
        // movedSince() throws if a used declaration has changed. If the declarations have only moved, applyTo()
        // corrects the line numbers in the object.
        byte[] withNewLineNumbers = after.movedSince(before, headers).applyTo(object);
        reusable.put(command.object(), withNewLineNumbers);

        Set<Long> fingerprints = newFingerprints(prefix, oldCode, newCode);
        // Each changed header is checked at least once. Even the same tokens can give a new warning, for example about
        // their indentation.
        boolean readsUncheckedHeader = checkedHeaders.addAll(after.filesAmong(headers));
        boolean hasUncheckedDeclaration = checkedFingerprints.addAll(fingerprints);
        if (hasUncheckedDeclaration || readsUncheckedHeader) {
            checks.add(command.diagnosticsCommand());
        }
    }

    /** Returns the fingerprints that a file has after the change, and did not have before. */
    private static Set<Long> newFingerprints(@Nullable Prefix prefix, Preprocessed oldCode, Preprocessed newCode) {
        if (prefix == null) {
            return Fingerprints.of(/* prefix= */ null, newCode).newSince(Fingerprints.of(/* prefix= */ null, oldCode));
        }
        // newCode is the same object as oldCode if the file was not preprocessed again. If the prefix also declares the
        // same names, the file's own fingerprints are unchanged, and only the prefix can have new ones.
        if (prefix.sameNames && newCode == oldCode) {
            return prefix.newFingerprints;
        }
        Set<Long> added = Fingerprints.of(prefix.after.fingerprints, newCode)
                .newSince(Fingerprints.of(prefix.before.fingerprints, oldCode));
        added.addAll(prefix.newFingerprints);
        return added;
    }

    /** Parses the output after the change, and refuses it if the preprocessor's warnings have changed. */
    private Preprocessed parseChanged(Printed old, Printed changed) throws MustCompile {
        if (!changed.warnings().equals(old.warnings())) {
            throw new MustCompile("the preprocessor warns");
        }
        return parse(changed);
    }

    private Preprocessed parse(Printed output) throws MustCompile {
        return parser.parse(output.code());
    }
}
