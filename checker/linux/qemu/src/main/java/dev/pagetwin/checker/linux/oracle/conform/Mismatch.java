package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.script.page.AbstractPage;
import dev.pagetwin.checker.model.script.page.AbstractPage.Flag;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A call after which Linux's pages are in a state that no result of the model has. Found by {@link Conformance}.
 *
 * <p>Pages are compared as lists of <i>words</i>, such as {@code writable} or {@code swap-entry}; see
 * {@link AbstractPage#words}.
 *
 * @param program the calls that lead to it; the last one makes the change
 * @param address the first page that differs, such as {@code A0}
 * @param before that page before the call
 * @param linux that page after the call, on Linux
 * @param model that page in the closest of the model's results, or null if the model cannot finish the call
 * @param failure the title of the check that Linux has failed, or empty
 * @param limitsMet the known differences from Linux that the model has run into in these calls
 */
record Mismatch(
        Program program,
        String address,
        AbstractPage before,
        AbstractPage linux,
        @Nullable AbstractPage model,
        String failure,
        Set<PlanLimit> limitsMet) {
    /**
     * The minor flags, which are reported only if nothing else differs. After such a mismatch, the search goes on and
     * ignores the flag.
     */
    static final Set<Flag> MINOR_FLAGS = Set.of(Flag.CONT, Flag.DIRTY_PTE, Flag.DIRTY_FOLIO);

    /** A call after which Linux has no state to compare, since it has failed a check. */
    static Mismatch ofFailure(Program program, String title) {
        return new Mismatch(
                program,
                /* address= */ "",
                AbstractPage.EMPTY,
                AbstractPage.EMPTY,
                /* model= */ null,
                title,
                /* limitsMet= */ Set.of());
    }

    /**
     * Returns the mismatch between Linux's pages and the model's closest result. Results are ranked by the number of
     * differing words, first without the {@link #MINOR_FLAGS} and then with them. The caller ensures that no result
     * equals Linux's pages.
     */
    static Mismatch closest(
            Program program,
            List<String> addresses,
            List<AbstractPage> before,
            List<AbstractPage> linux,
            Set<List<AbstractPage>> results,
            Set<PlanLimit> limitsMet) {
        if (results.isEmpty()) {
            return new Mismatch(
                    program,
                    addresses.get(0),
                    before.get(0),
                    linux.get(0),
                    /* model= */ null,
                    /* failure= */ "",
                    limitsMet);
        }
        Comparator<List<AbstractPage>> byMajorWords =
                Comparator.comparingInt(result -> distance(withoutMinorFlags(linux), withoutMinorFlags(result)));
        List<AbstractPage> closest =
                Collections.min(results, byMajorWords.thenComparingInt(result -> distance(linux, result)));
        boolean onlyMinorFlagsDiffer = withoutMinorFlags(linux).equals(withoutMinorFlags(closest));
        Set<Flag> ignoredFlags = onlyMinorFlagsDiffer ? Set.of() : MINOR_FLAGS;
        // Find the first page that differs.
        int page = 0;
        while (linux.get(page).without(ignoredFlags).equals(closest.get(page).without(ignoredFlags))) {
            page++;
        }
        return new Mismatch(
                program,
                addresses.get(page),
                before.get(page),
                linux.get(page).without(ignoredFlags),
                closest.get(page).without(ignoredFlags),
                /* failure= */ "",
                limitsMet);
    }

    private static List<AbstractPage> withoutMinorFlags(List<AbstractPage> pages) {
        return pages.stream().map(page -> page.without(MINOR_FLAGS)).toList();
    }

    /** Whether the two sides differ in this flag. */
    boolean differsIn(Flag flag) {
        return model != null && model.has(flag) != linux.has(flag);
    }

    /** The number of words that only one side has, over all pages. */
    private static int distance(List<AbstractPage> linux, List<AbstractPage> model) {
        int words = 0;
        for (int i = 0; i < linux.size(); i++) {
            words += onlyIn(linux.get(i), model.get(i)).size()
                    + onlyIn(model.get(i), linux.get(i)).size();
        }
        return words;
    }

    private static List<String> onlyIn(AbstractPage page, AbstractPage other) {
        List<String> words = new ArrayList<>(page.words());
        words.removeAll(other.words());
        return words;
    }

    /**
     * What all mismatches of one kind share: the call, the PTE and folio before it, and the words that Linux has (+)
     * and lacks (-) compared with the model. An example is {@code load on swap-entry no-folio: +writable -read-only}.
     */
    String title() {
        if (!failure.isEmpty()) {
            return "Linux fails: " + failure;
        }
        Call call = program.calls().get(program.calls().size() - 1);
        String subject = call.type().text() + " on " + AbstractPage.of(before.pte(), before.folio()) + ":";
        if (model == null) {
            return subject + " the model cannot finish the call";
        }
        StringBuilder title = new StringBuilder(subject);
        onlyIn(linux, model).forEach(word -> title.append(" +").append(word));
        onlyIn(model, linux).forEach(word -> title.append(" -").append(word));
        return title.toString();
    }
}
