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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Reads the pages of a failing program after a given step, for a {@link TimelineReader}. A step is one call, or calls
 * that race. Calls are numbered from 1.
 *
 * <p>The program runs to the end of the step, and then makes <i>probes</i>: extra calls that inspect the pages. There
 * are two rounds. First, OBSERVE calls report the state of each page without touching it. Then READ calls fetch the
 * contents, which changes that state. Our QEMU plugin adds what it can read from the kernel's memory.
 *
 * <p>One instance serves all steps of a program, and collects what they have shown.
 */
final class StepReader {
    private final ReadingPlan plan;
    private final ShownKernel kernel;

    /** The pages that were read after each step, by the number of the step's last call. */
    private final Map<Integer, Map<PageAddress, PageReading>> pagesByStep = new HashMap<>();

    /** The last calls of the steps after which the plugin has read nothing. */
    private final SortedSet<Integer> stepsUnreadByPlugin = new TreeSet<>();

    private boolean mayHaveReadForeignData;

    StepReader(ReadingPlan plan, ShownKernel kernel) {
        this.plan = plan;
        this.kernel = kernel;
    }

    Map<Integer, Map<PageAddress, PageReading>> pagesByStep() {
        return pagesByStep;
    }

    List<Integer> stepsUnreadByPlugin() {
        return List.copyOf(stepsUnreadByPlugin);
    }

    /** Whether some page has held a wrong value that may come from another process. */
    boolean mayHaveReadForeignData() {
        return mayHaveReadForeignData;
    }

    /**
     * Runs the program from the VM's snapshot to the end of a step, and records its pages.
     *
     * @return {@code PAUSED} on success, and otherwise how the run has ended
     */
    Trace.End read(Vm vm, Pause pause) {
        List<PageAddress> addresses = plan.addresses(pause);
        List<Call> probes = new ArrayList<>();
        // With view=each, an observe call reports the state of each page in its range, here of one page.
        addresses.forEach(address -> probes.add(address.call(CallType.OBSERVE).with(Arg.VIEW, "each")));
        Program observing = withProbesAfter(probes, pause);
        vm.restore();
        Trace trace = vm.runTo(observing, pause.lastCall() + probes.size(), /* profile= */ false);
        if (trace.end() != Trace.End.PAUSED) {
            return trace.end();
        }
        Map<PageAddress, ProbedPage> observed = observedPages(vm, observing, trace, pause, addresses);
        Map<PageAddress, Content> contents = readContents(vm, pause, probes, observed);
        Map<PageAddress, PageReading> pages = new HashMap<>();
        observed.forEach((address, page) -> {
            Vma vma = pause.predictedMemory().vma(address.mm(), address.va());
            PageWords words = new PageWords(page, /* canReadSavedTags= */ kernel.isFullyReadable());
            pages.put(address, words.describe(vma, contents.get(address)));
        });
        addLeakedSlots(pages, trace, pause);
        pagesByStep.put(pause.lastCall(), pages);
        return Trace.End.PAUSED;
    }

    /** Returns what the OBSERVE probes of a run have reported. The run has made one probe for each address. */
    private Map<PageAddress, ProbedPage> observedPages(
            Vm vm, Program observing, Trace trace, Pause pause, List<PageAddress> addresses) {
        Map<PageAddress, ProbedPage> observed = new TreeMap<>();
        int call = pause.lastCall();
        for (PageAddress address : addresses) {
            // The probes follow the step's last call, in the order of the addresses.
            call++;
            observed.put(address, ProbedPage.of(observing, trace, call, vm.pageSize()));
            boolean pluginHasReadState = trace.states().containsKey(call);
            if (!pluginHasReadState) {
                stepsUnreadByPlugin.add(pause.lastCall());
            }
        }
        return observed;
    }

    /**
     * Continues the paused run, and returns the data and tags of each page that can be read without a fault.
     *
     * @param observations the OBSERVE probes, which have already run
     */
    private Map<PageAddress, Content> readContents(
            Vm vm, Pause pause, List<Call> observations, Map<PageAddress, ProbedPage> observed) {
        List<Call> probes = new ArrayList<>(observations);
        Map<PageAddress, Integer> callNumbers = new HashMap<>();
        observed.forEach((address, page) -> {
            Call read = address.call(CallType.READ);
            // Add a read only if the specification defines its result.
            if (page.isReadable() && pause.predictedMemory().defines(read)) {
                probes.add(read);
                callNumbers.put(address, pause.lastCall() + probes.size());
            }
        });
        if (callNumbers.isEmpty() || !plan.readsContent()) {
            return Map.of();
        }
        Program reading = withProbesAfter(probes, pause);
        Trace trace = vm.runTo(reading, pause.lastCall() + probes.size(), /* profile= */ false);
        checkForForeignData(reading, trace, vm.pageSize());
        Map<PageAddress, Content> contents = new HashMap<>();
        callNumbers.forEach((address, call) -> {
            Trace.Completion completion = trace.completion(call);
            if (completion != null) {
                // The read covers one page. Keep its content unless the access has faulted.
                completion.seen().pages().stream()
                        .filter(access -> access.fault() == Observation.Fault.NONE)
                        .forEach(access -> contents.put(address, access.content()));
            }
        });
        return contents;
    }

    /** The run has bypassed the usual checks for failures. So check here whether it has read a wrong value. */
    private void checkForForeignData(Program program, Trace trace, int pageSize) {
        Outcome unjudged = new Outcome(program, trace, /* judgedCalls= */ 0, List.of(), /* whyAbandoned= */ null);
        Failure wrong = unjudged.findWrongValue(pageSize);
        mayHaveReadForeignData |= wrong != null && wrong.mayBeSecurityBug();
    }

    /** Lists a swap slot that the step has leaked as if it were a page, under a made-up address. */
    private void addLeakedSlots(Map<PageAddress, PageReading> pages, Trace trace, Pause pause) {
        // Use the state that the plugin has read directly after the step, which is stored under the step's first call.
        // Only that state still lists the slots that the step's pages used before the step.
        GuestState state = trace.states().get(pause.firstCall());
        if (state != null) {
            pages.put(PageAddress.LEAKED_SLOTS, LeakedSlots.describeFirst(state, kernel.isFullyReadable()));
        }
    }

    /**
     * Returns the program with probes inserted after a step. The program's later calls never run, but they must stay:
     * if a program contains a race anywhere, the guest starts it differently. Removing a later race would thus change
     * the run.
     */
    private Program withProbesAfter(List<Call> probes, Pause pause) {
        Program program = plan.finding().program();
        List<Call> calls = new ArrayList<>(program.calls());
        calls.addAll(pause.lastCall(), probes);
        return new Program(program.setup(), calls);
    }
}
