package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.CallTable.Part;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.JobResult.PassedRace;
import dev.pagetwin.checker.linux.search.LeakCheck;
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
import java.util.BitSet;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What all sources of race jobs share: the choice of partners, and the queue of leak checks. */
final class RacePlanner {
    /** The first jobs run on one CPU, so that a bug that is easy to find shows before a second guest has to boot. */
    private static final int JOBS_ON_ONE_CPU = 5;

    private static final Set<CallType> WITHOUT_MMAP_LOCK =
            EnumSet.of(CallType.RECLAIM, CallType.PUNCH, CallType.TRUNCATE);

    private final Corpus corpus;
    private final Dice dice;
    private final RaceLeakChecks leakChecks;

    private int finishedJobs;

    private final Map<PartnerKey, TryCounts<CallType>> triedPartners = new HashMap<>();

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

    Source leakChecks() {
        return leakChecks.source();
    }

    boolean mayUseTwoCpus() {
        return finishedJobs >= JOBS_ON_ONE_CPU && corpus.kernels().features().has(Feature.TWO_CPUS);
    }

    static boolean mayRace(Transition transition) {
        return transition.hasCall() && !transition.call().has(Arg.ERROR) && isRaceable(transition.move());
    }

    void learn(JobResult result) {
        finishedJobs++;
        leakChecks.queueChecksFor(
                groupByRace(result).stream().flatMap(List::stream).toList());
    }

    /** An estimate: one schedule for each point, an instruction at which the first call can be interrupted. */
    static long possibleSchedules(JobResult result) {
        return groupByRace(result).stream()
                .mapToLong(schedules -> schedules.get(0).points())
                .sum();
    }

    private static Collection<List<PassedRace>> groupByRace(JobResult result) {
        record CallsInState(State state, List<CallType> types) {}
        Map<CallsInState, List<PassedRace>> byRace = new LinkedHashMap<>();
        for (PassedRace schedule : result.schedules()) {
            List<CallType> types =
                    schedule.race().calls().stream().map(Call::type).toList();
            byRace.computeIfAbsent(new CallsInState(schedule.from(), types), _ -> new ArrayList<>())
                    .add(schedule);
        }
        return byRace.values();
    }

    // Chooses the partners of a tested call, the calls to race against it: at most one for each Role.

    List<Move> partners(Source source, Transition transition, State state) {
        List<Move> candidates = movesOnSamePages(transition.move(), state);
        List<Move> partners = new ArrayList<>();
        for (Role role : Role.values()) {
            List<Move> moves =
                    candidates.stream().filter(move -> hasRole(move, role)).toList();
            List<CallType> types = moves.stream().map(Move::type).toList();
            TryCounts<CallType> tries = triedPartners.computeIfAbsent(
                    new PartnerKey(source, role, transition.reach().path()), _ -> new TryCounts<>());
            List<CallType> leastTried = tries.takeLeastTried(types, 1);
            if (!leastTried.isEmpty()) {
                Move firstOfThatType = moves.get(types.indexOf(leastTried.get(0)));
                partners.add(firstOfThatType);
            }
        }
        return partners;
    }

    private List<Move> movesOnSamePages(Move tested, State state) {
        boolean usesHeadPage = tested.part() == Part.WHOLE || tested.part() == Part.GIVEN;
        Part samePart = usesHeadPage ? Part.HEAD : tested.part();
        List<Move> moves = new ArrayList<>();
        List<Move> possibleMoves =
                AvailableMoves.of(corpus.kernels().features(), state).all();
        for (Move move : dice.shuffled(possibleMoves)) {
            boolean isSystemCallOnWholeFolio =
                    move.part() == Part.WHOLE && !move.type().isMemoryAccess();
            boolean overlaps = move.part() == samePart || isSystemCallOnWholeFolio;
            if (!overlaps || !isRaceable(move)) {
                continue;
            }
            if (!move.has(CallRow.Flag.SLOW) || dice.oneIn(4)) {
                moves.add(move);
            }
        }
        return moves;
    }

    private static boolean isRaceable(Move move) {
        return !move.hasInjectedFailure() && !move.has(CallRow.Flag.RARE);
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

    /** Why a call is worth racing against. */
    private enum Role {
        CONTENDS_FOR_PAGES,
        REMOVES_PAGES_WITHOUT_MMAP_LOCK,
        RUNS_PATCH,
        /**
         * The call discards the state of its pages, or is in one of the call table's families, such as swap or uffd.
         */
        CHANGES_PAGES,
        ANY
    }

    /** {@code path} is a hash of the tested call's path through the patch. */
    private record PartnerKey(Source source, Role role, int path) {}

    /**
     * Queues a {@link LeakCheck} for each schedule that ran new code or has a new <em>context</em>, the hash of what it
     * ran in changed functions. Code that only a race reaches usually retries or backs out, where references get lost.
     */
    private static final class RaceLeakChecks {
        /** One is not enough: a check sees a leak only if the race goes the same way in each repetition. */
        private static final int LEAK_CHECKS_FOR_NEW_CODE = 4;

        /** Each guest can see different leaks, since the one with two CPUs does not count kmalloc objects. */
        private record ContextOnGuest(int context, int cpus) {}

        private final Corpus corpus;

        private final QueuedJobs leakChecks = new QueuedJobs("leak checks of races");

        private final Set<ContextOnGuest> knownContexts = new HashSet<>();

        /** A site is a start or end of changed code, or a branch outcome in it. */
        private final Set<Integer> knownSites = new HashSet<>();

        private final BitSet knownCode = new BitSet();

        /** How many more schedules of each context go to the front of the queue. */
        private final Map<Integer, Integer> leakChecksLeftByContext = new HashMap<>();

        private int transitionsSeen;

        RaceLeakChecks(Corpus corpus) {
            this.corpus = corpus;
        }

        Source source() {
            return leakChecks;
        }

        void queueChecksFor(List<PassedRace> schedules) {
            learnFromCallsWithoutRace();
            knownCode.or(corpus.codeRunByTransitions());
            for (PassedRace schedule : schedules) {
                boolean ranNewPartOfPatch = knownSites.addAll(schedule.reach().sites());
                boolean ranNewInstruction = schedule.code().addToAndReportGrowth(knownCode);
                queueLeakCheck(schedule, ranNewPartOfPatch || ranNewInstruction);
            }
        }

        /** A schedule that only repeats what ran without a race is not new. */
        private void learnFromCallsWithoutRace() {
            while (transitionsSeen < corpus.novelTransitions().size()) {
                Transition transition =
                        corpus.novelTransitions().get(transitionsSeen++).transition();
                if (transition.hasNoInjectedFailure()) {
                    knownContexts.add(new ContextOnGuest(transition.reach().context(), /* cpus= */ 1));
                    knownSites.addAll(transition.reach().sites());
                }
            }
        }

        private void queueLeakCheck(PassedRace schedule, boolean ranNewCode) {
            int context = schedule.reach().context();
            boolean hasNewContext = knownContexts.add(
                    new ContextOnGuest(context, schedule.race().cpus()));
            int checksLeft = ranNewCode ? LEAK_CHECKS_FOR_NEW_CODE : leakChecksLeftByContext.getOrDefault(context, 0);
            Job check = new LeakCheck(List.of(schedule.race().program()), /* transitions= */ List.of());
            if (checksLeft > 0) {
                leakChecksLeftByContext.put(context, checksLeft - 1);
                leakChecks.addFirst(check);
            } else if (hasNewContext) {
                leakChecks.addLast(check);
            }
        }
    }
}
