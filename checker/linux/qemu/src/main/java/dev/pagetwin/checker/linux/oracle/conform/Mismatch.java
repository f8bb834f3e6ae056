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
 * A change of state that Linux has shown, and that no choice of the model explains.
 *
 * @param program the calls that lead to it; the last one makes the change
 * @param address the first page that differs, such as {@code A0}
 * @param model that page in the closest of the model's results, or null if the model cannot finish the call
 * @param failure the title of the check that Linux has failed, or empty
 * @param limitsMet the limits that the model has met in these calls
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
     * The flags that count only if nothing else differs. After a difference in these, the search goes on without them.
     */
    static final Set<Flag> MINOR = Set.of(Flag.CONT, Flag.DIRTY_PTE, Flag.DIRTY_FOLIO);

    /** A call after which Linux has no state to compare, since it has failed a check. */
    static Mismatch ofFailure(Program program, String title) {
        return new Mismatch(program, "", AbstractPage.EMPTY, AbstractPage.EMPTY, null, title, Set.of());
    }

    /** Compares the pages of Linux with each result of the model. None of those may be equal to them. */
    static Mismatch closest(
            Program program,
            List<String> addresses,
            List<AbstractPage> before,
            List<AbstractPage> linux,
            Set<List<AbstractPage>> results,
            Set<PlanLimit> limitsMet) {
        if (results.isEmpty()) {
            return new Mismatch(program, addresses.get(0), before.get(0), linux.get(0), null, "", limitsMet);
        }
        Comparator<List<AbstractPage>> byMajorWords =
                Comparator.comparingInt(result -> distance(major(linux), major(result)));
        List<AbstractPage> closest =
                Collections.min(results, byMajorWords.thenComparingInt(result -> distance(linux, result)));
        Set<Flag> hidden = major(linux).equals(major(closest)) ? Set.of() : MINOR;
        int page = 0;
        while (linux.get(page).without(hidden).equals(closest.get(page).without(hidden))) {
            page++;
        }
        return new Mismatch(
                program,
                addresses.get(page),
                before.get(page),
                linux.get(page).without(hidden),
                closest.get(page).without(hidden),
                "",
                limitsMet);
    }

    private static List<AbstractPage> major(List<AbstractPage> pages) {
        return pages.stream().map(page -> page.without(MINOR)).toList();
    }

    /** Whether the two sides differ in this flag. */
    boolean concerns(Flag flag) {
        return model != null && model.has(flag) != linux.has(flag);
    }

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
     * and lacks (-) beside the model. An example is {@code load on swap-entry no-folio: +writable -read-only}.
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
