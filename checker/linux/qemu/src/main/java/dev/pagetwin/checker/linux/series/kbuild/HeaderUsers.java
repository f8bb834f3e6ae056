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
 * Finds the objects that a change to headers does not affect, for {@link HeaderObjects}. It compares each file's
 * preprocessed source before and after the change.
 *
 * <ol>
 *   <li>Most files start with the same precompiled {@link CommonHeaders}, of which there are a few variants. Each
 *       variant is compared once, as a {@link Prefix}.
 *   <li>A file is preprocessed again only if the change may alter its own part of the output.
 *   <li>Its object is reusable if the declarations that it really uses are the same ({@link TranslationUnit}).
 *   <li>Even unused code can give a new error or warning. So for each declaration with a new fingerprint
 *       ({@link Fingerprints}), one file that has it is compiled as a check. If a check fails, nothing is reused.
 * </ol>
 *
 * <p>A <em>fingerprint</em> is a hash of a declaration and of what it depends on. A <em>prefix</em> is the part of a
 * file's preprocessed source that comes from the common headers.
 */
final class HeaderUsers {
    /** The common headers, parsed, either before or after the change. */
    private record Side(TranslationUnit unit, Fingerprints fingerprints) {
        static Side of(Preprocessed code) {
            return new Side(TranslationUnit.of(/* prefix= */ null, code), Fingerprints.of(/* prefix= */ null, code));
        }
    }

    /**
     * One variant of the common headers, before and after the change. A {@code Prefix} exists only if the declarations
     * that every file needs from it are unchanged.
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
    private final Set<Long> checked = new HashSet<>();
    /** The changed headers that one of the {@link #checks} reads. */
    private final Set<String> checkedHeaders = new HashSet<>();
    /** The compiler commands of step 4. */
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
            return prefix == null || prefix.macros.mayAffect(base.read(command).code(), headers);
        } catch (MustCompile e) {
            // compare() reads the same output again, and records the reason.
            return true;
        }
    }

    /**
     * Records a file's object as reusable, and plans to compile the file as a check (step 4) if it has a new
     * declaration or a changed header that no earlier check covers.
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
        reusable.put(command.object(), after.movedSince(before, headers).applyTo(object));

        Set<Long> unchecked = newFingerprints(prefix, oldCode, newCode);
        // Each changed header is checked at least once. Even the same tokens can give a new warning, for example about
        // their indentation.
        boolean readsUncheckedHeader = checkedHeaders.addAll(after.filesAmong(headers));
        boolean hasUncheckedDeclaration = checked.addAll(unchecked);
        if (hasUncheckedDeclaration || readsUncheckedHeader) {
            checks.add(command.diagnosticsCommand());
        }
    }

    /** Returns the fingerprints that a file has after the change, and did not have before. */
    private static Set<Long> newFingerprints(@Nullable Prefix prefix, Preprocessed oldCode, Preprocessed newCode) {
        if (prefix == null) {
            return Fingerprints.of(/* prefix= */ null, newCode).newSince(Fingerprints.of(/* prefix= */ null, oldCode));
        }
        // If the file's own code and the names in the prefix are unchanged, the file's own fingerprints are unchanged
        // too. Only the prefix can then have new fingerprints.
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
