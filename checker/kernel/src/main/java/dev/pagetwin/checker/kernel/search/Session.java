package dev.pagetwin.checker.kernel.search;

import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.observe.Gauge;
import dev.pagetwin.checker.kernel.observe.Usage;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.vm.Guest;
import dev.pagetwin.checker.kernel.vm.GuestException;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The part of a search that one guest runs. Its result is a function of the campaign and the task. */
public final class Session implements Programs.Tester {
    /** In calls, like all costs. */
    private static final int COST_PER_LEAK_CHECK = 1200;

    private static final int RECENT_PROGRAMS = 16;
    private static final int FREE_BUGS = 2;
    private static final long FIRST_SLACK = 8;
    private static final long MAX_SLACK = 128;
    /** A gauge that starts without slack gets some after so many alarms. */
    private static final long EXACT_ALARMS = 3;
    /** A known leak that keeps coming costs too much to trace each time. */
    private static final int HITS_BEFORE_MUTING = 2;

    private final Runner runner;
    private final Triage triage;
    private final Search.Monitor monitor;
    private final Statistics statistics = new Statistics();
    /** The programs since the last check for leaks. */
    private final List<Program> suspects = new ArrayList<>();

    private final Deque<Program> recent = new ArrayDeque<>();
    /** The level of each gauge at which a leak is suspected. */
    private final Map<String, Long> limits = new HashMap<>();
    /** Slab caches also grow for other reasons, so each alarm makes a gauge less sensitive. */
    private final Map<String, Long> slack = new HashMap<>();

    private Usage usage = new Usage(Map.of(), Map.of());
    private @Nullable Guest measured;
    private long nextLeakCheck;

    private Session(Runner runner, Triage triage, Search.Monitor monitor) {
        this.runner = runner;
        this.triage = triage;
        this.monitor = monitor;
    }

    /** Runs programs until the task's calls were judged, or the monitor says that it is enough. */
    public static Search.Result run(Campaign campaign, Search.Task task, Search.Monitor monitor) {
        // Once zswap has been on, the kernel reads no large folio from swap until it boots again.
        Capabilities kernel = task.number() % 2 == 1
                ? campaign.kernel()
                : campaign.kernel().without(Feature.ZSWAP, "off in this boot");
        Guide guide = new Guide(task.corpus(), task.reached(), campaign.vm().marks());
        try (Runner runner = new Runner(campaign.vm());
                Triage triage = new Triage(campaign, runner, monitor, task.bugs())) {
            Session session = new Session(runner, triage, monitor);
            session.statistics.add(Statistics.SESSIONS, 1);
            session.statistics.add(
                    kernel.has(Feature.ZSWAP) ? "boots with zswap" : "boots without zswap", monitor.enough() ? 0 : 1);
            List<String> errors = new ArrayList<>();
            try {
                session.search(
                        new Programs(kernel, new Dice(campaign.seed() * 1_000_003 + task.number()), guide, session),
                        task,
                        kernel.has(Feature.TWO_CPUS) ? 2 : 1,
                        campaign.guided());
            } catch (GuestException e) {
                errors.add(String.valueOf(e.getMessage()));
            }
            session.statistics.add("cost in calls, with boots, leak checks and shrinking", runner.cost());
            return new Search.Result(triage.hit(), session.statistics, runner.coverage(), guide.corpus(), errors);
        }
    }

    /**
     * A second CPU slows the guest and hides its page tables, and objects that are charged to a cgroup move to slab
     * caches that are not counted. So only the last part has these.
     */
    private void search(Programs programs, Search.Task task, int maxCpus, boolean guided) {
        for (boolean last : List.of(false, true)) {
            long end = last ? task.calls() : task.calls() * 4 / 5;
            while (statistics.get(Statistics.SPENT) < end && !monitor.enough()) {
                programs.next(last ? maxCpus : 1, last, guided);
                if (runner.cost() >= nextLeakCheck) {
                    checkLeaks();
                }
            }
            checkLeaks();
        }
    }

    @Override
    public List<Bug> bugs() {
        return triage.bugs();
    }

    @Override
    public Outcome test(Program program, boolean profile) {
        runner.suit(program.setup());
        if (runner.guest() != measured) {
            resetGauges();
        }
        Outcome outcome = runner.run(program, profile);
        statistics.add(outcome);
        spend(Math.max(1, outcome.judged()));
        if (!failed(culprit(outcome))) {
            suspects.add(program);
        }
        recent.addFirst(program);
        if (recent.size() > RECENT_PROGRAMS) {
            recent.removeLast();
        }
        return outcome;
    }

    @Override
    public void testForLeaks(Program program) {
        statistics.add("leak checks", 1);
        try {
            failed(runner.runCheckingLeaks(program));
        } catch (Runner.Crash crash) {
            blame(suspects.isEmpty() ? List.of(program) : List.copyOf(suspects), crash);
        }
    }

    private void resetGauges() {
        suspects.clear();
        limits.clear();
        measure();
        raiseLimits();
        measured = runner.guest();
        nextLeakCheck = runner.cost() + COST_PER_LEAK_CHECK;
    }

    /** A warning may be about what an earlier program left on the swap device, which the kernel notices at swapoff. */
    private Outcome culprit(Outcome outcome) {
        Failure failure = outcome.failure();
        if (failure == null || failure.call() != 0 || !failure.detail().contains("sys_swapoff")) {
            return outcome;
        }
        for (Program earlier : recent) {
            List<Call> calls = new ArrayList<>(earlier.calls());
            calls.add(earlier.setup().as(CallType.SWAPOFF));
            Outcome again = runner.run(new Program(earlier.setup(), calls).defined());
            Failure same = again.failure();
            if (same != null && same.title().equals(failure.title())) {
                return again;
            }
        }
        return outcome;
    }

    /** Work on new bugs that keep coming counts against the budget, so that a run on a broken kernel ends soon. */
    private boolean failed(Outcome outcome) {
        Failure failure = outcome.failure();
        if (failure == null) {
            return false;
        }
        long before = runner.cost();
        Bug bug = triage.add(new Finding(outcome.program(), failure));
        boolean leak = failure.source() == Failure.Source.LEAK;
        statistics.add("hits of " + failure.title(), 1);
        if (leak && (!bug.known() || statistics.get("hits of " + failure.title()) >= HITS_BEFORE_MUTING)) {
            runner.reported(failure);
            statistics.add("muted " + failure.title(), bug.known() ? 1 : 0);
        }
        // Whatever this kernel does next may be a consequence.
        boolean damaged = failure.crashed() && !(bug.known() && failure.warning());
        if (damaged) {
            runner.close();
        }
        if (damaged || leak) {
            suspects.clear();
            measured = null;
        }
        statistics.add("cost of triage", runner.cost() - before);
        if (!bug.known()
                && (bug.count() > 1
                        || triage.bugs().stream()
                                        .filter(other -> !other.known())
                                        .count()
                                > FREE_BUGS)) {
            spend(runner.cost() - before + 10L * outcome.program().calls().size());
        }
        return true;
    }

    private void spend(long calls) {
        statistics.add(Statistics.SPENT, calls);
        monitor.advance(calls);
    }

    /** When a gauge is above its limit, the programs since the last check run again, to find which leaks. */
    private void checkLeaks() {
        List<Program> programs = List.copyOf(suspects);
        suspects.clear();
        if (programs.isEmpty() || monitor.requested()) {
            return;
        }
        long start = runner.cost();
        try {
            Usage before = usage;
            Set<String> grown =
                    measure().growthSince(new Usage(limits, Map.of())).keySet();
            statistics.add(before, usage);
            // Compaction lowers this one for good, which must not hide later leaks.
            limits.computeIfPresent(
                    Gauge.UNACCOUNTED,
                    (gauge, limit) ->
                            Math.min(limit, usage.gauges().getOrDefault(gauge, limit) + slack.getOrDefault(gauge, 0L)));
            if (!grown.isEmpty()) {
                grown.forEach(gauge -> statistics.add("alarms of " + gauge, 1));
                grown.forEach(gauge -> slack.computeIfPresent(
                        gauge,
                        (any, old) ->
                                Math.min(4 * old + statistics.get("alarms of " + gauge) / EXACT_ALARMS, MAX_SLACK)));
                raiseLimits();
                bisect(programs, grown);
                raiseLimits();
            }
        } catch (Runner.Crash crash) {
            blame(programs, crash);
        }
        statistics.add("cost of leak checks", runner.cost() - start);
        nextLeakCheck = runner.cost() + COST_PER_LEAK_CHECK;
    }

    private void raiseLimits() {
        usage.gauges()
                .forEach((gauge, value) ->
                        limits.merge(gauge, value + slack.computeIfAbsent(gauge, Session::firstSlack), Math::max));
    }

    private static long firstSlack(String gauge) {
        return gauge.equals(Gauge.UNACCOUNTED)
                ? MAX_SLACK / 2
                : gauge.matches("(kmalloc|mm_struct|maple_node).*") ? FIRST_SLACK : 0;
    }

    private void bisect(List<Program> programs, Set<String> gauges) {
        boolean hugetlb = gauges.stream().allMatch(gauge -> gauge.contains("hugetlb"));
        List<Program> left = programs.stream()
                .filter(program -> !hugetlb || program.uses(Arg.HUGETLB))
                .toList();
        while (left.size() > 1) {
            List<Program> half = left.subList(0, left.size() / 2);
            Usage before = usage;
            if (half.stream().anyMatch(program -> failed(runner.run(program)))) {
                return;
            }
            left = Collections.disjoint(gauges, measure().growthSince(before).keySet())
                    ? left.subList(half.size(), left.size())
                    : half;
        }
        left.forEach(program -> failed(runner.runCheckingLeaks(program)));
    }

    /** The kernel crashed in deferred work, after the program that caused it had ended. */
    private void blame(List<Program> programs, Runner.Crash crash) {
        runner.close();
        if (programs.stream().noneMatch(program -> failed(runner.runCheckingLeaks(program)))) {
            failed(runner.run(programs.get(programs.size() - 1)).failing(crash.failure()));
        }
    }

    private Usage measure() {
        usage = runner.usage();
        return usage;
    }
}
