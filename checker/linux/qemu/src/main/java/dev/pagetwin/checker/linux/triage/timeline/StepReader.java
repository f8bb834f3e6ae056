package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.triage.timeline.ReadingPlan.Pause;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.model.script.page.PageSummary.Flag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Reads the pages after a step, with extra calls, the <i>probes</i>. OBSERVE calls come first, since they do not touch
 * the pages, while the READs of their contents change their state.
 */
final class StepReader {
    private static final String REPORT_EACH_PAGE = "each";

    private final ReadingPlan plan;
    private final InspectedKernel kernel;

    /** Keyed by the number of a step's last call. */
    private final Map<Integer, Map<PageAddress, PageReading>> pagesByStep = new HashMap<>();

    /** Each step as the number of its last call. */
    private final SortedSet<Integer> stepsUnreadByPlugin = new TreeSet<>();

    private boolean mayHaveReadForeignData;

    StepReader(ReadingPlan plan, InspectedKernel kernel) {
        this.plan = plan;
        this.kernel = kernel;
    }

    Map<Integer, Map<PageAddress, PageReading>> pagesByStep() {
        return pagesByStep;
    }

    List<Integer> stepsUnreadByPlugin() {
        return List.copyOf(stepsUnreadByPlugin);
    }

    boolean mayHaveReadForeignData() {
        return mayHaveReadForeignData;
    }

    /** Returns {@code PAUSED} on success, and otherwise how the run has ended. */
    Trace.End read(Vm vm, Pause pause) {
        ProbedRun run = new ProbedRun(vm, plan.finding().program(), pause.lastCall());
        Map<PageAddress, Integer> observeCallNumbers = new LinkedHashMap<>();
        for (PageAddress address : plan.addresses(pause)) {
            Call observeOnePage = address.call(CallType.OBSERVE).with(Arg.VIEW, REPORT_EACH_PAGE);
            observeCallNumbers.put(address, run.addProbe(observeOnePage));
        }
        vm.restore();
        Trace trace = run.runToLastProbe();
        if (trace.end() != Trace.End.PAUSED) {
            return trace.end();
        }

        Map<PageAddress, ProbedPage> probedPages = new TreeMap<>();
        Program program = run.programWithProbes();
        observeCallNumbers.forEach((address, callNumber) -> {
            probedPages.put(address, ProbedPage.of(program, trace, callNumber, vm.pageSize()));
            boolean pluginHasReadState = trace.states().containsKey(callNumber);
            if (!pluginHasReadState) {
                stepsUnreadByPlugin.add(pause.lastCall());
            }
        });
        Map<PageAddress, Content> contents = readContents(run, pause, probedPages, vm.pageSize());

        Map<PageAddress, PageReading> pages = describe(probedPages, contents, pause);
        addLeakedSlots(pages, trace, pause);
        pagesByStep.put(pause.lastCall(), pages);
        return Trace.End.PAUSED;
    }

    private Map<PageAddress, Content> readContents(
            ProbedRun run, Pause pause, Map<PageAddress, ProbedPage> probedPages, int pageSize) {
        Map<PageAddress, Integer> readCallNumbers = new HashMap<>();
        probedPages.forEach((address, page) -> {
            Call read = address.call(CallType.READ);
            // Add a read only if the specification defines its result.
            if (page.isReadable() && pause.predictedMemory().defines(read)) {
                readCallNumbers.put(address, run.addProbe(read));
            }
        });
        if (readCallNumbers.isEmpty() || !plan.readsContent()) {
            return Map.of();
        }
        Trace trace = run.runToLastProbe();
        checkForForeignData(run.programWithProbes(), trace, pageSize);
        Map<PageAddress, Content> contents = new HashMap<>();
        readCallNumbers.forEach((address, callNumber) -> {
            Trace.Completion completion = trace.completion(callNumber);
            if (completion != null) {
                completion.seen().pages().stream()
                        .filter(access -> access.fault() == Observation.Fault.NONE)
                        .forEach(access -> contents.put(address, access.content()));
            }
        });
        return contents;
    }

    /** The run has bypassed the usual checks for failures. So check here whether it has read a wrong value. */
    private void checkForForeignData(Program program, Trace trace, int pageSize) {
        // findWrongValue looks only at the program and the trace, so the other components can be empty.
        Outcome outcome = new Outcome(program, trace, /* judgedCalls= */ 0, List.of(), /* whyAbandoned= */ null);
        Failure wrongValue = outcome.findWrongValue(pageSize);
        mayHaveReadForeignData |= wrongValue != null && wrongValue.mayBeSecurityBug();
    }

    private Map<PageAddress, PageReading> describe(
            Map<PageAddress, ProbedPage> probedPages, Map<PageAddress, Content> contents, Pause pause) {
        Map<PageAddress, PageReading> pages = new HashMap<>();
        probedPages.forEach((address, page) -> {
            Vma vma = pause.predictedMemory().vma(address.mm(), address.va());
            PageWords words = new PageWords(page, /* canReadSavedTags= */ kernel.isFullyReadable());
            pages.put(address, words.describe(vma, contents.get(address)));
        });
        return pages;
    }

    private void addLeakedSlots(Map<PageAddress, PageReading> pages, Trace trace, Pause pause) {
        // No PTE leads to a leaked slot any more. The plugin still lists that slot directly after the step, but not
        // after the probes. The trace keeps a step's state under the number of its first call.
        GuestState afterStep = trace.states().get(pause.firstCall());
        if (afterStep != null) {
            pages.put(PageAddress.LEAKED_SLOTS, describeFirstLeakedSlot(afterStep, kernel.isFullyReadable()));
        }
    }

    /** Finds the swap slots that have a count or saved tags although no PTE refers to them. */
    private static PageReading describeFirstLeakedSlot(GuestState pluginState, boolean readsSavedTags) {
        List<GuestState.Slot> leaked = pluginState.slots().stream()
                .filter(slot -> isLeaked(slot, pluginState))
                .toList();
        Map<PageField, String> words = PageReading.allFieldsClear();
        String name = "";
        if (!leaked.isEmpty()) {
            GuestState.Slot first = leaked.get(0);
            name = GuestState.Slot.name(first.entry());
            words.put(PageField.SWAP_COUNT, first.count() == 0 ? "free" : "swap-count=" + first.count());
            words.put(PageField.SAVED_TAGS, first.savedTags() ? Flag.SAVED_TAGS.text() : "");
        }
        if (!readsSavedTags) {
            words.remove(PageField.SAVED_TAGS);
        }
        return new PageReading(words, /* frame= */ "", name);
    }

    private static boolean isLeaked(GuestState.Slot slot, GuestState pluginState) {
        boolean inPte = pluginState.mappings().stream().anyMatch(mapping -> mapping.slot() == slot.entry());
        boolean isFreeWithTags = slot.use() == GuestState.Use.FREE && slot.savedTags();
        return !inPte && (slot.use() == GuestState.Use.COUNTED || isFreeWithTags);
    }

    /** One run of the failing program, with probes inserted after a step. More can be added while it is paused. */
    private static final class ProbedRun {
        private final Vm vm;
        private final Program program;
        private final int callsBeforeProbes;
        private final List<Call> probes = new ArrayList<>();

        ProbedRun(Vm vm, Program program, int callsBeforeProbes) {
            this.vm = vm;
            this.program = program;
            this.callsBeforeProbes = callsBeforeProbes;
        }

        /** Returns the probe's call number. */
        int addProbe(Call probe) {
            probes.add(probe);
            return lastProbeNumber();
        }

        Trace runToLastProbe() {
            return vm.runTo(programWithProbes(), lastProbeNumber(), /* profile= */ false);
        }

        /**
         * The calls after the probes never run, but must stay: the guest starts a program differently if it has a race
         * anywhere.
         */
        Program programWithProbes() {
            List<Call> calls = new ArrayList<>(program.calls());
            calls.addAll(callsBeforeProbes, probes);
            return new Program(program.setup(), calls);
        }

        private int lastProbeNumber() {
            return callsBeforeProbes + probes.size();
        }
    }
}
