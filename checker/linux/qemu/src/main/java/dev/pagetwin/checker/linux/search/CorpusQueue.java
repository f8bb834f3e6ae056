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
 * Chooses the novel transition from which a {@link Source} derives its next test, like a fuzzer's seed queue. Turns go
 * alternately to the best of all, and to the best of the {@link TransitionGroup} with the fewest turns. Without groups,
 * a piece of the patch that most calls run would crowd out one that few run.
 */
public final class CorpusQueue {
    /** Outweighs all other terms. */
    private static final int PENALTY_PER_DISTANCE = Short.MAX_VALUE;

    private static final int COMPLEXITY_POINTS_PER_PENALTY = 2;

    private static final int PENALTY_IF_UNCHECKED = 2;

    private static final int PENALTY_IF_BASE_DIFFERS = -2;

    public record Turn(Transition transition, int earlierTurns) {}

    private static final class Candidate {
        final Corpus.NovelTransition novel;
        final List<TransitionGroup> groups;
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
    private final Predicate<Transition> wanted;

    private final int maxTurns;
    /** The wanted transitions that have had fewer than {@link #maxTurns} turns. */
    private final List<Candidate> candidates = new ArrayList<>();

    private final Map<TransitionGroup, List<Candidate>> candidatesByGroup = new LinkedHashMap<>();
    private final Map<TransitionGroup, Integer> turnsByGroup = new HashMap<>();
    private final int[] turnsByCallType = new int[CallType.values().length];

    private int transitionsSeen;

    private boolean choosesByGroupNext;

    /** {@code wanted} is asked once for each transition. */
    public CorpusQueue(Corpus corpus, int maxTurns, Predicate<Transition> wanted) {
        this.corpus = corpus;
        this.maxTurns = maxTurns;
        this.wanted = wanted;
    }

    public static CorpusQueue once(Corpus corpus, Predicate<Transition> wanted) {
        return new CorpusQueue(corpus, 1, wanted);
    }

    public static CorpusQueue repeating(Corpus corpus, Predicate<Transition> wanted) {
        return new CorpusQueue(corpus, Integer.MAX_VALUE, wanted);
    }

    public @Nullable Turn nextTurn() {
        return takeTurnAmong(_ -> true);
    }

    public @Nullable Transition nextTransition() {
        Turn turn = nextTurn();
        return turn == null ? null : turn.transition;
    }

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

    public List<Transition> nextWithSameValueOf(int count, String dimension) {
        Transition first = nextTransition();
        if (first == null) {
            return List.of();
        }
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

    /** As an approximation, a group has the distance of its oldest member. Without a group, returns all. */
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

    private void countTurn(Candidate candidate) {
        candidate.groups.forEach(group -> turnsByGroup.merge(group, 1, Integer::sum));
        turnsByCallType[candidate.novel.transition().move().type().ordinal()]++;
        candidate.turns++;
        if (candidate.turns == maxTurns) {
            candidates.remove(candidate);
            candidate.groups.forEach(group -> membersOf(group).remove(candidate));
        }
    }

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

    /** The lowest penalty comes first. */
    private int penalty(Candidate candidate) {
        Transition transition = candidate.novel.transition();
        int penalty = PENALTY_PER_DISTANCE * candidate.novel.distance().ordinal();
        penalty += candidate.novel.rank();
        penalty += candidate.turns;
        penalty += candidate.complexity / COMPLEXITY_POINTS_PER_PENALTY;
        penalty += SearchBudget.costPenalty(transition.steps());
        penalty += bitLength(turnsByCallType[transition.move().type().ordinal()]);
        // An UNCHECKED program is less useful, since its results cannot be checked.
        boolean hasBestRank = candidate.novel.rank() == 0;
        if (!hasBestRank && transition.program().setup().has(Arg.UNCHECKED)) {
            penalty += PENALTY_IF_UNCHECKED;
        }
        if (transition.reach().differs()) {
            penalty += PENALTY_IF_BASE_DIFFERS;
        }
        return penalty;
    }

    private static int bitLength(int number) {
        return Integer.SIZE - Integer.numberOfLeadingZeros(number);
    }

    /** Transitions that have something in common. The {@link CorpusQueue} gives the groups equal turns. */
    private sealed interface TransitionGroup {
        record DiffersFromBase() implements TransitionGroup {}

        /** The transitions at one distance from the patch, except those in {@link DiffersFromBase}. */
        record AtDistance(Distance distance) implements TransitionGroup {}

        record AtSite(int site) implements TransitionGroup {}

        record OnPath(Distance distance, int path) implements TransitionGroup {}

        static List<TransitionGroup> groupsOf(Corpus.NovelTransition novel) {
            Reach reach = novel.transition().reach();
            List<TransitionGroup> groups = new ArrayList<>();
            groups.add(reach.differs() ? new DiffersFromBase() : new AtDistance(novel.distance()));
            reach.sites().forEach(site -> groups.add(new AtSite(site)));
            groups.add(new OnPath(novel.distance(), reach.path()));
            return groups;
        }
    }
}
