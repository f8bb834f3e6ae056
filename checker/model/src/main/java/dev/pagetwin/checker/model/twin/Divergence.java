package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.LockRules;
import dev.pagetwin.checker.model.guard.ThrowSite;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.spec.Result;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The first failure of a run that compares an implementation with the specification.
 *
 * <p>There are four ways to print it:
 *
 * <ul>
 *   <li>{@link #brief}, a few words: {@code breaks NoStaleTags}
 *   <li>{@link #words}, a sentence: {@code at step 3: page p0 should read tag 1, reads 0}
 *   <li>{@link #summary}, one line: the kind of failure, then {@code at step 3: page p0 / tags: spec 1, impl 0}
 *   <li>{@link #tree}, several lines: the summary and all differences
 * </ul>
 *
 * @param failure the kind of failure
 * @param step the failing step, from 1
 * @param differences the fields in which the two sides differ, in a fixed order. If the implementation has thrown, the
 *     first entry describes the exception instead
 * @param broken the names of the violated rules, such as invariants, monitors and liveness properties
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Divergence(FailureClass failure, int step, List<Difference> differences, List<String> broken) {
    /** The notice printed with a possible information leak; see {@link #leaksInformation}. */
    public static final String DISCLOSURE_NOTICE =
            "User space reads a value that it did not store. If a released kernel does this, "
                    + "report it to security@kernel.org first.";

    static Divergence of(int step, List<Difference> differences, List<String> broken) {
        FailureClass failure = differences.isEmpty() ? FailureClass.INVARIANT : FailureClass.DIVERGENCE;
        return new Divergence(failure, step, List.copyOf(differences), List.copyOf(broken));
    }

    /** A {@link RepError} comes from the internal consistency check. Any other exception is a crash. */
    static Divergence ofException(int step, Throwable e, List<String> broken) {
        if (e instanceof RepError) {
            Difference inconsistency = Difference.ofMessage(
                    StatePath.named("representation"), "consistent", String.valueOf(e.getMessage()));
            return new Divergence(FailureClass.REPRESENTATION, step, List.of(inconsistency), broken);
        }
        List<Difference> differences = new ArrayList<>(List.of(Difference.ofException(e)));
        // If the design has taken two locks in the wrong order, add a line for each earlier order that conflicts.
        LockRules.Violation violation = LockRules.Violation.findAmongCauses(e);
        if (violation != null) {
            int orderNumber = 1;
            for (String order : violation.earlierOrders()) {
                differences.add(Difference.earlierLockOrder(orderNumber++, order));
            }
        }
        return new Divergence(FailureClass.CRASH, step, List.copyOf(differences), broken);
    }

    /** The line that has thrown the exception which ended the run; null if nothing was thrown, or it is not known. */
    public @Nullable ThrowSite throwSite() {
        return differences.isEmpty() ? null : differences.get(0).throwSite();
    }

    /** Whether user space reads a non-zero tag or value that is stale or belongs to another owner. */
    public boolean leaksInformation() {
        return broken.contains("NoStaleTags") || differences.stream().anyMatch(Difference::returnsForeignValue);
    }

    /**
     * Formats the {@link #summary}, and below it the differences as an indented tree. Two differences with the paths
     * {@code mm A / pte v0 / dirty} and {@code mm A / pte v1 / dirty} share the line {@code mm A}.
     */
    public String tree() {
        StringBuilder text = new StringBuilder(summary());
        List<StatePath.Part> printedParents = List.of();
        for (Difference difference : differences) {
            List<StatePath.Part> path = difference.place().parts();
            int shared = commonPrefixLength(printedParents, path.subList(0, path.size() - 1));
            for (int depth = shared; depth < path.size(); depth++) {
                text.append('\n').append("  ".repeat(depth + 1)).append(path.get(depth));
            }
            Difference values = difference.brief();
            text.append(": spec ").append(values.spec()).append(", impl ").append(values.impl());
            printedParents = path.subList(0, path.size() - 1);
        }
        return text.toString();
    }

    private static int commonPrefixLength(List<StatePath.Part> first, List<StatePath.Part> second) {
        int length = 0;
        while (length < Math.min(first.size(), second.size())
                && first.get(length).equals(second.get(length))) {
            length++;
        }
        return length;
    }

    /** A sentence with the step and the first difference. If no value differs, it names the violated rules instead. */
    public String words() {
        return "at step " + step + ": "
                + (differences.isEmpty()
                        ? "breaks " + String.join(", ", broken)
                        : differences.get(0).words());
    }

    /** The implementation's result of the step if it differs from the specification's, otherwise {@code specResult}. */
    public Result implResultOrElse(Result specResult) {
        for (Difference difference : differences) {
            if (difference.discrepancy() instanceof Discrepancy.WrongResult result) {
                return result.found();
            }
        }
        return specResult;
    }

    /** Like {@link #implResultOrElse}, as text. This also finds a result that is known only as text. */
    public String implResult(String specResult) {
        return differences.stream()
                .filter(Difference::isResult)
                .map(Difference::impl)
                .findFirst()
                .orElse(specResult);
    }

    /** The violated rules, or the kind of failure if none is violated. Shorter than the {@link #summary}. */
    public String brief() {
        return broken.isEmpty() ? failure.verdict() : "breaks " + String.join(", ", broken);
    }

    /**
     * One line with the kind of failure, the step, the first difference or the place of a crash, and the violated
     * rules.
     */
    public String summary() {
        Difference first = differences.isEmpty() ? null : differences.get(0).brief();
        ThrowSite site = throwSite();
        String detail;
        if (first == null) {
            detail = "";
        } else if (failure == FailureClass.CRASH) {
            detail = ": " + (site == null ? first.impl() : site.text());
        } else {
            detail = ": " + first.path() + ": spec " + first.spec() + ", impl " + first.impl();
        }
        String breaks = broken.isEmpty() ? "" : " (breaks " + String.join(", ", broken) + ")";
        String kindOfFailure = failure.verdict();
        return kindOfFailure + " at step " + step + detail + breaks;
    }
}
