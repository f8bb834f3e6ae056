package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.CallRow;
import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.search.Session;
import dev.pagetwin.checker.kernel.search.Statistics;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Runs transitions to the exit of their processes, which leak checks need, and with injected failures. That takes
 * several times as long, so it is done once for each root, type of call and set of changed instructions that it ran.
 */
final class WholePrograms implements Search.Monitor {
    /** The further allocations of a call are mostly a loop over its pages. */
    private static final int MAX_INJECTIONS = 24;

    private final Kernels kernels;
    private final Explorer.Triage triage;
    private final Explorer.Monitor monitor;

    WholePrograms(Kernels kernels, Explorer.Triage triage, Explorer.Monitor monitor) {
        this.kernels = kernels;
        this.triage = triage;
        this.monitor = monitor;
    }

    /** With a patch it takes only the transitions that ran it, and fails each of their allocations and I/Os in turn. */
    Statistics run(List<Transition> transitions) {
        Set<List<Object>> classes = new HashSet<>();
        List<Transition> chosen = new ArrayList<>();
        for (Transition one : transitions) {
            if (one.result() == Transition.Result.PASSED
                    && !one.open()
                    && (one.ranPatch() || kernels.marks().isEmpty())
                    && classes.add(List.of(one.from().root().name(), one.call().type(), one.marks()))) {
                chosen.add(one);
            }
        }
        // Programs with the same settings follow each other quickly.
        chosen.sort(Comparator.comparing(one -> one.from().root().name()));
        Session session = new Session(triage.runner(), triage.bugs(), this);
        for (int i = 0; i < chosen.size() && !enough(); i++) {
            monitor.progress("leaks and injected failures", i, chosen.size());
            test(session, chosen.get(i));
        }
        session.endBatch();
        return session.statistics();
    }

    private void test(Session session, Transition transition) {
        State from = transition.from();
        Alphabet.Move move = transition.move(kernels.features());
        List<Call> calls = new ArrayList<>(List.of(move.call()));
        calls.addAll(from.root().trip(move.after()));
        Program program = from.then(calls);
        session.test(program, false);
        if (!transition.ranPatch() || CallTable.row(move.call().type()).has(CallRow.Flag.NO_INJECTION)) {
            return;
        }
        int index = from.path().calls().size();
        failEach(session, program, index);
        Transition.Costs cost = transition.cost();
        if (cost != null && cost.now().get(Transition.Metric.SWAP_IO.ordinal()) > 0) {
            failEach(session, new Program(program.setup().with(Arg.IO_ERRORS, true), program.calls()), index);
        }
    }

    private void failEach(Session session, Program program, int index) {
        for (int n = 1; n <= MAX_INJECTIONS && !enough(); n++) {
            int nth = n;
            Program failing = program.with(index, call -> call.with(Arg.FAIL_NTH, nth));
            if (kernels.features().lacks(failing) != null || !failing.defined().equals(failing)) {
                return;
            }
            Trace.Completion done = session.test(failing, false).trace().completion(index + 1);
            if (done == null || !done.injected()) {
                return;
            }
        }
    }

    @Override
    public boolean enough() {
        return requested() || triage.bugs().all().stream().anyMatch(Bug::isNew);
    }

    @Override
    public boolean requested() {
        return monitor.requested();
    }

    @Override
    public void advance(long calls) {}
}
