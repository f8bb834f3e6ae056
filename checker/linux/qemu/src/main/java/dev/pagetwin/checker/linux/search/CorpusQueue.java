package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Chooses the earlier test from which a test generator ({@link Source}) derives its next test, like the seed queue of
 * a fuzzer. Each generator has a queue of its own.
 *
 * <p>A test is a {@link Transition}. Its program sets up a start state of memory, may make some preparing calls, and
 * then makes the tested system call. The queue draws on the transitions that have found something new
 * ({@link Corpus#novelTransitions}). It leaves out those whose tested call has not come near enough to the code that
 * the patch changes. Each time the queue returns a transition, that transition has had a <em>turn</em>.
 *
 * <p>The queue alternates between two ways to choose:
 *
 * <ol>
 *   <li>It takes the most promising of all transitions, as rated by {@link #penalty}.
 *   <li>It finds the {@link TransitionGroup} that has had the fewest turns, and takes the most promising transition of
 *       that group. A group is, for example, all transitions that run one piece of the patch. Without groups, a piece
 *       that most calls run would crowd out a piece that few calls run.
 * </ol>
 */
public final class CorpusQueue {
    /** The penalty for each degree of {@link Distance} from the patch. It outweighs all other terms. */
    private static final int PENALTY_PER_DISTANCE = Short.MAX_VALUE;

    /** The divisor that turns a {@link Transition#complexity} into a penalty. */
    private static final int COMPLEXITY_POINTS_PER_PENALTY = 2;

    /** The penalty for a program whose results the specification leaves undefined, so that they cannot be checked. */
    private static final int PENALTY_IF_UNCHECKED = 2;

    /** A negative penalty, which favours a transition in which the kernel without the patch behaves differently. */
    private static final int PENALTY_IF_BASE_DIFFERS = -2;

    /**
     * One choice of the queue.
     *
     * @param earlierTurns how many turns the transition has had before
     */
    public record Turn(Transition transition, int earlierTurns) {}

    /** A transition of the corpus, with the groups that it belongs to and the number of turns that it has had. */
    private static final class Candidate {
        final Corpus.NovelTransition novel;
        final List<TransitionGroup> groups;
        /** The {@link Transition#complexity}, computed once. */
        final int complexity;

        int turns;

        Candidate(Corpus.NovelTransition novel) {
            this.novel = novel;
            this.groups = TransitionGroup.groupsOf(novel);
            this.complexity = novel.transition().complexity();
        }

        boolean isWithin(Distance limit) {
            return novel.distance().isWithin(limit);
        }
    }

    private final Corpus corpus;
    /** Selects the transitions that this queue's generator can use. */
    private final Predicate<Transition> wanted;

    private final int maxTurns;
    /** The wanted transitions that have had fewer than {@link #maxTurns} turns. */
    private final List<Candidate> candidates = new ArrayList<>();

    private final Map<TransitionGroup, List<Candidate>> candidatesByGroup = new LinkedHashMap<>();
    private final Map<TransitionGroup, Integer> turnsByGroup = new HashMap<>();
    private final int[] turnsByCallType = new int[CallType.values().length];

    /** How many transitions of the corpus this queue has seen. */
    private int transitionsSeen;

    /** Whether the next turn goes to the group with the fewest turns, and not to the best of all candidates. */
    private boolean choosesByGroupNext;

    /**
     * A queue that gives each wanted transition up to {@code maxTurns} turns. {@code wanted} is asked once for each
     * transition.
     */
    public CorpusQueue(Corpus corpus, int maxTurns, Predicate<Transition> wanted) {
        this.corpus = corpus;
        this.maxTurns = maxTurns;
        this.wanted = wanted;
    }

    /** A queue that gives each wanted transition one turn. */
    public static CorpusQueue once(Corpus corpus, Predicate<Transition> wanted) {
        return new CorpusQueue(corpus, 1, wanted);
    }

    /** A queue that gives each wanted transition any number of turns. */
    public static CorpusQueue repeating(Corpus corpus, Predicate<Transition> wanted) {
        return new CorpusQueue(corpus, Integer.MAX_VALUE, wanted);
    }

    /** Takes the next turn. Returns null if no transition is waiting. */
    public @Nullable Turn nextTurn() {
        return takeTurnAmong(_ -> true);
    }

    /** Takes the next turn, and returns its transition or null. */
    public @Nullable Transition nextTransition() {
        Turn turn = nextTurn();
        return turn == null ? null : turn.transition;
    }

    /** Takes up to {@code count} turns, and returns their transitions. */
    public List<Transition> nextTransitions(int count) {
        List<Transition> taken = new ArrayList<>();
        while (taken.size() < count) {
            Transition transition = nextTransition();
            if (transition == null) {
                break;
            }
            taken.add(transition);
        }
        return taken;
    }

    /**
     * Takes up to {@code count} transitions whose start states agree in one property ({@link Dimension}).
     * For example, with the dimension "folio" they all have the same folio size.
     */
    public List<Transition> nextWithSameValueOf(int count, String dimension) {
        Transition first = nextTransition();
        if (first == null) {
            return List.of();
        }
        // from() is all that precedes the tested call: the start state, and the preparing calls.
        Dimension.Value value = first.from().start().get(dimension);
        List<Transition> taken = new ArrayList<>(List.of(first));
        Predicate<Transition> hasSameValue =
                transition -> transition.from().start().values().contains(value);
        for (int i = 1; i < count; i++) {
            // One group may have no such transition while others do, so a miss does not end the loop.
            Turn turn = takeTurnAmong(hasSameValue);
            if (turn != null) {
                taken.add(turn.transition);
            }
        }
        return taken;
    }

    /** The number of transitions that are near enough to the patch, and have had no turn. */
    public long waitingCount() {
        queueNewTransitions();
        Distance limit = corpus.maxUsefulDistance();
        return candidates.stream()
                .filter(candidate -> candidate.turns == 0 && candidate.isWithin(limit))
                .count();
    }

    /** Gives a turn to the best acceptable candidate, chosen alternately from all and from one group. Null if none. */
    private @Nullable Turn takeTurnAmong(Predicate<Transition> isAcceptable) {
        queueNewTransitions();
        Distance limit = corpus.maxUsefulDistance();
        List<Candidate> contenders = choosesByGroupNext ? leastServedGroup(limit) : candidates;
        choosesByGroupNext = !choosesByGroupNext;
        Candidate best = contenders.stream()
                .filter(candidate -> candidate.isWithin(limit) && isAcceptable.test(candidate.novel.transition()))
                .min(Comparator.comparingInt(this::penalty))
                .orElse(null);
        if (best == null) {
            return null;
        }
        Turn turn = new Turn(best.novel.transition(), best.turns);
        countTurn(best);
        return turn;
    }

    /**
     * Returns the members of the group that has had the fewest turns, among the groups within the distance
     * {@code limit}. As an approximation, the distance of a group is that of its oldest member. If there is no such
     * group, all candidates are returned.
     */
    private List<Candidate> leastServedGroup(Distance limit) {
        List<Candidate> leastServed = candidates;
        int fewestTurns = Integer.MAX_VALUE;
        for (Map.Entry<TransitionGroup, List<Candidate>> group : candidatesByGroup.entrySet()) {
            List<Candidate> members = group.getValue();
            int turns = turnsByGroup.getOrDefault(group.getKey(), 0);
            if (turns < fewestTurns && !members.isEmpty() && members.get(0).isWithin(limit)) {
                leastServed = members;
                fewestTurns = turns;
            }
        }
        return leastServed;
    }

    /** Counts a turn for a candidate, its groups and its type of call. Removes the candidate after its last turn. */
    private void countTurn(Candidate candidate) {
        candidate.groups.forEach(group -> turnsByGroup.merge(group, 1, Integer::sum));
        turnsByCallType[candidate.novel.transition().move().type().ordinal()]++;
        candidate.turns++;
        if (candidate.turns == maxTurns) {
            candidates.remove(candidate);
            candidate.groups.forEach(group -> membersOf(group).remove(candidate));
        }
    }

    /**
     * Reads the transitions that the corpus has gained since the last call, and queues each transition that is wanted.
     */
    private void queueNewTransitions() {
        while (transitionsSeen < corpus.novelTransitions().size()) {
            Corpus.NovelTransition novel = corpus.novelTransitions().get(transitionsSeen++);
            if (wanted.test(novel.transition())) {
                Candidate candidate = new Candidate(novel);
                candidates.add(candidate);
                candidate.groups.forEach(group -> membersOf(group).add(candidate));
            }
        }
    }

    private List<Candidate> membersOf(TransitionGroup group) {
        return candidatesByGroup.computeIfAbsent(group, _ -> new ArrayList<>());
    }

    /**
     * Rates a candidate; the lowest penalty comes first. The distance from the patch matters most. Among candidates at
     * the same distance, each of the following adds 1:
     *
     * <ul>
     *   <li>each point of the transition's {@link Corpus.NovelTransition#rank}, which is 0 for the most novel
     *       transitions;
     *   <li>each turn that the candidate has had;
     *   <li>every two points of complexity. A preparing call counts two points, and a property of the start state that
     *       differs from the default counts one;
     *   <li>each doubling of the cost of its program;
     *   <li>each doubling of the turns that its type of call has had.
     * </ul>
     *
     * <p>Finally, the penalty rises if the results cannot be checked, and falls if the patch changes the behaviour.
     */
    private int penalty(Candidate candidate) {
        Transition transition = candidate.novel.transition();
        int penalty = PENALTY_PER_DISTANCE * candidate.novel.distance().ordinal();
        penalty += candidate.novel.rank();
        penalty += candidate.turns;
        penalty += candidate.complexity / COMPLEXITY_POINTS_PER_PENALTY;
        penalty += SearchBudget.costPenalty(transition.steps());
        penalty += bitLength(turnsByCallType[transition.move().type().ordinal()]);
        // An UNCHECKED program is less useful, since its results cannot be checked. A transition of the best rank is
        // spared this penalty.
        boolean hasBestRank = candidate.novel.rank() == 0;
        if (!hasBestRank && transition.program().setup().has(Arg.UNCHECKED)) {
            penalty += PENALTY_IF_UNCHECKED;
        }
        // differs() tells whether the kernel without the patch behaves differently.
        if (transition.reach().differs()) {
            penalty += PENALTY_IF_BASE_DIFFERS;
        }
        return penalty;
    }

    /** A rough binary logarithm: 0 for 0, 1 for 1, 2 for 2 and 3, and so on. */
    private static int bitLength(int number) {
        return Integer.SIZE - Integer.numberOfLeadingZeros(number);
    }
}
