package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.CallTable.Part;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.JobResult.Schedule;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Reach;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.state.Alphabet;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Helps the {@link Source}s, the generators of tests, that run two calls concurrently. Such a <em>race</em> consists of
 * a call that the search has tested before (a {@link Transition}) and a <em>partner</em>. A {@link Move} is a call
 * whose pages are given as a {@link Part} of the folio under test. This class has two tasks:
 *
 * <ul>
 *   <li>{@link #partners} chooses the calls to race against a given call, one for each {@link Role}.
 *   <li>{@link #learn} queues a leak check for each schedule that ran new code. Code that only a race reaches usually
 *       retries or backs out, which is where references get lost.
 * </ul>
 *
 * <p>A <em>leak check</em> repeats a program, and looks for kernel counters that keep growing. A <em>schedule</em> is
 * one race with one timing.
 *
 * <p>Three terms of {@link Reach} describe what a call or a schedule ran:
 * a <em>site</em> is one piece of changed code or one outcome of a changed branch, a <em>path</em> is a set of sites,
 * and a <em>context</em> is the set of instructions that ran in the changed functions.
 */
final class RacePlanner {
    /**
     * How many schedules get a leak check after new code has run. One is not enough, because a check sees a leak only
     * if the race goes the same way in each repetition.
     */
    private static final int LEAK_CHECKS_FOR_NEW_CODE = 4;

    /** The first jobs run on one CPU, so that a bug that is easy to find shows before a second guest has to boot. */
    private static final int JOBS_ON_ONE_CPU = 5;

    /** The calls that remove pages from a process without taking its mmap lock. */
    private static final Set<CallType> WITHOUT_MMAP_LOCK =
            EnumSet.of(CallType.RECLAIM, CallType.PUNCH, CallType.TRUNCATE);

    /** Why a call is worth racing against. */
    private enum Role {
        /** The call contends for a page or a page table. */
        CONTENDS_FOR_PAGES,
        /** The call removes pages, even while the tested call holds the mmap lock. */
        REMOVES_PAGES_WITHOUT_MMAP_LOCK,
        /** The call has run changed code itself. */
        RUNS_PATCH,
        /** The call is destructive, or belongs to a <em>family</em>, a group of calls that work on the same state. */
        CHANGES_PAGES,
        /** Any call, so that each type gets a chance. */
        ANY
    }

    /**
     * Identifies one counter of tried partners. Each source has its own counter for each role, and for each path of the
     * tested call.
     */
    private record Choice(Source source, Role role, int path) {}

    /**
     * A context, with the number of CPUs of the guest in which it occurred. The two guests can see different leaks,
     * since the guest with two CPUs does not count kmalloc objects. So a context gets a leak check on each guest.
     */
    private record ContextOnGuest(int context, int cpus) {}

    private final Corpus corpus;
    private final Dice dice;
    private final QueuedJobs leakChecks = new QueuedJobs("leak checks of races");
    /** How often each type of call has been chosen as a partner. */
    private final Map<Choice, TryCounts<CallType>> triedPartners = new HashMap<>();
    /** The contexts that calls or schedules have had so far. */
    private final Set<ContextOnGuest> knownContexts = new HashSet<>();
    /** The sites that calls or schedules have run so far. */
    private final Set<Integer> knownSites = new HashSet<>();
    /** The instructions that calls or schedules have run so far. */
    private final BitSet knownCode = new BitSet();
    /** For each context in which new code has run, how many more of its schedules get an early leak check. */
    private final Map<Integer, Integer> leakChecksLeftByContext = new HashMap<>();
    /** How many entries of the corpus {@link #readNewEntries} has seen. */
    private int entriesRead;

    private int finishedJobs;

    RacePlanner(Corpus corpus, Dice dice) {
        this.corpus = corpus;
        this.dice = dice;
    }

    Corpus corpus() {
        return corpus;
    }

    Dice dice() {
        return dice;
    }

    /** Returns the source of the leak checks that {@link #learn} has queued. */
    Source leakChecks() {
        return leakChecks;
    }

    /** Whether the search has gone on long enough to boot the guest with two CPUs, and QEMU allows that. */
    boolean mayUseTwoCpus() {
        return finishedJobs >= JOBS_ON_ONE_CPU && corpus.kernels().features().has(Feature.TWO_CPUS);
    }

    /**
     * Whether a transition's call is worth racing. The transition must have a call of its own, unlike an idle
     * transition. That call must not be expected to fail, have an injected failure, or be marked as rare.
     */
    static boolean mayRace(Transition transition) {
        return !transition.idle() && !transition.call().has(Arg.ERROR) && mayRace(transition.move());
    }

    private static boolean mayRace(Move move) {
        return !move.injected() && !move.has(CallRow.Flag.RARE);
    }

    /**
     * Chooses calls to race against a transition's call in a state: one partner for each {@link Role}. The partner has
     * the type of call that this source has tried least in that role.
     */
    List<Move> partners(Source source, Transition transition, State state) {
        List<Move> candidates = movesOnSamePages(transition.move(), state);
        List<Move> partners = new ArrayList<>();
        for (Role role : Role.values()) {
            List<Move> moves =
                    candidates.stream().filter(move -> hasRole(move, role)).toList();
            List<CallType> types = moves.stream().map(Move::type).toList();
            TryCounts<CallType> tries = triedPartners.computeIfAbsent(
                    new Choice(source, role, transition.reach().path()), absent -> new TryCounts<>());
            // The list has one type, or none if no candidate has this role. The first move of that type is the partner.
            for (CallType type : tries.takeLeastTried(types, 1)) {
                partners.add(moves.get(types.indexOf(type)));
            }
        }
        return partners;
    }

    /**
     * Returns, in random order, the moves that are possible in a state, may race, and act on pages of the tested move.
     * Three in four of the slow moves are left out.
     */
    private List<Move> movesOnSamePages(Move tested, State state) {
        // A partner acts on the same part of the folio as the tested move. If the tested move covers the WHOLE folio,
        // or has explicitly GIVEN pages, the head page is used. A partner that is not a memory access may also act on
        // the whole folio.
        Part samePart = tested.part() == Part.WHOLE || tested.part() == Part.GIVEN ? Part.HEAD : tested.part();
        List<Move> moves = new ArrayList<>();
        List<Move> possibleMoves =
                Alphabet.of(corpus.kernels().features(), state).all();
        for (Move move : dice.shuffled(possibleMoves)) {
            boolean overlaps = move.part() == samePart
                    || (move.part() == Part.WHOLE && !move.type().access());
            if (overlaps && mayRace(move) && (!move.has(CallRow.Flag.SLOW) || dice.oneIn(4))) {
                moves.add(move);
            }
        }
        return moves;
    }

    private boolean hasRole(Move move, Role role) {
        return switch (role) {
            case CONTENDS_FOR_PAGES -> move.has(CallRow.Flag.CONTENDS);
            case REMOVES_PAGES_WITHOUT_MMAP_LOCK -> WITHOUT_MMAP_LOCK.contains(move.type());
            case RUNS_PATCH -> corpus.distance(move) == Distance.HIT;
            case CHANGES_PAGES ->
                move.has(CallRow.Flag.DESTRUCTIVE)
                        || !CallTable.row(move.type()).family().isEmpty();
            case ANY -> true;
        };
    }

    /** Takes the result of a job, and queues leak checks for those of its schedules that did something new. */
    void learn(JobResult result) {
        finishedJobs++;
        readNewEntries();
        knownCode.or(corpus.ranByCalls());
        for (List<Schedule> schedules : groupByRace(result)) {
            for (Schedule schedule : schedules) {
                // addAll() and addTo() record the sites and the code, and return whether anything was new.
                boolean newSite = knownSites.addAll(schedule.reach().sites());
                boolean newCode = schedule.code().addTo(knownCode) || newSite;
                queueLeakCheck(schedule, newCode);
            }
        }
    }

    /**
     * Estimates how many schedules the races of a job could have. A race has one for each <em>point</em>, an
     * instruction at which its first call can be interrupted.
     */
    static long possibleSchedules(JobResult result) {
        return groupByRace(result).stream()
                .mapToLong(schedules -> schedules.get(0).points())
                .sum();
    }

    /** Groups the schedules of a job by their state and their types of call. */
    private static Collection<List<Schedule>> groupByRace(JobResult result) {
        record CallsInState(State state, List<CallType> types) {}
        Map<CallsInState, List<Schedule>> byRace = new LinkedHashMap<>();
        for (Schedule schedule : result.schedules()) {
            List<CallType> types =
                    schedule.race().calls().stream().map(Call::type).toList();
            byRace.computeIfAbsent(new CallsInState(schedule.from(), types), absent -> new ArrayList<>())
                    .add(schedule);
        }
        return byRace.values();
    }

    /**
     * Records the contexts and sites of the transitions that the corpus has gained since the last call. These ran
     * without a race, so a schedule that only repeats them is not new.
     */
    private void readNewEntries() {
        while (entriesRead < corpus.entries().size()) {
            Transition transition = corpus.entries().get(entriesRead++).transition();
            boolean hasNoInjectedFailure = transition.plain();
            if (hasNoInjectedFailure) {
                knownContexts.add(new ContextOnGuest(transition.reach().context(), /* cpus= */ 1));
                knownSites.addAll(transition.reach().sites());
            }
        }
    }

    /**
     * Queues a leak check of a schedule if it deserves one. A schedule with new code goes to the front of the queue,
     * and so do the next few with the same context. A schedule that only has a new context goes to the back.
     */
    private void queueLeakCheck(Schedule schedule, boolean newCode) {
        int context = schedule.reach().context();
        boolean newContext =
                knownContexts.add(new ContextOnGuest(context, schedule.race().cpus()));
        int checksLeft = newCode ? LEAK_CHECKS_FOR_NEW_CODE : leakChecksLeftByContext.getOrDefault(context, 0);
        Job check = new LeakCheck(List.of(schedule.race().program()), /* transitions= */ List.of());
        if (checksLeft > 0) {
            leakChecksLeftByContext.put(context, checksLeft - 1);
            leakChecks.addFirst(check);
        } else if (newContext) {
            leakChecks.addLast(check);
        }
    }
}
