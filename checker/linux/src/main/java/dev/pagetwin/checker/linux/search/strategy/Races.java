package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.calls.CallRow;
import dev.pagetwin.checker.linux.calls.CallTable;
import dev.pagetwin.checker.linux.calls.CallTable.Part;
import dev.pagetwin.checker.linux.compare.RaceComparison;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.Agenda;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.JobResult.Schedule;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Patch;
import dev.pagetwin.checker.linux.search.Profile;
import dev.pagetwin.checker.linux.search.Reach;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.state.AddressSpace;
import dev.pagetwin.checker.linux.state.Alphabet;
import dev.pagetwin.checker.linux.state.Dice;
import dev.pagetwin.checker.linux.state.Move;
import dev.pagetwin.checker.linux.state.Race;
import dev.pagetwin.checker.linux.state.State;
import dev.pagetwin.checker.linux.vm.Code;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lets the calls that reach the patch race with others, in both roles: with one preemption, with two, and on two CPUs.
 * No racing call and no moment is ruled out. Code that only a race reaches retries or backs out, which is where
 * references get lost. So a new path gets a leak check and a comparison with the base.
 */
public final class Races implements Strategy {
    private static final int SCHEDULES = 4;

    /** In microseconds. Reclaim needs several passes before it takes a page that was just written. */
    private static final int RECLAIM_TIME = 800;

    /** Calls that find PTEs through the reverse map, and put off their flush. */
    private static final Set<CallType> UNMAPPERS =
            EnumSet.of(CallType.RECLAIM, CallType.PAGEOUT, CallType.MIGRATE, CallType.SPLIT);

    /** Calls that must complete such a flush. */
    private static final Set<CallType> REVOKERS =
            EnumSet.of(CallType.MUNMAP, CallType.MPROTECT, CallType.MREMAP, CallType.DONTNEED, CallType.FREE);

    private final Corpus corpus;
    private final Dice dice;
    private final Agenda calls;
    private final Agenda flushing;
    private final TryCounts tried = new TryCounts();
    private final Set<List<Object>> seen = new HashSet<>();
    private final LinkedList<Job> leakChecks = new LinkedList<>();
    private final LinkedList<Job> comparisons = new LinkedList<>();

    private final Set<Integer> sites = new HashSet<>();

    /** For each path with new code. A leak shows only if its schedule hits the window each time that it is repeated. */
    private final Map<Integer, Integer> checksDue = new HashMap<>();

    private final BitSet ran = new BitSet();
    private int read;
    private int turn;
    private int samples;
    private boolean twoCpus;
    private long possible;

    public Races(Corpus corpus, Dice dice) {
        this.corpus = corpus;
        this.dice = dice;
        this.calls = new Agenda(
                corpus, Integer.MAX_VALUE, one -> !one.idle() && !one.call().has(Arg.ERROR) && mayRace(one.move()));
        this.flushing = new Agenda(
                corpus,
                Integer.MAX_VALUE,
                one -> mayRace(one.move())
                        && !one.call().has(Arg.ERROR)
                        && (REVOKERS.contains(one.move().type())
                                || UNMAPPERS.contains(one.move().type())));
    }

    private static boolean mayRace(Move move) {
        return !move.injected() && !move.has(CallRow.Flag.RARE);
    }

    @Override
    public @Nullable Job next() {
        Job job = switch (turn++ % 7) {
            case 1, 4 -> leakChecks.poll();
            case 2, 3, 6 -> comparisons.poll();

            case 5 -> inFlush();
            default -> null;
        };
        Agenda.Turn next = job == null ? calls.next() : null;
        if (next == null) {
            return job;
        }
        Transition one = next.transition();

        int cpus = SearchBudget.cpus(++samples, corpus.kernels().features());
        twoCpus |= cpus > 1;
        return new Sample(one.from(), one.move(), racing(one), cpus, dice.seed());
    }

    /** Null until the guest with two CPUs is in use. */
    private @Nullable Job inFlush() {
        Agenda.Turn next = twoCpus ? flushing.next() : null;
        if (next == null) {
            return null;
        }
        // Most states have no PTE that reclaim can take, or that is unfolded. So plain ones come first.
        Transition one = next.transition();
        Stream<String> sizes = REVOKERS.contains(one.move().type()) ? Stream.of("small", "mthp") : Stream.of("contpte");
        Stream<State> plain = sizes.map(size -> State.parse("folio=" + size))
                .filter(state ->
                        corpus.valid().vary(state.start(), state.start().values()) != null && !dice.oneIn(6));
        return new InFlush(Stream.concat(plain, Stream.of(one.from())).toList(), one.move(), dice.seed());
    }

    /**
     * On two CPUs, a call runs the patch while another is in a TLB flush: PTEs are cleared, and TLBs still hold them. On
     * one CPU that never shows, since the flush is under a spinlock or a context switch completes it.
     */
    record InFlush(List<State> states, Move move, long seed) implements Job {
        /** Takes the first state in which the call runs the patch, or the last. The flush of its other pages would hide a missing one. */
        @Override
        public void run(Worker worker) {
            Part best = REVOKERS.contains(move.type()) ? Part.HEAD : Part.WHOLE;
            for (State from : states) {
                AddressSpace space = AddressSpace.of(worker.kernels().features(), from);
                for (Move variant : List.of(new Move(move.call().with(Arg.MM, 0), best, move.to()), move)) {
                    if (space != null && runsIn(worker, from, space, Sample.single(space.place(variant), 0))) {
                        return;
                    }
                }
            }
        }

        private boolean runsIn(Worker worker, State from, AddressSpace space, Call own) {
            Move racing = REVOKERS.contains(own.type())
                    ? Move.of(Call.of(CallType.RECLAIM), Part.WHOLE)
                    : Move.of(Call.of(CallType.DONTNEED), Part.TAIL);
            Call other = Sample.single(space.place(racing.with(Arg.MM, own.mm())), 1);
            Race race = Race.of(space, 2, List.of(own, other));
            Profile first = race == null ? null : worker.profile(race.path(), own);
            boolean given =
                    from.equals(states.get(states.size() - 1)) && own.equals(Sample.single(space.place(move), 0));
            if (race == null || first == null || !given && worker.kernels().directed() && !first.runsPatch()) {
                return false;
            }
            // The patch may also be on the side that owes the flush.
            Race owing = Race.of(space, 2, List.of(other, own));
            Dice dice = new Dice(seed);
            boolean passed = true;
            for (int i = 0; passed && i < 3 * SCHEDULES && !worker.spent(2 * SearchBudget.JOB); i++) {
                Race timed =
                        i == 1 && owing != null ? owing : race.at(first.drawBeforePatch(dice) - worker.latency(2), 0);
                worker.count(Statistics.IN_FLUSH, 1);
                passed = Sample.passes(worker, from, timed.inFlush(dice.of(1, 1, 1, 1, 2, 3, 4)), first);
            }
            return true;
        }
    }

    /**
     * The call itself, often its predecessor, one that contends for pages, one that takes them away without the mmap lock,
     * one that runs the patch too, one that changes pages, and any.
     */
    private List<Move> racing(Transition one) {
        Move own = one.move();
        List<Move> moves = dice.shuffled(
                Alphabet.of(corpus.kernels().features(), one.from()).all());
        Part same = own.part() == Part.WHOLE || own.part() == Part.GIVEN ? Part.HEAD : own.part();
        moves.removeIf(move -> !mayRace(move)
                || move.has(CallRow.Flag.SLOW) && !dice.oneIn(4)
                || move.part() != same
                        && (move.part() != Part.WHOLE || move.type().access()));
        List<Predicate<Move>> classes = List.of(
                move -> move.has(CallRow.Flag.CONTENDS),
                move -> EnumSet.of(CallType.RECLAIM, CallType.PUNCH, CallType.TRUNCATE)
                        .contains(move.type()),
                move -> corpus.distance(move) == Corpus.Distance.HIT,
                move -> move.has(CallRow.Flag.DESTRUCTIVE)
                        || !CallTable.row(move.type()).family().isEmpty(),
                move -> true);
        List<Move> chosen = new ArrayList<>(List.of(own, dice.oneIn(3) ? own : Move.IDLE));
        for (Predicate<Move> wanted : classes) {
            List<Move> some = moves.stream().filter(wanted).toList();
            List<CallType> types = some.stream().map(Move::type).distinct().toList();
            List<CallType> due = tried.least(List.of(one.reach().path(), classes.indexOf(wanted)), types, 1);
            some.stream().filter(move -> due.contains(move.type())).limit(1).forEach(chosen::add);
        }
        // A job in a costly state ends before the last.
        return dice.shuffled(chosen);
    }

    /**
     * A few schedules of a call against each of some others. {@link Move#IDLE} stands for the call that has led to
     * the state: if that is interrupted, the changed code finds its work half done.
     */
    record Sample(State from, Move move, List<Move> racing, int cpus, long seed) implements Job {
        @Override
        public void run(Worker worker) {
            AddressSpace space = AddressSpace.of(worker.kernels().features(), from);
            if (space == null) {
                return;
            }
            int latency = worker.latency(cpus);
            Dice dice = new Dice(seed);
            Call own = single(space.place(move), 0);
            List<Call> path = space.program().calls();
            Call last = single(path.get(path.size() - 1), 1);
            AddressSpace earlier = space.replaying(space.program().setup(), path.subList(0, path.size() - 1));
            for (Move other : racing) {
                Call call = single(space.place(other), 1);
                for (int i = 0; i < SCHEDULES && !worker.spent(2 * SearchBudget.JOB); i++) {
                    // In the longest list the page changes, and returns to the state in which the first call found it.
                    List<Call> calls = dice.oneIn(3)
                            ? List.of(call, own)
                            : dice.oneIn(6) ? List.of(own, call, last.with(Arg.MM, call.mm())) : List.of(own, call);
                    Race race = other.equals(Move.IDLE) && earlier != null
                            ? Race.of(earlier, cpus, List.of(last, own))
                            : Race.of(space, cpus, calls);
                    if (race != null && !attempt(worker, race, dice, latency)) {
                        return;
                    }
                }
            }
        }

        /** The specification orders only accesses of one instruction. Each thread writes a granule of its own. */
        private static Call single(Call call, int thread) {
            return !call.type().access()
                    ? call.type() == CallType.RECLAIM ? call.with(Arg.WAIT, RECLAIM_TIME) : call
                    : call.as(call.type() == CallType.READ ? CallType.LOAD : call.type())
                            .with(Arg.LEN, 1)
                            .with(Arg.GRANULES, 1)
                            .with(Arg.GRANULE, thread);
        }

        /** Returns whether it has passed. A bug of the base would fail at many points. */
        private boolean attempt(Worker worker, Race untimed, Dice dice, int latency) {
            Profile first = worker.profile(untimed.path(), untimed.calls().get(0));
            Profile second = cpus == 1 && dice.oneIn(3)
                    ? worker.profile(untimed.path(), untimed.calls().get(1))
                    : null;
            boolean twice = second != null && (second.runsPatch() || dice.oneIn(4));
            Race race = untimed.at(
                    first == null ? 0 : first.draw(dice) - latency,
                    twice && second != null ? Math.max(1, second.draw(dice) - latency) : 0);
            return passes(worker, from, race, first);
        }

        private static boolean passes(Worker worker, State from, Race race, @Nullable Profile first) {
            boolean twice = race.calls().get(1).has(Arg.RESUME);
            Outcome outcome = worker.tested().run(race.path(), race.program());
            worker.report(List.of(), outcome, null);
            worker.count(Statistics.SCHEDULES, 1);
            worker.count(Statistics.ON_TWO_CPUS, race.cpus() - 1);
            worker.count(Statistics.RACING + race.calls().get(1).type().text(), 1);
            Trace trace = outcome.trace();
            Trace.Completion one = trace.completion(race.first());
            Trace.Completion two = trace.completion(race.first() + 1);
            if (outcome.paused() && one != null && two != null && first != null) {
                boolean overlap = one.overlaps(two);
                worker.count(Statistics.OVERLAPPED, overlap ? 1 : 0);
                worker.count(Statistics.PREEMPTED_TWICE, twice && overlap && one.end() < two.end() ? 1 : 0);
                int end = race.first() + race.calls().size() - 1;
                Patch patch = worker.kernels().patch();
                Code code = trace.code(race.first(), end);
                Reach reach = Reach.of(patch, code, trace.branches(race.first(), end));

                Code ran = worker.kernels().directed() ? code.within(patch.functions()) : code;
                int left = List.copyOf(RaceComparison.outcome(race, outcome).values())
                        .hashCode();
                worker.result().schedules().add(new Schedule(from, race, reach, ran, left, first.length()));
            }
            return outcome.failure() == null;
        }
    }

    @Override
    public void learn(Job job, JobResult result) {
        for (; read < corpus.entries().size(); read++) {
            Transition one = corpus.entries().get(read).transition();
            if (!one.move().injected()) {
                seen.add(List.of(one.reach().context(), 1));
                sites.addAll(one.reach().sites());
            }
        }
        if (!result.schedules().isEmpty()) {
            ran.or(corpus.ranByCalls());
            Map<List<CallType>, List<Schedule>> byCalls = new LinkedHashMap<>();
            for (Schedule schedule : result.schedules()) {
                List<CallType> types =
                        schedule.race().calls().stream().map(Call::type).toList();
                byCalls.computeIfAbsent(types, any -> new ArrayList<>()).add(schedule);
            }
            for (List<Schedule> alike : byCalls.values()) {
                possible += alike.get(0).points();
                boolean timed = alike.stream().map(Schedule::outcome).distinct().count() > 1;
                alike.forEach(schedule -> learn(schedule, timed));
            }
        }
    }

    /** {@code timed} says that what the calls do depends on the moment of the preemption. */
    private void learn(Schedule schedule, boolean timed) {
        boolean newSite = sites.addAll(schedule.reach().sites());
        boolean newCode = schedule.code().addTo(ran) || newSite;
        // The guest with two CPUs counts no kmalloc objects.
        boolean newPath =
                seen.add(List.of(schedule.reach().context(), schedule.race().cpus()));
        int context = schedule.reach().context();
        int due = newCode ? SCHEDULES : checksDue.getOrDefault(context, 0);
        checksDue.put(context, due - 1);
        if (due > 0 || newPath) {
            Job check = new LeakCheck(List.of(schedule.race().program()), List.of());
            leakChecks.add(due > 0 ? 0 : leakChecks.size(), check);
        }

        if (schedule.reach().path() != 0
                && corpus.kernels().compared()
                && RaceComparison.applies(schedule.from(), schedule.race())
                && (newCode || timed && seen.add(List.of("outcome", schedule.outcome())))) {
            comparisons.add(newCode ? 0 : comparisons.size(), new RaceComparison(schedule.from(), schedule.race()));
        }
    }

    /** One for each instruction of the interrupted call, in the pairs of calls that it has tried. */
    @Override
    public long possible() {
        return possible;
    }

    @Override
    public Map<String, Long> leftOut() {
        return new TreeMap<>(Map.of(
                "leak checks of races", (long) leakChecks.size(), "comparisons of races", (long) comparisons.size()));
    }
}
