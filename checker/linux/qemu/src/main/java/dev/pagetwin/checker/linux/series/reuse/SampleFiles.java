package dev.pagetwin.checker.linux.series.reuse;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Chooses a few C files to compile although their objects are reusable, since an unused declaration can still give an
 * error or warning. They cover each new fingerprint, and each changed header: indentation alone can give a warning.
 */
public final class SampleFiles {
    /** Ignores redefined macros, which are our own doing: we put the common headers before a file's {@code pr_fmt}. */
    private static final Pattern WARNING = Pattern.compile("(?m)warning: (?!.* redefined$)");

    private final Set<Long> coveredFingerprints = new HashSet<>();
    private final Set<String> coveredHeaders = new HashSet<>();

    private final List<String> commands = new ArrayList<>();

    public record CommonFingerprints(
            Fingerprints before, Fingerprints after, Set<Long> added, boolean declaresSameNames) {
        public static CommonFingerprints of(Preprocessed oldCode, Preprocessed newCode) {
            Fingerprints before = Fingerprints.of(/* prefix= */ null, oldCode);
            Fingerprints after = Fingerprints.of(/* prefix= */ null, newCode);
            return new CommonFingerprints(before, after, after.newSince(before), after.declaresSameAs(before));
        }
    }

    public void offer(String command, Set<String> changedHeaders, Set<Long> fingerprints) {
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

    public List<String> commands() {
        return commands;
    }

    public static boolean hasWarning(String compilerOutput) {
        return WARNING.matcher(compilerOutput).find();
    }
}
