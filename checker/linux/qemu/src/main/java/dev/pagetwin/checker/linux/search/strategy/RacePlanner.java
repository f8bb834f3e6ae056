package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.CallTable.Part;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.JobResult.Schedule;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.state.AvailableMoves;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Chooses which calls to race against a call that the search has already tested on its own. The calls to race against
 * are the tested call's <em>partners</em>. There is one partner for each {@link Role}.
 *
 * <p>The earlier test is a {@link Transition}: one call (a {@link Move}) in one state of memory. All {@link Source}s of
 * race jobs share one planner. The planner also receives the results of those jobs, and passes them on to the {@link
 * RaceLeakChecks}.
 */
final class RacePlanner {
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
        /** The call has itself run code that the patch changes. */
        RUNS_PATCH,
        /**
         * The call discards the state of its pages, or is in one of the call table's families, such as swap or uffd.
         */
        CHANGES_PAGES,
        /** Any call, so that each type gets a chance. */
        ANY
    }

    /**
     * The key of {@link #triedPartners}. Partners are counted separately for each source, role and path.
     *
     * @param path a hash of the path that the tested call takes through the patch
     */
    private record PartnerKey(Source source, Role role, int path) {}

    private final Corpus corpus;
    private final Dice dice;
    private final RaceLeakChecks leakChecks;
    /** How often each type of call has been chosen as a partner. */
    private final Map<PartnerKey, TryCounts<CallType>> triedPartners = new HashMap<>();

    private int finishedJobs;

    RacePlanner(Corpus corpus, Dice dice) {
        this.corpus = corpus;
        this.dice = dice;
        this.leakChecks = new RaceLeakChecks(corpus);
    }

    Corpus corpus() {
        return corpus;
    }

    Dice dice() {
        return dice;
    }

    /** Returns the source of the leak checks that {@link #learn} has queued. */
    Source leakChecks() {
        return leakChecks.source();
    }

    /** Whether the search has gone on long enough to boot the guest with two CPUs, and QEMU allows that. */
    boolean mayUseTwoCpus() {
        return finishedJobs >= JOBS_ON_ONE_CPU && corpus.kernels().features().has(Feature.TWO_CPUS);
    }

    /**
     * Whether a transition has a call that is worth racing. A call is ruled out if it is expected to return an error,
     * if it has an injected failure, or if the call table marks its type as rare.
     */
    static boolean mayRace(Transition transition) {
        return transition.hasCall() && !transition.call().has(Arg.ERROR) && mayRace(transition.move());
    }

    private static boolean mayRace(Move move) {
        return !move.hasInjectedFailure() && !move.has(CallRow.Flag.RARE);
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
                    new PartnerKey(source, role, transition.reach().path()), absent -> new TryCounts<>());
            // This loop runs once, or not at all if no candidate has the role. It takes the first move of the chosen
            // type.
            for (CallType type : tries.takeLeastTried(types, 1)) {
                partners.add(moves.get(types.indexOf(type)));
            }
        }
        return partners;
    }

    /**
     * Returns the possible partners in a state, in random order: the moves that may race, and that touch the same pages
     * as the tested move. Three in four of the slow moves are left out.
     */
    private List<Move> movesOnSamePages(Move tested, State state) {
        // A move covers a part of the folio under test, such as its head or tail page. If the tested move covers the
        // whole folio, or has explicit page numbers (GIVEN), the head page stands for its pages.
        boolean usesHeadPage = tested.part() == Part.WHOLE || tested.part() == Part.GIVEN;
        Part samePart = usesHeadPage ? Part.HEAD : tested.part();
        List<Move> moves = new ArrayList<>();
        List<Move> possibleMoves =
                AvailableMoves.of(corpus.kernels().features(), state).all();
        for (Move move : dice.shuffled(possibleMoves)) {
            boolean isSystemCallOnWholeFolio =
                    move.part() == Part.WHOLE && !move.type().isMemoryAccess();
            boolean overlaps = move.part() == samePart || isSystemCallOnWholeFolio;
            if (!overlaps || !mayRace(move)) {
                continue;
            }
            if (!move.has(CallRow.Flag.SLOW) || dice.oneIn(4)) {
                moves.add(move);
            }
        }
        return moves;
    }

    private boolean hasRole(Move move, Role role) {
        return switch (role) {
            case CONTENDS_FOR_PAGES -> move.has(CallRow.Flag.CONTENDS);
            case REMOVES_PAGES_WITHOUT_MMAP_LOCK -> WITHOUT_MMAP_LOCK.contains(move.type());
            case RUNS_PATCH -> corpus.nearestDistanceOf(move) == Distance.AT_PATCH;
            case CHANGES_PAGES ->
                move.has(CallRow.Flag.DESTRUCTIVE)
                        || !CallTable.row(move.type()).family().isEmpty();
            case ANY -> true;
        };
    }

    /**
     * Takes the result of a race job, which lists its <em>schedules</em>: the runs of its races, each with one timing.
     * Queues leak checks for the schedules that ran new code, or a new combination of code.
     */
    void learn(JobResult result) {
        finishedJobs++;
        leakChecks.queueChecksFor(
                groupByRace(result).stream().flatMap(List::stream).toList());
    }

    /**
     * Estimates how many different schedules exist for the races of a job. A race has one schedule for each
     * <em>point</em>, an instruction at which its first call can be interrupted.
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
}
