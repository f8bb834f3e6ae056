package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import java.util.List;
import java.util.Optional;

/** Exempts the lines that no test can run, with the reason. */
record Exemptions(PatchedTree tree, List<HunkProbes> hunks, Reachability reachability) {
    ChangedLine exemptIfUnreachable(ChangedLine line) {
        Optional<Reason> reason = whyUnreachable(line);
        return reason.isPresent() ? line.notRun(reason.get()) : line;
    }

    private Optional<Reason> whyUnreachable(ChangedLine line) {
        boolean mayBeExempt = line.status() == Status.NEVER_RAN || line.reason().kind() == Reason.Kind.OPTIMISED;
        if (!mayBeExempt) {
            return Optional.empty();
        }
        SourceFunction function = tree.functionAt(line.path(), line.number()).orElse(null);
        if (function == null) {
            // The line is outside any C function. In a macro or a table, its probe is the code that uses it.
            return reachability.whyUnreachable(
                    HunkProbes.probeOfLine(hunks, line).instructions());
        }
        Optional<Reason> reason = reachability.whyUnreachable(function);
        // A function without a caller is normally exempt, but not if the series itself has added it as dead code.
        boolean hasNoCaller = reason.isPresent() && reason.get().kind() == Reason.Kind.NO_CALLER;
        return hasNoCaller && isNewAndUnused(function) ? Optional.empty() : reason;
    }

    /** Whether the series adds a function and never uses it, not even under an {@code #ifdef}. */
    private boolean isNewAndUnused(SourceFunction function) {
        // An __exit function never runs in a built-in driver, so it is no mistake that nothing calls it.
        if (function.signature().words().contains("__exit")) {
            return false;
        }
        String name = function.name();
        List<String> paths = hunks.stream()
                .filter(HunkProbes::isInCOrAssembly)
                .map(HunkProbes::path)
                .distinct()
                .toList();
        for (String path : paths) {
            boolean existedBefore = tree.unpatchedFile(path).words().contains(name);
            if (existedBefore || patchedFileUses(path, name)) {
                return false;
            }
        }
        return true;
    }

    private boolean patchedFileUses(String path, String name) {
        return tree.patchedFile(path).units().stream().anyMatch(unit -> Reachability.usesName(unit, name));
    }
}
