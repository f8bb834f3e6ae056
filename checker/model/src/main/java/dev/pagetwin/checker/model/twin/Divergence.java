package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.ExceptionText;
import dev.pagetwin.checker.model.guard.LockRules;
import dev.pagetwin.impl.RepError;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;

/**
 * The first failure of a run that compares an implementation with the specification.
 *
 * @param failure the kind of failure
 * @param step the failing step, from 1
 * @param differences the differing fields, in a fixed order; for a crash or failed consistency check, the exception
 * @param broken the violated invariants and hardware event monitors, in catalogue order
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Divergence(FailureClass failure, int step, List<Difference> differences, List<String> broken) {
    /** The notice printed with a possible information leak; see {@link #leaksInformation}. */
    public static final String DISCLOSURE_NOTICE =
            "User space reads a value that it did not store. If a released kernel does this, "
                    + "report it to security@kernel.org first.";

    /** A failure of kind DIVERGENCE if the two sides differ, and otherwise of kind INVARIANT. */
    static Divergence of(int step, List<Difference> differences, List<String> broken) {
        FailureClass failure = differences.isEmpty() ? FailureClass.INVARIANT : FailureClass.DIVERGENCE;
        return new Divergence(failure, step, List.copyOf(differences), List.copyOf(broken));
    }

    /**
     * The failure for an exception that the implementation has thrown. A {@link RepError} comes from its internal
     * consistency check; any other exception is a crash.
     */
    static Divergence ofException(int step, Throwable e, List<String> broken) {
        if (e instanceof RepError) {
            Difference inconsistency =
                    new Difference(StatePath.named("representation"), "consistent", String.valueOf(e.getMessage()));
            return new Divergence(FailureClass.REPRESENTATION, step, List.of(inconsistency), broken);
        }
        List<Difference> differences =
                new ArrayList<>(List.of(new Difference(StatePath.EXCEPTION, "none", ExceptionText.stableText(e))));
        LockRules.Violation violation = LockRules.Violation.findAmongCauses(e);
        if (violation != null) {
            for (String order : violation.earlierOrders()) {
                int lineNumber = differences.size();
                differences.add(Difference.earlierLockOrder(lineNumber, order));
            }
        }
        return new Divergence(FailureClass.CRASH, step, List.copyOf(differences), broken);
    }

    /** Whether user space reads a non-zero tag or value that is stale or belongs to another owner. */
    public boolean leaksInformation() {
        return broken.contains("NoStaleTags") || differences.stream().anyMatch(Difference::isWrongNonZeroRead);
    }

    /** Formats the differences as an indented tree, printing common path prefixes once. */
    public String tree() {
        StringBuilder text = new StringBuilder(summary());
        List<StatePath.Part> printedParents = List.of();
        for (Difference difference : differences) {
            List<StatePath.Part> path = difference.place().parts();
            // Skip the leading parts that the previous difference has already printed.
            int shared = 0;
            while (shared < Math.min(printedParents.size(), path.size() - 1)
                    && printedParents.get(shared).equals(path.get(shared))) {
                shared++;
            }
            for (int depth = shared; depth < path.size(); depth++) {
                text.append('\n').append("  ".repeat(depth + 1)).append(path.get(depth));
            }
            Difference brief = difference.brief();
            text.append(": spec ").append(brief.spec()).append(", impl ").append(brief.impl());
            printedParents = path.subList(0, path.size() - 1);
        }
        return text.toString();
    }

    /** The step and first difference as a sentence; the violated properties if no value differs. */
    public String words() {
        return "at step " + step + ": "
                + (differences.isEmpty()
                        ? "breaks " + String.join(", ", broken)
                        : differences.get(0).words());
    }

    /** The implementation's result of the step if it differs from the specification's, otherwise {@code specResult}. */
    public String implResult(String specResult) {
        return differences.stream()
                .filter(Difference::isResult)
                .map(Difference::impl)
                .findFirst()
                .orElse(specResult);
    }

    /** The broken properties, or the kind of failure if none is broken. Shorter than the {@link #summary}. */
    public String brief() {
        return broken.isEmpty() ? failure.verdict() : "breaks " + String.join(", ", broken);
    }

    /** A one-line summary. */
    public String summary() {
        Difference first = differences.isEmpty() ? null : differences.get(0).brief();
        String crashPlace = CrashPlace.describeThrowSite(this);
        String detail;
        if (first == null) {
            detail = "";
        } else if (failure == FailureClass.CRASH) {
            detail = ": " + (crashPlace == null ? first.impl() : crashPlace);
        } else {
            detail = ": " + first.path() + ": spec " + first.spec() + ", impl " + first.impl();
        }
        String breaks = broken.isEmpty() ? "" : " (breaks " + String.join(", ", broken) + ")";
        return failure.verdict() + " at step " + step + detail + breaks;
    }
}
