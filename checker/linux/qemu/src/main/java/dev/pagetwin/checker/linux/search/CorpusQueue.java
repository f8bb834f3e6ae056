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
 * Chooses the earlier test from which a {@link Source}, a generator of tests, derives its next test. The earlier tests
 * are the {@link Transition}s of the {@link Corpus}, each one call in one state of memory. Each source has a queue of
 * its own. Each time the queue returns a transition, that transition has had a <em>turn</em>.
 *
 * <p>The queue alternates between two ways to choose:
 *
 * <ol>
 *   <li>It takes the most promising of all transitions, as rated by {@link #penalty}.
 *   <li>It finds the {@link Group} that has had the fewest turns, and takes the most promising transition of that
 *       group. Without this, a hunk of the patch that most calls run would crowd out a hunk that few calls run.
 * </ol>
 *
 * <p>A transition's {@link Distance} says how near its call came to the patch: it ran changed code, only entered a
 * changed function, or did neither. Transitions that are further away than {@link Corpus#maxUsefulDistance} get no
 * turn. A state consists of a <em>start state</em>, which has <em>values</em> such as {@code folio=pmd}, and the calls
 * made after it. An <em>entry</em> is a transition that the corpus has kept because something about it was new.
 */
public final class CorpusQueue {
    /** Programs that cost fewer steps than this count as equally cheap. A step is the unit of the search's budget. */
    private static final int CHEAP_STEPS = 8;

    /** The penalty for each degree of {@link Distance} from the patch. It outweighs all other terms. */
    private static final int PENALTY_PER_DISTANCE = Short.MAX_VALUE;

    /**
     * {@link Transition#size} measures how complex a state is. Each call after the start state adds this much, and each
     * non-default value adds 1.
     */
    private static final int SIZE_PER_CALL = 2;

    /** The penalty for a program whose results the specification does not judge. */
    private static final int PENALTY_IF_UNCHECKED = 2;

    /** A negative penalty, which favours a transition in which the kernel without the patch behaves differently. */
    private static final int PENALTY_IF_BASE_DIFFERS = -2;

    /**
     * One choice of the queue.
     *
     * @param earlier how many turns the transition has had before
     */
    public record Turn(Transition transition, int earlier) {}

    /** Identifies transitions that have something in common. The groups get equal turns. */
    private sealed interface Group {}

    /** The transitions in which the unpatched kernel behaves otherwise. */
    private record DiffersFromBase() implements Group {}

    /** The transitions at one distance from the patch, in which both kernels behave alike. */
    private record AtDistance(Distance distance) implements Group {}

    /**
     * The transitions that share a <em>site</em>. A site is a number that stands for a piece of changed code that ran,
     * or for one outcome of a changed branch; see {@link Reach#sites}.
     */
    private record AtSite(int site) implements Group {}

    /** The transitions that have exactly the same sites. {@code path} is a hash of these sites. */
    private record OnPath(Distance distance, int path) implements Group {}

    /** An entry of the corpus, with the groups that it belongs to and the number of turns that it has had. */
    private static final class Item {
        final Corpus.Entry entry;
        final List<Group> groups;
        /** The {@link Transition#size}, computed once. */
        final int size;

        int turns;

        Item(Corpus.Entry entry) {
            this.entry = entry;
            this.groups = groupsOf(entry);
            this.size = entry.transition().size();
        }

        boolean isWithin(Distance limit) {
            return entry.distance().compareTo(limit) <= 0;
        }
    }

    private final Corpus corpus;
    /** Selects the transitions that the queue's source can use. */
    private final Predicate<Transition> wanted;

    private final int maxTurns;
    /** The wanted entries that have had fewer than {@link #maxTurns} turns. */
    private final List<Item> items = new ArrayList<>();

    private final Map<Group, List<Item>> itemsByGroup = new LinkedHashMap<>();
    private final Map<Group, Integer> turnsByGroup = new HashMap<>();
    private final int[] turnsByCallType = new int[CallType.values().length];

    /** How many entries of the corpus this queue has seen. */
    private int entriesRead;

    /** Whether the next turn goes to the group with the fewest turns, and not to the best of all items. */
    private boolean choosesByGroupNext;

    /**
     * A queue that gives each wanted transition up to {@code maxTurns} turns. {@code wanted} is asked once for each
     * entry.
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
    public List<Transition> nextAlike(int count, String dimension) {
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
    public long waiting() {
        readNewEntries();
        Distance limit = corpus.maxUsefulDistance();
        return items.stream()
                .filter(item -> item.turns == 0 && item.isWithin(limit))
                .count();
    }

    /**
     * Gives a turn to the best candidate that satisfies {@code fits}. The candidates are all items, or one group.
     * Returns null if no candidate satisfies it.
     */
    private @Nullable Turn takeTurn(Predicate<Transition> fits) {
        readNewEntries();
        Distance limit = corpus.maxUsefulDistance();
        List<Item> candidates = choosesByGroupNext ? leastServedGroup(limit) : items;
        choosesByGroupNext = !choosesByGroupNext;
        Item best = candidates.stream()
                .filter(item -> item.isWithin(limit) && fits.test(item.entry.transition()))
                .min(Comparator.comparingInt(this::penalty))
                .orElse(null);
        if (best == null) {
            return null;
        }
        Turn turn = new Turn(best.entry.transition(), best.turns);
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
        turnsByCallType[item.entry.transition().move().type().ordinal()]++;
        item.turns++;
        if (item.turns == maxTurns) {
            items.remove(item);
            item.groups.forEach(group -> membersOf(group).remove(item));
        }
    }

    /** Reads the entries that the corpus has gained since the last call, and queues each entry that is wanted. */
    private void readNewEntries() {
        while (entriesRead < corpus.entries().size()) {
            Corpus.Entry entry = corpus.entries().get(entriesRead++);
            if (wanted.test(entry.transition())) {
                Item item = new Item(entry);
                items.add(item);
                item.groups.forEach(group -> membersOf(group).add(item));
            }
        }
    }

    private List<Item> membersOf(Group group) {
        return itemsByGroup.computeIfAbsent(group, absent -> new ArrayList<>());
    }

    private static List<Group> groupsOf(Corpus.Entry entry) {
        Reach reach = entry.transition().reach();
        List<Group> groups = new ArrayList<>();
        groups.add(reach.differs() ? new DiffersFromBase() : new AtDistance(entry.distance()));
        reach.sites().forEach(site -> groups.add(new AtSite(site)));
        groups.add(new OnPath(entry.distance(), reach.path()));
        return groups;
    }

    /**
     * Rates an item; the lowest penalty comes first. Apart from the constants above, each of these adds 1:
     *
     * <ul>
     *   <li>each point of the entry's {@link Corpus.Entry#rank}, which is 0 for the most novel entries;
     *   <li>each turn that the item has had;
     *   <li>each earlier call in its state, and every two non-default values of its start state;
     *   <li>each doubling of the cost of its program;
     *   <li>each doubling of the turns that its type of call has had.
     * </ul>
     */
    private int penalty(Item item) {
        Transition transition = item.entry.transition();
        int penalty = PENALTY_PER_DISTANCE * item.entry.distance().ordinal();
        penalty += item.entry.rank();
        penalty += item.turns;
        penalty += item.size / SIZE_PER_CALL;
        penalty += bitLength(transition.steps() / CHEAP_STEPS);
        penalty += bitLength(turnsByCallType[transition.move().type().ordinal()]);
        // An UNCHECKED program is less useful, since the specification does not judge its results. An entry of the best
        // rank is spared this penalty.
        boolean hasBestRank = item.entry.rank() == 0;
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
