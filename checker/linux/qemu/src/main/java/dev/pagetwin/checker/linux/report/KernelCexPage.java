package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.cex.KernelCexText;
import dev.pagetwin.checker.linux.triage.timeline.PageField;
import dev.pagetwin.checker.linux.triage.timeline.PageReading;
import dev.pagetwin.checker.linux.triage.timeline.StateTable;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Renders a counterexample as self-contained HTML without script, with a row for each call or race.
 * {@code kernel-cex.mustache} reads the map's keys and the records' components by name.
 */
public final class KernelCexPage {

    /** {@code lines} has the pages that the step has changed; for the last step, all pages in use. */
    private record StepRow(
            List<CallLine> calls, List<String> remarks, List<Line> lines, boolean fails, boolean firstDifference) {}

    /** {@code n} counts from 1, {@code racing} is with the call above, and {@code here} marks the failing call. */
    private record CallLine(int n, String call, boolean racing, boolean here) {}

    private record LegendEntry(String term, String meaning) {}

    private KernelCexPage() {}

    /**
     * Does not run the counterexample, so the table shows no pages.
     *
     * @throws IllegalArgumentException if the specification does not define a call of the program
     */
    public static String html(KernelCex cex) {
        return html(
                cex,
                /* patchTitle= */ "",
                StateTable.unread("No page was read, since no kernel ran. To see PTEs, folios, swap slots"
                        + " and saved tags, replay the file with --html DIR."));
    }

    /**
     * For a counterexample that has just run. {@code patchTitle} may be empty.
     *
     * @throws IllegalArgumentException if the specification does not define a call of the program
     */
    public static String html(KernelCex cex, String patchTitle, StateTable table) {
        return render(templateValues(cex, patchTitle, table), cex.replay());
    }

    /**
     * A run that breaks a claim has no counterexample file, so the report has no command to replay it.
     *
     * @throws IllegalArgumentException if the specification does not define a call of the program
     */
    public static String htmlOfBrokenClaim(KernelCex run, String patchTitle, StateTable table) {
        return render(templateValues(run, patchTitle, table), /* replay= */ "");
    }

    private static String render(Map<String, Object> values, String replay) {
        values.put("replay", replay);
        return Templates.page(KernelCexPage.class, "kernel-cex", values, /* script= */ "");
    }

    private static Map<String, Object> templateValues(KernelCex cex, String patchTitle, StateTable table) {
        Program program = cex.finding().program();
        Failure failure = cex.finding().failure();
        Violation.Mismatch mismatch = failure.mismatch();
        Map<String, Object> values = new HashMap<>();
        values.put("title", patchTitle.isEmpty() ? KernelCexText.title(cex) : patchTitle + ": " + failure.title());
        values.put("kernel", patchTitle.isEmpty() ? "" : KernelCexText.kernelName(cex));
        values.put("verdict", failure.text());
        values.put("rationale", failure.rationale());
        values.put("found", mismatch == null ? "" : KernelCexText.formatValue(mismatch, mismatch.found()));
        values.put("expected", mismatch == null ? "" : expected(mismatch));
        values.put("advice", failure.mayBeSecurityBug() ? KernelCexText.SECURITY_ADVICE : "");
        values.put(
                "earlier",
                cex.finding().earlier().stream().map(Program::toString).toList());
        values.put("setup", program.setup().toString());
        putColumnsAndFootnotes(values, table, program);
        values.put("steps", steps(program, failure.call(), table));
        values.put("hasEvents", !failure.breachEvents().isEmpty());
        values.put("events", failure.breachEvents());
        values.put("hasStack", !failure.detailWithRaceStacks().isEmpty());
        values.put(
                "stack",
                failure.detailWithRaceStacks().replace('\t', ' ').lines().toList());
        List<LegendEntry> legend = new ArrayList<>();
        KernelCexText.legend(program).forEach((term, meaning) -> legend.add(new LegendEntry(term, meaning)));
        values.put("legend", legend);

        return values;
    }

    private static void putColumnsAndFootnotes(Map<String, Object> values, StateTable table, Program program) {
        values.put("hasPages", !table.rowsByLastCall().isEmpty());
        values.put("hasBase", table.hasBase() && !table.rowsByLastCall().isEmpty());
        values.put("dependsOnTiming", program.uses(Arg.RACE) || program.uses(Arg.FAIL_NTH) || program.uses(Arg.KILL));
        values.put(
                "columns",
                Stream.of(PageField.Group.values()).map(PageField.Group::title).toList());
        // If the base was read too, a second column says which kernel a line is about.
        int labelColumns = table.hasBase() ? 2 : 1;
        values.put("columnCount", PageField.Group.values().length + labelColumns);
        values.put("differingCall", table.firstDifferingCall());
        values.put("whereReadingStopped", table.whereReadingStopped());
        values.put("notes", table.notes());
    }

    private static String expected(Violation.Mismatch mismatch) {
        return mismatch.allowed().stream()
                .map(allowed -> KernelCexText.formatValue(mismatch, allowed))
                .collect(Collectors.joining(" or "));
    }

    /** The VMAs come from the specification's prediction, and the pages from the kernel. */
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
            List<StateTable.PageRow> pages = table.rowsByLastCall().get(lastCall);
            List<Line> lines = pages == null ? List.of() : pageLines(pages, table.hasBase());
            List<String> remarks = vmaChangesBetween(before, after);
            if (pages == null && !table.rowsByLastCall().isEmpty()) {
                remarks.add("not read");
            } else if (pages != null && pages.isEmpty() && remarks.isEmpty()) {
                remarks.add("no page has changed");
            }
            rows.add(new StepRow(calls, remarks, lines, fails, lastCall == table.firstDifferingCall()));
            before = after;
        }
        return rows;
    }

    /** Describes how a step has changed the VMAs that the specification predicts. */
    private static List<String> vmaChangesBetween(Memory before, Memory after) {
        List<String> changed = new ArrayList<>();
        for (int mm = 0; mm < Memory.PROCESSES; mm++) {
            if (before.isAlive(mm) && !after.isAlive(mm)) {
                changed.add(Arg.MM.text(mm) + " has ended");
            } else if (!vmas(after, mm).equals(vmas(before, mm))) {
                changed.add("VMAs of " + Arg.MM.text(mm) + ": " + String.join("; ", vmas(after, mm)));
            }
        }
        return changed;
    }

    /** {@link Memory} keeps a {@link Vma} for each single page, so this merges neighbours that belong together. */
    private static List<String> vmas(Memory memory, int mm) {
        if (!memory.isAlive(mm)) {
            return List.of();
        }
        List<String> vmas = new ArrayList<>();
        int first = 0;
        for (int end = 1; end <= memory.pages(); end++) {
            Vma vma = memory.vma(mm, first);
            Vma expectedAtEnd =
                    new Vma(vma.backing(), vma.pagesFurtherOn(end - first).offset(), vma.flags());
            boolean vmaEndsHere = end == memory.pages() || !memory.vma(mm, end).equals(expectedAtEnd);
            if (vmaEndsHere) {
                if (vma.mapped()) {
                    int last = end - 1;
                    String range = last > first ? first + "-" + last : String.valueOf(first);
                    vmas.add(range + " " + attributes(vma));
                }
                first = end;
            }
        }
        return vmas.isEmpty() ? List.of("none") : vmas;
    }

    private static String attributes(Vma vma) {
        StringJoiner text = new StringJoiner(" ");
        text.add((vma.has(Vma.Flag.READ) ? "r" : "-") + (vma.has(Vma.Flag.WRITE) ? "w" : "-"));
        text.add(Output.lowerCaseName(vma.backing()));
        if (vma.fileBacked()) {
            text.add("off=" + vma.offset());
        }
        for (Vma.Flag flag : Vma.Flag.values()) {
            if (vma.has(flag) && flag != Vma.Flag.READ && flag != Vma.Flag.WRITE) {
                text.add(Output.lowerCaseName(flag));
            }
        }
        return text.toString();
    }

    /**
     * The lines of {@code kernel-cex.mustache} for a range of pages: one, or one for each kernel if the base differs.
     */
    private static List<Line> pageLines(List<StateTable.PageRow> rows, boolean hasBase) {
        List<Line> lines = new ArrayList<>();
        for (StateTable.PageRow row : rows) {
            if (!hasBase || row.base().words().equals(row.tested().words())) {
                lines.add(new Line(row.pages(), "both", cells(row.tested(), row.base())));
            } else {
                lines.add(new Line(row.pages(), "base", cells(row.base(), row.tested())));
                lines.add(new Line("", "patch", cells(row.tested(), row.base())));
            }
        }
        return lines;
    }

    /** {@code onOtherKernel} only decides which words are marked. */
    private static List<PageCell> cells(PageReading page, PageReading onOtherKernel) {
        return Stream.of(PageField.Group.values())
                .map(group -> cell(group, page, onOtherKernel))
                .toList();
    }

    private static PageCell cell(PageField.Group group, PageReading page, PageReading onOtherKernel) {
        List<PageField> differences = page.differences(onOtherKernel);
        List<MarkedWord> words = new ArrayList<>();
        for (PageField field : group.fields()) {
            if (!page.word(field).isEmpty()) {
                words.add(new MarkedWord(page.word(field), differences.contains(field)));
            }
        }
        String number = switch (group) {
            case FOLIO -> page.frame();
            case SLOT -> page.slot();
            default -> "";
        };
        boolean partial = !page.words().keySet().containsAll(group.fields());
        return new PageCell(words, number, partial, words.isEmpty() && !partial);
    }

    /** {@code kernel} is "base", "patch" or "both". A "patch" line has no {@code pages}, since the line above does. */
    record Line(String pages, String kernel, List<PageCell> cells) {}

    /**
     * @param number the frame or the slot in those columns, and otherwise empty
     * @param partial whether one of the fields could not be read
     * @param blank whether all fields were read, but none has a word to show
     */
    record PageCell(List<MarkedWord> words, String number, boolean partial, boolean blank) {}

    record MarkedWord(String text, boolean differs) {}
}
