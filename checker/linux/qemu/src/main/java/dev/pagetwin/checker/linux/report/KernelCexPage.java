package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.linux.oracle.BreachReport;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.cex.KernelCexText;
import dev.pagetwin.checker.linux.triage.timeline.PageField;
import dev.pagetwin.checker.linux.triage.timeline.StateTable;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Renders the HTML report of a kernel counterexample, which is a failing program of system calls. The page has the
 * failure, a table with a row for each call and the VMAs and pages that it changed, and the kernel's stack. It is
 * self-contained and has no script.
 *
 * <p>This class fills a map for the template {@code kernel-cex.mustache}, which reads the keys of the map and the
 * components of the private records by name.
 */
public final class KernelCexPage {

    /**
     * A row of the table: one call, or calls that race.
     *
     * @param lines the pages that the step has changed
     * @param firstDifference whether the kernels with and without the patch first differ after this step
     */
    private record StepRow(
            List<CallLine> calls,
            List<String> remarks,
            List<PageLines.Line> lines,
            boolean fails,
            boolean firstDifference) {}

    /**
     * A call in a row.
     *
     * @param n its number, from 1
     * @param racing whether it races with the call above it
     * @param here whether it is the failing call
     */
    private record CallLine(int n, String call, boolean racing, boolean here) {}

    /** An event that led to a broken TLB rule, with the page table entry after it, and what the TLB may then hold. */
    private record EventRow(String what, String table, List<TlbLine> held) {}

    private record TlbLine(String text, boolean stale) {}

    private record LegendEntry(String term, String meaning) {}

    private KernelCexPage() {}

    /**
     * Renders the page of a counterexample file, which has no state of pages.
     *
     * @throws IllegalArgumentException if the specification does not define a call of the program
     */
    public static String html(KernelCex cex) {
        return html(
                cex,
                /* patch= */ "",
                StateTable.unread("No page was read, since no kernel ran. To see PTEs, folios, swap slots"
                        + " and saved tags, replay the file with --html DIR."));
    }

    /**
     * Renders the page of a failure that has just run.
     *
     * @param patch the title of the series under test, or empty
     * @throws IllegalArgumentException if the specification does not define a call of the program
     */
    public static String html(KernelCex cex, String patch, StateTable table) {
        return render(model(cex, patch, table), cex.replay());
    }

    /**
     * Renders the page of a run that breaks a claim (an assertion) of a litmus test. This run has no counterexample
     * file to replay.
     *
     * @throws IllegalArgumentException if the specification does not define a call of the program
     */
    public static String ofClaim(KernelCex run, String patch, StateTable table) {
        return render(model(run, patch, table), /* replay= */ "");
    }

    private static String render(Map<String, Object> model, String replay) {
        model.put("replay", replay);
        return Templates.page(KernelCexPage.class, "kernel-cex", model, "");
    }

    private static Map<String, Object> model(KernelCex cex, String patch, StateTable table) {
        Program program = cex.finding().program();
        Failure failure = cex.finding().failure();
        Violation.Mismatch mismatch = failure.mismatch();
        Map<String, Object> model = new HashMap<>();
        model.put("title", patch.isEmpty() ? KernelCexText.title(cex) : patch + ": " + failure.title());
        model.put("kernel", patch.isEmpty() ? "" : KernelCexText.kernelName(cex));
        model.put("verdict", failure.text());
        model.put("rationale", failure.rationale());
        model.put("found", mismatch == null ? "" : KernelCexText.formatValue(mismatch, mismatch.found()));
        model.put("expected", mismatch == null ? "" : expected(mismatch));
        model.put("advice", failure.mayBeSecurityBug() ? KernelCexText.SECURITY_ADVICE : "");
        model.put(
                "earlier",
                cex.finding().earlier().stream().map(Program::toString).toList());
        model.put("setup", program.setup().toString());
        putTable(model, table, program);
        model.put("steps", steps(program, failure.call(), table));
        List<EventRow> events = BreachReport.events(failure.detail()).stream()
                .map(KernelCexPage::row)
                .toList();
        model.put("hasEvents", !events.isEmpty());
        model.put("events", events);
        model.put("hasStack", !failure.fullDetail().isEmpty());
        model.put("stack", failure.fullDetail().replace('\t', ' ').lines().toList());
        List<LegendEntry> legend = new ArrayList<>();
        KernelCexText.legend(program).forEach((term, meaning) -> legend.add(new LegendEntry(term, meaning)));
        model.put("legend", legend);

        return model;
    }

    /** Adds the values that lay out the table of pages. */
    private static void putTable(Map<String, Object> model, StateTable table, Program program) {
        model.put("hasPages", !table.steps().isEmpty());
        model.put("hasBase", table.hasBase() && !table.steps().isEmpty());
        model.put("timed", program.uses(Arg.RACE) || program.uses(Arg.FAIL_NTH) || program.uses(Arg.KILL));
        model.put(
                "columns",
                Stream.of(PageField.Group.values()).map(PageField.Group::title).toList());
        // One column names the pages, and with a base another names the kernel.
        int labelColumns = table.hasBase() ? 2 : 1;
        model.put("width", PageField.Group.values().length + labelColumns);
        model.put("differingCall", table.firstDifferingCall());
        // Names the call at which reading the pages has stopped; empty if it has not.
        model.put("gap", table.whereReadingStopped());
        model.put("notes", table.notes());
    }

    /** The row of an event. A translation that the page table does not have is stale. */
    private static EventRow row(BreachReport.Event event) {
        List<TlbLine> held = event.tlb().stream()
                .map(translation -> new TlbLine(translation, !translation.equals(event.table())))
                .toList();
        return new EventRow(event.what(), event.table(), held);
    }

    private static String expected(Violation.Mismatch mismatch) {
        return mismatch.allowed().stream()
                .map(allowed -> KernelCexText.formatValue(mismatch, allowed))
                .collect(Collectors.joining(" or "));
    }

    /**
     * Returns a row for each step of the program. The VMAs come from the specification's prediction, and the pages from
     * what was read from the kernel.
     *
     * @param failingCall the number of the failing call
     */
    private static List<StepRow> steps(Program program, int failingCall, StateTable table) {
        List<StepRow> rows = new ArrayList<>();
        Memory before = Memory.initial(program.setup());
        int number = 1;
        for (Step step : program.steps()) {
            Memory after = step.predictVmas(before);
            if (after == null) {
                throw new IllegalArgumentException("undefined call: " + step.first());
            }

            boolean fails =
                    failingCall >= number && failingCall < number + step.calls().size();
            List<CallLine> calls = new ArrayList<>();
            for (Call call : step.calls()) {
                calls.add(new CallLine(number, call.toString(), /* racing= */ !calls.isEmpty(), number == failingCall));
                number++;
            }
            int lastCall = number - 1;
            // The pages that the step has changed; null if no page was read after this step.
            List<StateTable.PageRow> pages = table.steps().get(lastCall);
            List<PageLines.Line> lines = pages == null ? List.of() : PageLines.of(pages, table.hasBase());
            List<String> remarks = VmaChanges.between(before, after);
            if (pages == null && !table.steps().isEmpty()) {
                remarks.add("not read");
            } else if (pages != null && pages.isEmpty() && remarks.isEmpty()) {
                remarks.add("no page has changed");
            }
            rows.add(new StepRow(calls, remarks, lines, fails, lastCall == table.firstDifferingCall()));
            before = after;
        }
        return rows;
    }
}
