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
 * Chooses the earlier test from which a {@link Source} derives its next test. Each source has a queue of its own, which
 * follows the {@link Corpus#novelTransitions} and leaves out those that are too far from the patch. Each time the queue
 * returns a transition, that transition has had a <em>turn</em>.
 *
 * <p>The queue alternates between two ways to choose:
 *
 * <ol>
 *   <li>It takes the most promising of all transitions, as rated by {@link #penalty}.
 *   <li>It finds the {@link Group} that has had the fewest turns, and takes the most promising transition of that
 *       group. Without this, a hunk of the patch that most calls run would crowd out a hunk that few calls run.
 * </ol>
 */
public final class CorpusQueue {
    /** The penalty for each degree of {@link Distance} from the patch. It outweighs all other terms. */
    private static final int PENALTY_PER_DISTANCE = Short.MAX_VALUE;

    /** What one earlier call adds to the {@link Transition#complexity} of a transition. */
    private static final int COMPLEXITY_PER_CALL = 2;

    /** The penalty for a program whose results the specification does not judge. */
    private static final int PENALTY_IF_UNCHECKED = 2;

    /** A negative penalty, which favours a transition in which the kernel without the patch behaves differently. */
    private static final int PENALTY_IF_BASE_DIFFERS = -2;

    /**
     * One choice of the queue.
     *
     * @param earlierTurns how many turns the transition has had before
     */
    public record Turn(Transition transition, int earlierTurns) {}

    /** Identifies transitions that have something in common. The groups get equal turns. */
    private sealed interface Group {}

    /** The transitions in which the unpatched kernel behaves otherwise. */
    private record DiffersFromBase() implements Group {}

    /** The transitions at one distance from the patch, in which both kernels behave alike. */
    private record AtDistance(Distance distance) implements Group {}

    /** The transitions that ran one piece of changed code, or took one side of a changed branch; see {@link Reach}. */
    private record AtSite(int site) implements Group {}

    /** The transitions that took exactly the same {@link Reach#path} through the patch. */
    private record OnPath(Distance distance, int path) implements Group {}

    /** A transition of the corpus, with the groups that it belongs to and the number of turns that it has had. */
    private static final class Item {
        final Corpus.NovelTransition novel;
        final List<Group> groups;
        /** The {@link Transition#complexity}, computed once. */
        final int complexity;

        int turns;

        Item(Corpus.NovelTransition novel) {
            this.novel = novel;
            this.groups = groupsOf(novel);
            this.complexity = novel.transition().complexity();
        }

        boolean isWithin(Distance limit) {
            return novel.distance().isWithin(limit);
        }
    }

    private final Corpus corpus;
    /** Selects the transitions that the queue's source can use. */
    private final Predicate<Transition> wanted;

    private final int maxTurns;
    /** The wanted transitions that have had fewer than {@link #maxTurns} turns. */
    private final List<Item> items = new ArrayList<>();

    private final Map<Group, List<Item>> itemsByGroup = new LinkedHashMap<>();
    private final Map<Group, Integer> turnsByGroup = new HashMap<>();
    private final int[] turnsByCallType = new int[CallType.values().length];

    /** How many transitions of the corpus this queue has seen. */
    private int transitionsSeen;

    /** Whether the next turn goes to the group with the fewest turns, and not to the best of all items. */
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
        return takeTurn(transition -> true);
    }

    /** Takes the next turn, and returns its transition or null. */
    public @Nullable Transition poll() {
        Turn turn = nextTurn();
        return turn == null ? null : turn.transition;
    }

    /** Takes up to {@code count} turns, and returns their transitions. */
    public List<Transition> next(int count) {
        List<Transition> taken = new ArrayList<>();
        while (taken.size() < count) {
            Transition transition = poll();
            if (transition == null) {
                break;
            }
            taken.add(transition);
        }
        return taken;
    }

    /**
     * Takes up to {@code count} transitions whose start states have the same value in the given {@link Dimension}, for
     * example the same folio size.
     */
    public List<Transition> nextWithSameValueOf(int count, String dimension) {
        Transition first = poll();
        if (first == null) {
            return List.of();
        }
        Dimension.Value value = first.from().start().get(dimension);
        List<Transition> taken = new ArrayList<>(List.of(first));
        for (int i = 1; i < count; i++) {
            Turn turn =
                    takeTurn(transition -> transition.from().start().values().contains(value));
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
        return items.stream()
                .filter(item -> item.turns == 0 && item.isWithin(limit))
                .count();
    }

    /**
     * Gives a turn to the best candidate that satisfies {@code isAcceptable}. The candidates are all items, or one
     * group. Returns null if no candidate satisfies it.
     */
    private @Nullable Turn takeTurn(Predicate<Transition> isAcceptable) {
        queueNewTransitions();
        Distance limit = corpus.maxUsefulDistance();
        List<Item> candidates = choosesByGroupNext ? leastServedGroup(limit) : items;
        choosesByGroupNext = !choosesByGroupNext;
        Item best = candidates.stream()
                .filter(item -> item.isWithin(limit) && isAcceptable.test(item.novel.transition()))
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
     * Returns the members of the group that has had the fewest turns. A group counts only if its first member is within
     * the distance {@code limit}. If no group counts, all items are returned.
     */
    private List<Item> leastServedGroup(Distance limit) {
        List<Item> leastServed = items;
        int fewestTurns = Integer.MAX_VALUE;
        for (Map.Entry<Group, List<Item>> group : itemsByGroup.entrySet()) {
            List<Item> members = group.getValue();
            int turns = turnsByGroup.getOrDefault(group.getKey(), 0);
            if (turns < fewestTurns && !members.isEmpty() && members.get(0).isWithin(limit)) {
                leastServed = members;
                fewestTurns = turns;
            }
        }
        return leastServed;
    }

    /** Counts a turn for an item, its groups and its type of call. Removes the item after its last turn. */
    private void countTurn(Item item) {
        item.groups.forEach(group -> turnsByGroup.merge(group, 1, Integer::sum));
        turnsByCallType[item.novel.transition().move().type().ordinal()]++;
        item.turns++;
        if (item.turns == maxTurns) {
            items.remove(item);
            item.groups.forEach(group -> membersOf(group).remove(item));
        }
    }

    /**
     * Reads the transitions that the corpus has gained since the last call, and queues each transition that is wanted.
     */
    private void queueNewTransitions() {
        while (transitionsSeen < corpus.novelTransitions().size()) {
            Corpus.NovelTransition novel = corpus.novelTransitions().get(transitionsSeen++);
            if (wanted.test(novel.transition())) {
                Item item = new Item(novel);
                items.add(item);
                item.groups.forEach(group -> membersOf(group).add(item));
            }
        }
    }

    private List<Item> membersOf(Group group) {
        return itemsByGroup.computeIfAbsent(group, absent -> new ArrayList<>());
    }

    private static List<Group> groupsOf(Corpus.NovelTransition novel) {
        Reach reach = novel.transition().reach();
        List<Group> groups = new ArrayList<>();
        groups.add(reach.differs() ? new DiffersFromBase() : new AtDistance(novel.distance()));
        reach.sites().forEach(site -> groups.add(new AtSite(site)));
        groups.add(new OnPath(novel.distance(), reach.path()));
        return groups;
    }

    /**
     * Rates an item; the lowest penalty comes first. Apart from the constants above, each of these adds 1:
     *
     * <ul>
     *   <li>each point of the transition's {@link Corpus.NovelTransition#rank}, which is 0 for the most novel
     *       transitions;
     *   <li>each turn that the item has had;
     *   <li>each earlier call in its state, and every two non-default values of its start state;
     *   <li>each doubling of the cost of its program;
     *   <li>each doubling of the turns that its type of call has had.
     * </ul>
     */
    private int penalty(Item item) {
        Transition transition = item.novel.transition();
        int penalty = PENALTY_PER_DISTANCE * item.novel.distance().ordinal();
        penalty += item.novel.rank();
        penalty += item.turns;
        penalty += item.complexity / COMPLEXITY_PER_CALL;
        penalty += SearchBudget.costPenalty(transition.steps());
        penalty += bitLength(turnsByCallType[transition.move().type().ordinal()]);
        // An UNCHECKED program is less useful, since the specification does not judge its results. A transition of the
        // best rank is spared this penalty.
        boolean hasBestRank = item.novel.rank() == 0;
        if (!hasBestRank && transition.program().setup().has(Arg.UNCHECKED)) {
            penalty += PENALTY_IF_UNCHECKED;
        }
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
