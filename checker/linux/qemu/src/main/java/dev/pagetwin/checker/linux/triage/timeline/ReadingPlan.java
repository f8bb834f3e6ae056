package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Chooses which pages of a failing program are inspected, and after which steps; a step is one call, or several that
 * race. Each pause costs a new run, so a long program is paused only after its last steps.
 *
 * @param pages in ascending order; they are read in every process
 */
record ReadingPlan(
        Finding finding,
        List<Pause> pauses,
        List<Integer> pages,
        boolean isPartial,
        boolean readsContent,
        List<String> notes) {
    private static final int MAX_PAUSES = 24;

    /** Enough for two contpte blocks of 4K pages. */
    private static final int MAX_PAGES = 32;

    /**
     * The end of a step. Calls count from 1, and {@code predictedMemory} is the specification's state after the step.
     */
    record Pause(int firstCall, int lastCall, Memory predictedMemory) {
        boolean includesCall(int call) {
            return firstCall <= call && call <= lastCall;
        }
    }

    static ReadingPlan of(Finding finding) {
        List<Pause> pauses = pausesUntilFailure(finding);
        List<String> notes = new ArrayList<>();
        List<Integer> mapped = mappedPages(pauses);
        boolean isPartial = mapped.size() > MAX_PAGES || pauses.size() > MAX_PAUSES;
        List<Integer> pages = mapped;
        if (mapped.size() > MAX_PAGES) {
            pages = pagesByRelevance(finding).stream()
                    .filter(mapped::contains)
                    .limit(MAX_PAGES)
                    .sorted()
                    .toList();
            notes.add("Of " + mapped.size()
                    + " pages, only those at the failure and around the ends of ranges were read: va="
                    + PageAddress.ranges(pages) + ".");
        }
        if (pauses.size() > MAX_PAUSES) {
            pauses = pauses.subList(pauses.size() - MAX_PAUSES, pauses.size());
            notes.add("The program is long, so no page was read before call "
                    + pauses.get(0).firstCall() + ".");
        }
        // The report must never show data that a kernel bug has leaked from another process. Normally such data is
        // detected, because it differs from what the specification predicts. But for a program with the setting
        // unchecked=yes there is no prediction, so its content is not read at all.
        boolean readsContent = !finding.program().setup().has(Arg.UNCHECKED);
        if (!readsContent) {
            notes.add("Content was not read: with unchecked=yes, nothing tells whether it is the program's own.");
        }
        return new ReadingPlan(finding, pauses, pages, isPartial, readsContent, notes);
    }

    List<PageAddress> addresses(Pause pause) {
        List<PageAddress> addresses = new ArrayList<>();
        for (int mm = 0; mm < Memory.PROCESSES; mm++) {
            if (pause.predictedMemory().isAlive(mm)) {
                for (int va : pages) {
                    addresses.add(new PageAddress(mm, va));
                }
            }
        }
        return addresses;
    }

    /** Ends with the failing step, or earlier at one whose effect the specification cannot predict. */
    private static List<Pause> pausesUntilFailure(Finding finding) {
        List<Pause> pauses = new ArrayList<>();
        Memory memory = Memory.initial(finding.program().setup());
        int callsSoFar = 0;
        for (Step step : finding.program().steps()) {
            Memory after = step.predictVmas(memory);
            if (after == null) {
                break;
            }
            Pause pause = new Pause(callsSoFar + 1, callsSoFar + step.calls().size(), after);
            pauses.add(pause);
            if (pause.includesCall(finding.failure().call())) {
                break;
            }
            callsSoFar = pause.lastCall();
            memory = after;
        }
        return pauses;
    }

    private static List<Integer> mappedPages(List<Pause> pauses) {
        BitSet mapped = new BitSet();
        for (Pause pause : pauses) {
            Memory memory = pause.predictedMemory();
            for (int mm = 0; mm < Memory.PROCESSES; mm++) {
                if (!memory.isAlive(mm)) {
                    continue;
                }
                for (int va = 0; va < memory.pages(); va++) {
                    if (memory.vma(mm, va).mapped()) {
                        mapped.set(va);
                    }
                }
            }
        }
        return mapped.stream().boxed().toList();
    }

    /** The page with the wrong value comes first, then the ends of each call's range, from the last call backwards. */
    private static Set<Integer> pagesByRelevance(Finding finding) {
        List<Call> calls = finding.program().calls();
        Set<Integer> pages = new LinkedHashSet<>();
        Violation.Mismatch wrong = finding.failure().mismatch();
        if (wrong != null && finding.failure().call() > Failure.NO_CALL) {
            // failure().call() counts from 1. wrong.page() is an offset from the start of that call's range.
            int failingIndex = finding.failure().call() - 1;
            int wrongPage = calls.get(failingIndex).va() + wrong.page();
            pages.addAll(addressesOverTime(wrongPage, calls.subList(0, failingIndex)));
        }
        for (int i = calls.size() - 1; i >= 0; i--) {
            Call call = calls.get(i);
            pages.addAll(aroundEnds(call.range()));
            if (movesPages(call)) {
                pages.addAll(aroundEnds(call.destination()));
            }
        }
        return pages;
    }

    /** A page may have been damaged at any address that it had before the earlier calls moved it. */
    private static Set<Integer> addressesOverTime(int va, List<Call> earlier) {
        Set<Integer> addresses = new LinkedHashSet<>(List.of(va));
        for (int i = earlier.size() - 1; i >= 0; i--) {
            Call call = earlier.get(i);
            if (movesPages(call)) {
                addresses.addAll(addressesBeforeMove(call, addresses));
            }
        }
        return addresses;
    }

    private static List<Integer> addressesBeforeMove(Call move, Set<Integer> addressesAfter) {
        List<Integer> sources = new ArrayList<>();
        for (int address : addressesAfter) {
            int offset = address - move.destination().va();
            if (offset >= 0 && offset < move.len()) {
                sources.add(move.va() + offset);
            }
        }
        return sources;
    }

    private static boolean movesPages(Call call) {
        return call.type().takes(Arg.TO);
    }

    private static List<Integer> aroundEnds(Range range) {
        return List.of(range.va(), range.end() - 1, range.va() - 1, range.end());
    }
}
