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
 * Decides which transition of the corpus a source works on next. Every other turn goes to the part of the patch that
 * has had the fewest turns. Otherwise a hunk that most calls run would crowd out a rare one.
 */
public final class CorpusQueue {
    /** Programs of fewer steps count as equally cheap. */
    private static final int CHEAP_STEPS = 8;

    /** The terms of an item's {@link #penalty}. The distance from the patch outweighs all else. */
    private static final int PER_DISTANCE = Short.MAX_VALUE, IF_UNCHECKED = 2, IF_BASE_DIFFERS = -2;

    /** A transition, and how many turns it has had before. */
    public record Turn(Transition transition, int earlier) {}

    /** Identifies transitions that have something in common. The groups get equal turns. */
    private sealed interface Group {}

    private record DiffersFromBase() implements Group {}

    private record AtDistance(Distance distance) implements Group {}

    /** The transitions that ran one of the {@link Reach#sites}. */
    private record AtSite(int site) implements Group {}

    private record OnPath(Distance distance, int path) implements Group {}

    private static final class Item {
        final Corpus.Entry entry;
        final List<Group> groups;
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
    private final Predicate<Transition> wanted;
    private final int maxTurns;
    private final List<Item> items = new ArrayList<>();
    private final Map<Group, List<Item>> itemsByGroup = new LinkedHashMap<>();
    private final Map<Group, Integer> turnsByGroup = new HashMap<>();
    private final int[] turnsByCallType = new int[CallType.values().length];
    private int entriesRead;
    private boolean groupHasTurn;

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

    /** Takes up to {@code count} transitions whose start states agree in one dimension. */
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

    private @Nullable Turn takeTurn(Predicate<Transition> fits) {
        readNewEntries();
        Distance limit = corpus.maxUsefulDistance();
        List<Item> candidates = groupHasTurn ? leastServedGroup(limit) : items;
        groupHasTurn = !groupHasTurn;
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

    private void countTurn(Item item) {
        item.groups.forEach(group -> turnsByGroup.merge(group, 1, Integer::sum));
        turnsByCallType[item.entry.transition().move().type().ordinal()]++;
        item.turns++;
        if (item.turns == maxTurns) {
            items.remove(item);
            item.groups.forEach(group -> membersOf(group).remove(item));
        }
    }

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
     * The item with the least penalty comes first. These weigh the same: one rank, one earlier turn, one more call,
     * twice the cost, and twice the turns for its type of call.
     */
    private int penalty(Item item) {
        Transition transition = item.entry.transition();
        int penalty = PER_DISTANCE * item.entry.distance().ordinal() + item.entry.rank() + item.turns + item.size / 2;
        penalty += doublings(transition.steps() / CHEAP_STEPS);
        penalty += doublings(turnsByCallType[transition.move().type().ordinal()]);
        if (item.entry.rank() > 0 && transition.program().setup().has(Arg.UNCHECKED)) {
            penalty += IF_UNCHECKED;
        }
        if (transition.reach().differs()) {
            penalty += IF_BASE_DIFFERS;
        }
        return penalty;
    }

    private static int doublings(int ratio) {
        return Integer.SIZE - Integer.numberOfLeadingZeros(ratio);
    }
}
