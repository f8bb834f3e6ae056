package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.script.page.PageSummary;
import dev.pagetwin.checker.model.script.page.PageSummary.Flag;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A page that differs between Linux and the model. {@link Conformance} has made the same system calls on both. The
 * model may allow several results for the last call, but Linux's pages match none of them.
 *
 * <p>Pages are compared as lists of <i>words</i>, such as {@code writable} or {@code swap-entry}; see
 * {@link PageSummary#words}.
 *
 * @param program the calls; the difference shows after the last call
 * @param address the first page that differs, such as {@code A0} for page 0 of process A
 * @param before that page before the call
 * @param linux that page after the call, on Linux
 * @param model that page in the closest of the model's results, or null if the model cannot finish the call
 * @param limitsMet the known shortcomings of the model that these calls have run into
 */
record PageMismatch(
        Program program,
        String address,
        PageSummary before,
        PageSummary linux,
        @Nullable PageSummary model,
        Set<PlanLimit> limitsMet)
        implements Mismatch {
    /**
     * The minor flags, which are reported only if nothing else differs. After such a mismatch, the search goes on and
     * ignores the flag.
     */
    private static final Set<Flag> MINOR_FLAGS = Set.of(Flag.CONT, Flag.DIRTY_PTE, Flag.DIRTY_FOLIO);

    /**
     * Returns the mismatch between Linux's pages and the model's closest result. Results are ranked by the number of
     * differing words, first without the {@link #MINOR_FLAGS} and then with them. The caller ensures that no result
     * equals Linux's pages.
     *
     * @param addresses the names of the compared pages. Every list of pages here has this order
     * @param results the pages after each way in which the model can end the call
     */
    static PageMismatch closest(
            Program program,
            List<String> addresses,
            List<PageSummary> before,
            List<PageSummary> linux,
            Set<List<PageSummary>> results,
            Set<PlanLimit> limitsMet) {
        if (results.isEmpty()) {
            return new PageMismatch(
                    program, addresses.get(0), before.get(0), linux.get(0), /* model= */ null, limitsMet);
        }
        Comparator<List<PageSummary>> byMajorWords =
                Comparator.comparingInt(result -> distance(withoutMinorFlags(linux), withoutMinorFlags(result)));
        List<PageSummary> closest =
                Collections.min(results, byMajorWords.thenComparingInt(result -> distance(linux, result)));
        boolean onlyMinorFlagsDiffer = withoutMinorFlags(linux).equals(withoutMinorFlags(closest));
        // Report the minor flags only if nothing else differs.
        Set<Flag> ignoredFlags = onlyMinorFlagsDiffer ? Set.of() : MINOR_FLAGS;
        // Find the first page that differs.
        int page = 0;
        while (linux.get(page).without(ignoredFlags).equals(closest.get(page).without(ignoredFlags))) {
            page++;
        }
        return new PageMismatch(
                program,
                addresses.get(page),
                before.get(page),
                linux.get(page).without(ignoredFlags),
                closest.get(page).without(ignoredFlags),
                limitsMet);
    }

    private static List<PageSummary> withoutMinorFlags(List<PageSummary> pages) {
        return pages.stream().map(page -> page.without(MINOR_FLAGS)).toList();
    }

    /** The {@link #MINOR_FLAGS} in which Linux's page and the model's page differ. */
    List<Flag> differingMinorFlags() {
        return MINOR_FLAGS.stream().filter(this::differsIn).toList();
    }

    private boolean differsIn(Flag flag) {
        return model != null && model.has(flag) != linux.has(flag);
    }

    /** The number of words that only one side has, over all pages. */
    private static int distance(List<PageSummary> linux, List<PageSummary> model) {
        int words = 0;
        for (int i = 0; i < linux.size(); i++) {
            words += onlyIn(linux.get(i), model.get(i)).size()
                    + onlyIn(model.get(i), linux.get(i)).size();
        }
        return words;
    }

    /** The words that {@code page} has and {@code other} lacks. */
    private static List<String> onlyIn(PageSummary page, PageSummary other) {
        List<String> words = new ArrayList<>(page.words());
        words.removeAll(other.words());
        return words;
    }

    /**
     * The text by which similar mismatches are grouped. It names the call, the PTE and folio before the call, and the
     * words that only Linux has (+) or only the model has (-). An example is
     * {@code load on swap-entry no-folio: +writable -read-only}.
     */
    @Override
    public String title() {
        Call call = program.calls().getLast();
        String subject = call.type().text() + " on " + PageSummary.of(before.pte(), before.folio()) + ":";
        if (model == null) {
            return subject + " the model cannot finish the call";
        }
        StringBuilder title = new StringBuilder(subject);
        onlyIn(linux, model).forEach(word -> title.append(" +").append(word));
        onlyIn(model, linux).forEach(word -> title.append(" -").append(word));
        return title.toString();
    }
}
