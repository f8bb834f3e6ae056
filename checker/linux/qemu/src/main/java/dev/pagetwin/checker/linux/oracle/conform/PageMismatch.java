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
 * The first page that differs between Linux and the closest of the model's results.
 *
 * @param model null if the model cannot finish the call
 */
record PageMismatch(
        Program program,
        String address,
        PageSummary before,
        PageSummary linux,
        @Nullable PageSummary model,
        Set<PlanLimit> limitsMet)
        implements Mismatch {
    /** Reported only if nothing else differs. The search then goes on, and ignores the flag. */
    private static final Set<Flag> MINOR_FLAGS = Set.of(Flag.CONT, Flag.DIRTY_PTE, Flag.DIRTY_FOLIO);

    /**
     * Ranks the results by their differing words, first without the {@link #MINOR_FLAGS}. No result may equal Linux's
     * pages. Every list of pages has the order of {@code addresses}.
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
        Set<Flag> ignoredFlags = onlyMinorFlagsDiffer ? Set.of() : MINOR_FLAGS;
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

    List<Flag> differingMinorFlags() {
        return MINOR_FLAGS.stream().filter(this::differsIn).toList();
    }

    private boolean differsIn(Flag flag) {
        return model != null && model.has(flag) != linux.has(flag);
    }

    private static int distance(List<PageSummary> linux, List<PageSummary> model) {
        int words = 0;
        for (int i = 0; i < linux.size(); i++) {
            words += onlyIn(linux.get(i), model.get(i)).size()
                    + onlyIn(model.get(i), linux.get(i)).size();
        }
        return words;
    }

    private static List<String> onlyIn(PageSummary page, PageSummary other) {
        List<String> words = new ArrayList<>(page.words());
        words.removeAll(other.words());
        return words;
    }

    /** As in {@code load on swap-entry no-folio: +writable -read-only}, where + is only on Linux. */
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
