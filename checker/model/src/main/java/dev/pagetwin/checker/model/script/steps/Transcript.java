package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.CexPrinter;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.script.page.ModelPages;
import dev.pagetwin.checker.model.script.page.PageSummary;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/** Prints the run of a step file, with each page's new state as a comment. The text is itself a valid step file. */
public final class Transcript {
    /**
     * If all processes together have more virtual pages than this, page states are printed only after the last step.
     */
    private static final int MAX_PAGES_TO_PRINT_PER_STEP = 256;

    private static final String EMPTY = PageSummary.EMPTY.toString();

    private final StringBuilder text = new StringBuilder();

    private final Map<MmId, List<String>> lastPrinted = new HashMap<>();

    private final LiveRun run;
    private final Twin twin;
    private int stepNumber;

    private Transcript(LiveRun run) {
        this.run = run;
        this.twin = run.twin();
        text.append(settingsOf(twin.machine().bounds()));
    }

    /** The {@code bounds} and {@code profile} lines of a machine. */
    public static String settingsOf(Bounds bounds) {
        return "bounds " + CexPrinter.formatBounds(bounds) + "\nprofile " + CexPrinter.formatProfile(bounds.profile())
                + "\n";
    }

    /** A step file with the steps of a run, whose last line expects {@code claimed}. */
    public static String withClaim(Bounds bounds, Run run, Result claimed) {
        List<String> lines = new ArrayList<>(linesOf(run, /* from= */ 0));
        lines.set(lines.size() - 1, OpText.of(run.ops().getLast()) + " = " + claimed.text());
        return settingsOf(bounds) + String.join("\n", lines) + "\n";
    }

    /** The steps of a run from this index on, as lines of a step file. */
    public static List<String> linesOf(Run run, int from) {
        List<String> lines = new ArrayList<>();
        for (int i = from; i < run.ops().size(); i++) {
            // A step file must announce a rejection.
            Result result = run.results().get(i);
            String expectation = result instanceof Result.Rejected ? " = " + result.text() : "";
            lines.add(OpText.of(run.ops().get(i)) + expectation);
        }
        return lines;
    }

    public static Transcript startRecording(LiveRun run) {
        Transcript transcript = new Transcript(run);
        run.afterEachStep(transcript::add);
        return transcript;
    }

    private void add(Op op) {
        Bounds bounds = twin.machine().bounds();
        stepNumber++;
        text.append(String.format(
                Locale.ROOT,
                "%-3d %-50s = %s\n",
                stepNumber,
                OpText.of(op),
                twin.result().text()));
        if (bounds.mms() * bounds.vas() <= MAX_PAGES_TO_PRINT_PER_STEP) {
            printChanges();
        }
    }

    /** Call this only if the run has not failed. */
    public String stopAndGetText() {
        Consumer<Op> noListener = _ -> {};
        run.afterEachStep(noListener);
        printChanges();
        return text.toString();
    }

    private void printChanges() {
        for (MmId mm : twin.machine().bounds().mmIds()) {
            List<String> now = describePages(mm);
            List<String> before = lastPrinted.getOrDefault(mm, Collections.nCopies(now.size(), EMPTY));
            int first = 0;
            while (first < now.size()) {
                int changedPages = countPagesChangedAlike(before, now, first);
                if (changedPages == 0) {
                    first++;
                } else {
                    printRange(mm, first, changedPages, now.get(first));
                    first += changedPages;
                }
            }
            lastPrinted.put(mm, now);
        }
    }

    private List<String> describePages(MmId mm) {
        Machine machine = twin.machine();
        List<String> descriptions = new ArrayList<>();
        for (Va va : machine.bounds().vaIds()) {
            PageSummary page = ModelPages.pageAt(machine, mm, va);
            // The specification does not model PTE_CONT, so ask the implementation.
            boolean hasPteCont = twin.implementation().hasPteCont(mm, va);
            descriptions.add(page.with(PageSummary.Flag.CONT, hasPteCont).toString());
        }
        return descriptions;
    }

    /** Returns 0 if page {@code first} has not changed. */
    private static int countPagesChangedAlike(List<String> before, List<String> now, int first) {
        String newState = now.get(first);
        int end = first;
        while (end < now.size()) {
            boolean hasChanged = !before.get(end).equals(now.get(end));
            if (!hasChanged || !now.get(end).equals(newState)) {
                break;
            }
            end++;
        }
        return end - first;
    }

    private void printRange(MmId mm, int first, int pageCount, String state) {
        String range = Va.of(first) + (pageCount == 1 ? "" : ".." + Va.of(first + pageCount - 1));
        text.append("    # " + mm + " " + range + ": " + state + "\n");
    }
}
