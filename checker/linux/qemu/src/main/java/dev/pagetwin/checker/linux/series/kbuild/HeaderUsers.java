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

/** Compares the preprocessed sources of the base with those after a change to headers, to find whom it affects. */
final class HeaderUsers {
    /** The common headers on one side of the change. */
    private record Side(TranslationUnit unit, Fingerprints fingerprints) {
        static Side of(Preprocessed code) {
            return new Side(TranslationUnit.of(null, code), Fingerprints.of(null, code));
        }
    }

    /**
     * A variant of the common headers whose always live code is unchanged.
     *
     * @param unchecked the new fingerprints in these headers
     * @param sameNames whether both sides declare the same names in the same way
     */
    private record Prefix(Side before, Side after, ChangedMacros macros, Set<Long> unchecked, boolean sameNames) {}

    /** Not every warning has a -W option. After the common headers, a file's own pr_fmt is a harmless redefinition. */
    private static final Pattern WARNING = Pattern.compile("(?m)warning: (?!.* redefined$)");

    private final Preprocessor base;
    private final Preprocessor patched;
    private final ChangedHeaders headers;
    private final Preprocessed.Parser parser;

    private final Map<String, byte[]> reusable = new TreeMap<>();
    private final Map<String, String> reasons = new TreeMap<>();
    private final Set<Long> checked = new HashSet<>();
    private final Set<String> checkedHeaders = new HashSet<>();
    private final List<String> checks = new ArrayList<>();

    /** The base must be preprocessed, and the changed headers must be in the workspace. */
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
        compareAll(commands.stream().filter(command -> command.common() == null).toList(), null);
        MakeOutput output = patched.make().runAll(checks, "checking the changed headers");
        if (output.status() != 0 || WARNING.matcher(output.text()).find()) {
            reusable.keySet().forEach(object -> reasons.put(object, "the headers give an error or a warning"));
            reusable.clear();
        }
        return reusable;
    }

    /** Says for each of the other objects why it must be compiled. */
    List<String> reasons() {
        return reasons.entrySet().stream()
                .map(reason -> reason.getKey() + ": " + reason.getValue())
                .toList();
    }

    private void reject(CompileCommand command, MustCompile cause) {
        reasons.put(command.object(), String.valueOf(cause.getMessage()));
    }

    private Prefix comparePrefix(CommonHeaders common) throws MustCompile {
        Printed old = base.read(common);
        Side before = Side.of(parse(old));
        Side after = Side.of(parseChanged(old, patched.read(common)));
        after.unit.movedSince(before.unit, headers);
        ChangedMacros macros = new ChangedMacros(base.macros(common), patched.macros(common));
        return new Prefix(
                before,
                after,
                macros,
                after.fingerprints.newSince(before.fingerprints),
                after.fingerprints.declaresSameAs(before.fingerprints));
    }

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

    private boolean mayDiffer(CompileCommand command, @Nullable Prefix prefix) {
        try {
            return prefix == null || prefix.macros.mayAffect(base.read(command).code(), headers);
        } catch (MustCompile reportedByCompare) {
            return true;
        }
    }

    private void compare(CompileCommand command, @Nullable Prefix prefix, boolean outdated) throws MustCompile {
        Printed old = base.read(command);
        Preprocessed oldCode = parse(old);
        Preprocessed newCode = outdated ? parseChanged(old, patched.read(command)) : oldCode;
        TranslationUnit before = TranslationUnit.of(prefix == null ? null : prefix.before.unit, oldCode);
        TranslationUnit after = TranslationUnit.of(prefix == null ? null : prefix.after.unit, newCode);
        byte[] object = Directories.bytes(patched.make().workspace().objects().resolve(command.object()));
        reusable.put(command.object(), after.movedSince(before, headers).applyTo(object));

        Set<Long> unchecked = newFingerprints(prefix, oldCode, newCode);
        // The same tokens can give a new warning, for example about their indentation.
        boolean firstReader = checkedHeaders.addAll(after.filesAmong(headers));
        if (checked.addAll(unchecked) || firstReader) {
            checks.add(command.diagnosticsCommand());
        }
    }

    private static Set<Long> newFingerprints(@Nullable Prefix prefix, Preprocessed oldCode, Preprocessed newCode) {
        if (prefix == null) {
            return Fingerprints.of(null, newCode).newSince(Fingerprints.of(null, oldCode));
        }
        if (prefix.sameNames && newCode == oldCode) {
            return prefix.unchecked;
        }
        Set<Long> added = Fingerprints.of(prefix.after.fingerprints, newCode)
                .newSince(Fingerprints.of(prefix.before.fingerprints, oldCode));
        added.addAll(prefix.unchecked);
        return added;
    }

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
