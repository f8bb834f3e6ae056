package dev.pagetwin.checker.kernel.search;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Bugs;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Judge;
import dev.pagetwin.checker.kernel.vm.GuestException;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.checker.kernel.vm.Vm;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Compatibility;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The part of a search that one guest runs. Its result is a function of the campaign and the task.
 *
 * <p>Programs run in batches, each from the initial state, and the gauges are read after each batch.
 */
public final class Session implements Programs.Tester {
    private static final int PROGRAMS_PER_BATCH = 10;
    private static final int FREE_BUGS = 2;

    private final Runner runner;
    private final Bugs bugs;
    private final Search.Monitor monitor;
    private final Statistics statistics = new Statistics();

    /** What has run since the initial state. */
    private final List<Outcome> batch = new ArrayList<>();

    private boolean comparing;

    /** For programs of the caller's choice. The last must be followed by {@link #endBatch}. */
    public Session(Runner runner, Bugs bugs, Search.Monitor monitor) {
        this.runner = runner;
        this.bugs = bugs;
        this.monitor = monitor;
    }

    /** Runs programs until the task's calls were judged, or the monitor says that it is enough. */
    public static Search.Result run(Campaign campaign, Search.Task task, Search.Monitor monitor) {
        return run(campaign, campaign.vm(), campaign.base(), task, monitor);
    }

    /** The same on other VMs than the campaign's. */
    static Search.Result run(
            Campaign campaign,
            Vm.Image tested,
            Vm.@Nullable Image unpatched,
            Search.Task task,
            Search.Monitor monitor) {
        // Once zswap has been on, the kernel reads no large folio from swap for the rest of the batch.
        Capabilities kernel = task.number() % 2 == 1
                ? campaign.kernel()
                : campaign.kernel().without(Feature.ZSWAP, "off in this session");
        Guide guide = new Guide(task.corpus(), task.reached(), campaign.vm().marks());
        try (Runner runner = new Runner(tested);
                @Nullable Runner base = unpatched == null ? null : new Runner(unpatched)) {
            Judge judge =
                    new Judge(runner, campaign.kernel(), base, campaign.vm().marks(), campaign.baseline(), monitor);
            Session session = new Session(runner, new Bugs(judge, monitor, task.bugs()), monitor);
            session.comparing = base != null;
            session.statistics.add(Statistics.SESSIONS, 1);
            session.statistics.add(
                    kernel.has(Feature.ZSWAP) ? "sessions with zswap" : "sessions without zswap",
                    monitor.enough() ? 0 : 1);
            List<String> errors = new ArrayList<>();
            try {
                session.search(
                        new Programs(kernel, new Dice(campaign.seed() * 1_000_003 + task.number()), guide, session),
                        task,
                        kernel.has(Feature.TWO_CPUS) ? 2 : 1);
            } catch (GuestException e) {
                errors.add(String.valueOf(e.getMessage()));
            }
            session.statistics.add("cost in calls, with leak checks and shrinking", runner.cost());
            return new Search.Result(session.bugs.hit(), session.statistics, runner.coverage(), guide.corpus(), errors);
        }
    }

    /**
     * A second CPU slows the guest and hides its page tables, and objects that are charged to a cgroup move to slab
     * caches that are not counted. So only the last part has these.
     */
    private void search(Programs programs, Search.Task task, int maxCpus) {
        for (boolean last : List.of(false, true)) {
            long end = last ? task.calls() : task.calls() * 4 / 5;
            while (statistics.get(Statistics.SPENT) < end && !monitor.enough()) {
                programs.next(last ? maxCpus : 1, last);
            }
            endBatch();
        }
    }

    public Statistics statistics() {
        return statistics;
    }

    @Override
    public List<Bug> bugs() {
        return bugs.all();
    }

    @Override
    public Outcome test(Program program, boolean profile) {
        if (batch.isEmpty()) {
            runner.reset(program.setup());
        }
        Outcome outcome = runner.next(program, profile);
        batch.add(outcome);
        statistics.add(outcome);
        spend(Math.max(1, outcome.judged()));
        if (outcome.crashed() || batch.size() == PROGRAMS_PER_BATCH) {
            endBatch();
        }
        return outcome;
    }

    /** The judge needs the VM, so the failures of a batch wait until its gauges are read. */
    public void endBatch() {
        List<Outcome> outcomes = List.copyOf(batch);
        batch.clear();
        List<Program> programs = outcomes.stream().map(Outcome::program).toList();
        if (programs.isEmpty() || monitor.requested()) {
            return;
        }
        int last = programs.size() - 1;
        boolean crashed = outcomes.get(last).crashed();
        List<Program> sound = crashed ? programs.subList(0, last) : programs;
        long start = runner.cost() - statistics.get(Statistics.TRIAGE);
        Runner.Reading growth = crashed ? null : runner.growthNow(sound);
        for (int i = 0; i <= last && !monitor.requested(); i++) {
            triage(programs.subList(0, i), outcomes.get(i));
        }
        if (!sound.isEmpty() && !monitor.requested()) {
            growth = growth == null ? runner.growthOf(sound) : growth;
            statistics.add(growth.usage());
            locate(sound, growth);
        }
        statistics.add("cost of leak checks", runner.cost() - statistics.get(Statistics.TRIAGE) - start);
        for (Outcome outcome : comparing ? outcomes : List.<Outcome>of()) {
            if (!outcome.crashed() && !monitor.requested() && leavesDoubt(outcome)) {
                statistics.add("programs compared with the base", 1);
                triage(outcome.program(), () -> bugs.addRegression(sequential(outcome.program())));
            }
        }
    }

    /** In a checked program, the rules have judged all but the errors. */
    private static boolean leavesDoubt(Outcome outcome) {
        List<Call> calls = outcome.program().calls();
        boolean doubt = outcome.program().uses(Arg.UNCHECKED);
        for (int i = 0; i < calls.size(); i++) {
            Trace.Completion done = outcome.trace().completion(i + 1);
            doubt |= done != null
                    && !done.injected()
                    && done.seen().result() < 0
                    && !calls.get(i).has(Arg.ERROR);
        }
        return doubt;
    }

    /** Without all that entitles two kernels to differ: see {@link Compatibility#comparableCalls}. */
    private static Program sequential(Program program) {
        List<Call> calls = new ArrayList<>(program.calls());
        calls.replaceAll(call -> call.has(Arg.KILL)
                ? Call.of(CallType.EXIT).with(Arg.MM, call.mm())
                : call.with(Arg.RACE, 0).with(Arg.DELAY, 0).with(Arg.RESUME, 0).with(Arg.FAIL_NTH, 0));
        return new Program(program.setup().with(Arg.CPUS, 1).with(Arg.KMEM, 0).with(Arg.LIMIT, 0), calls).defined();
    }

    /** Finds the programs that have raised a gauge or caused a late crash. */
    private void locate(List<Program> programs, Runner.Reading growth) {
        Map<String, Long> unexplained = new HashMap<>(growth.usage().gauges());
        unexplained.keySet().removeIf(bugs::settled);
        Failure crash = growth.crash();
        List<Program> ran = growth.ran();
        if (unexplained.isEmpty() && crash == null || monitor.requested()) {
            return;
        }
        if (crash != null && !ran.isEmpty()) {
            // These programs had passed, but races go differently in another state.
            Finding finding = new Finding(ran.subList(0, ran.size() - 1), ran.get(ran.size() - 1), crash);
            triage(finding.program(), () -> bugs.add(finding));
            return;
        }
        List<Program> rest = new ArrayList<>(programs);
        for (Program suspect :
                programs.size() == 1 ? List.<Program>of() : runner.suspects(programs, unexplained.keySet())) {
            List<Failure> failures = monitor.requested() ? List.of() : check(List.of(suspect));
            failures.forEach(leak -> unexplained.computeIfPresent(leak.subject(), (any, sum) -> sum - leak.amount()));
            if (!failures.isEmpty()) {
                rest.remove(suspect);
            }
        }
        if (rest.size() == programs.size()) {
            // They fail only together.
            check(programs);
        } else if (!rest.isEmpty()
                && (crash != null || unexplained.values().stream().anyMatch(left -> left > 0))) {
            locate(rest, runner.growthOf(rest));
        }
    }

    /** Runs programs from the initial state, and judges what shows after their calls. Returns those failures. */
    private List<Failure> check(List<Program> programs) {
        List<Program> earlier = programs.subList(0, programs.size() - 1);
        Outcome outcome = runner.check(earlier, programs.get(earlier.size()), Runner.FEW_LEAK_READINGS);
        List<Failure> late = outcome.failures().stream()
                .filter(failure -> failure.call() == 0)
                .toList();
        triage(earlier, new Outcome(outcome.program(), outcome.trace(), outcome.judged(), late, null));
        return late;
    }

    private void triage(List<Program> earlier, Outcome outcome) {
        triage(outcome.program(), () -> bugs.add(earlier, outcome.program(), outcome.failures()));
    }

    /** Work on new bugs that keep coming counts against the budget, so that a run on a broken kernel ends soon. */
    private void triage(Program program, Supplier<@Nullable Bug> adding) {
        long before = runner.cost();
        Bug bug = adding.get();
        if (bug == null) {
            return;
        }
        statistics.add("hits of " + bug.signature().title(), 1);
        statistics.add(Statistics.TRIAGE, runner.cost() - before);
        long unknown = bugs.all().stream().filter(other -> !other.known()).count();
        if (!bug.known() && (bug.count() > 1 || unknown > FREE_BUGS)) {
            spend(runner.cost() - before + 10L * program.calls().size());
        }
    }

    private void spend(long calls) {
        statistics.add(Statistics.SPENT, calls);
        monitor.advance(calls);
    }
}
