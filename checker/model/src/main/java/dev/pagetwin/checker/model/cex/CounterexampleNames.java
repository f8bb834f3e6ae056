package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.stream.Collectors;

final class CounterexampleNames {
    private static final int DIGEST_LENGTH = 8;
    private static final String ELLIPSIS = "...";

    private CounterexampleNames() {}

    static String generateTitle(Divergence divergence) {
        String summary = divergence.summary();
        if (summary.length() <= CexLimits.MAX_VALUE_LENGTH) {
            return summary;
        }
        String start = summary.substring(0, CexLimits.MAX_VALUE_LENGTH - ELLIPSIS.length());
        return start.strip() + ELLIPSIS;
    }

    /** An id such as {@code mte-unuse-3af631fe}. The digest gives different runs different file names. */
    static String generateId(Counterexample cex) {
        String digest = Digest.of(
                cex.design(),
                CexPrinter.formatBounds(cex.bounds()),
                CexPrinter.formatProfile(cex.bounds().profile()),
                cex.compare().name(),
                cex.ops().stream().map(OpText::of).collect(Collectors.joining("\n")));
        Op failingOp = cex.steps().getLast().op();
        // The operation may take half of the id's length, and the design gets what is left.
        String operation = CexTextRules.toKebabCase(Ops.kindOf(failingOp).name(), CexLimits.MAX_NAME_LENGTH / 2);
        String suffix = "-" + operation + "-" + digest.substring(0, DIGEST_LENGTH);
        return CexTextRules.toKebabCase(cex.design(), CexLimits.MAX_NAME_LENGTH - suffix.length()) + suffix;
    }
}
