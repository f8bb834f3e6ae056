package dev.pagetwin.checker.linux.series.reuse;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Chooses a few C files to compile after a change to headers, although their objects could be reused. A changed
 * declaration can give a new error or warning even if no object uses it, and only the compiler can tell.
 *
 * <p>Each file with a reusable object is offered to this class. It becomes a sample if it has one of these things, and
 * no earlier sample has that thing:
 *
 * <ul>
 *   <li>a new fingerprint. A declaration's fingerprint is a hash of its text and of the declarations that it depends
 *       on. If the change has given it a new one, it may no longer compile;
 *   <li>a changed header, even one without a new fingerprint. A change of indentation alone can give a warning.
 * </ul>
 */
public final class SampleFiles {
    /**
     * Matches a compiler warning, unless it is about a redefined macro. Those warnings are our own doing: a C file
     * normally defines {@code pr_fmt} before its includes, but we put the common headers first, and they define it too.
     */
    private static final Pattern WARNING = Pattern.compile("(?m)warning: (?!.* redefined$)");

    /** The new fingerprints that occur in a sample. */
    private final Set<Long> coveredFingerprints = new HashSet<>();
    /** The changed headers that a sample reads. */
    private final Set<String> coveredHeaders = new HashSet<>();

    private final List<String> commands = new ArrayList<>();

    /**
     * The fingerprints of the headers with which most C files start, before and after the change.
     *
     * @param added the fingerprints that the headers have only after the change
     * @param declaresSameNames whether the headers declare the same names in the same way before and after
     */
    public record CommonFingerprints(
            Fingerprints before, Fingerprints after, Set<Long> added, boolean declaresSameNames) {
        /** Compares the preprocessed headers from before and after the change. */
        public static CommonFingerprints of(Preprocessed oldCode, Preprocessed newCode) {
            Fingerprints before = Fingerprints.of(/* prefix= */ null, oldCode);
            Fingerprints after = Fingerprints.of(/* prefix= */ null, newCode);
            return new CommonFingerprints(before, after, after.newSince(before), after.declaresSameAs(before));
        }
    }

    /**
     * Makes a C file a sample, unless the earlier samples cover it.
     *
     * @param command compiles the file, only to show its errors and warnings
     * @param changedHeaders the changed headers that the file reads
     * @param fingerprints the file's {@link #newFingerprints}
     */
    public void offer(String command, Set<String> changedHeaders, Set<Long> fingerprints) {
        boolean addsHeader = coveredHeaders.addAll(changedHeaders);
        boolean addsFingerprint = coveredFingerprints.addAll(fingerprints);
        if (addsHeader || addsFingerprint) {
            commands.add(command);
        }
    }

    /**
     * Returns the fingerprints that a C file has after the change, and did not have before.
     *
     * @param common for the common headers with which the file starts; null if it does not use them
     * @param oldCode the rest of the file, before the change
     * @param newCode the rest of the file, after the change. If it is known to be unchanged, pass {@code oldCode}
     */
    public static Set<Long> newFingerprints(
            @Nullable CommonFingerprints common, Preprocessed oldCode, Preprocessed newCode) {
        if (common == null) {
            return Fingerprints.of(/* prefix= */ null, newCode).newSince(Fingerprints.of(/* prefix= */ null, oldCode));
        }
        // The same code has the same fingerprints if the headers before it declare the same names.
        if (newCode == oldCode && common.declaresSameNames) {
            return common.added;
        }
        Set<Long> added = Fingerprints.of(common.after, newCode).newSince(Fingerprints.of(common.before, oldCode));
        added.addAll(common.added);
        return added;
    }

    /** Returns the command that compiles each sample. */
    public List<String> commands() {
        return commands;
    }

    /** Whether the output of these commands has a warning. */
    public static boolean hasWarning(String compilerOutput) {
        return WARNING.matcher(compilerOutput).find();
    }
}
