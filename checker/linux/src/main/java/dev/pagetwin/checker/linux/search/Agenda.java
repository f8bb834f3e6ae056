package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.state.Dimension;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.CallType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides which entry of the corpus gets one kind of work next. Every other turn goes to the site of the patch that
 * has had the fewest, or a hunk that most calls run would crowd out a rare one.
 */
public final class Agenda {
    /** A transition, and how many turns it has had before. */
    public record Turn(Transition transition, int earlier) {}

    private static final class Item {
        final Corpus.Entry entry;
        final List<Object> sites = new ArrayList<>();
        final int size;
        int turns;

        Item(Corpus.Entry entry) {
            Reach reach = entry.transition().reach();
            this.entry = entry;
            this.size = entry.transition().size();
            sites.add(reach.differs() ? "differs" : entry.distance());
            sites.addAll(reach.sites());
            sites.add(List.of(entry.distance(), reach.path()));
        }
    }

    private final Corpus corpus;
    private final Predicate<Transition> wanted;
    private final int maxTurns;
    private final List<Item> items = new ArrayList<>();
    private final Map<Object, List<Item>> bySite = new LinkedHashMap<>();
    private final Map<Object, Integer> served = new HashMap<>();
    private final int[] turnsByType = new int[CallType.values().length];
    private int read;
    private int turns;

    public Agenda(Corpus corpus, int maxTurns, Predicate<Transition> wanted) {
        this.corpus = corpus;
        this.maxTurns = maxTurns;
        this.wanted = wanted;
    }

    /** Null if no entry is due. */
    public @Nullable Turn next() {
        return next(any -> true);
    }

    private @Nullable Turn next(Predicate<Transition> fits) {
        update();
        Distance horizon = corpus.horizon();
        List<Item> from = turns++ % 2 == 0
                ? items
                : bySite.entrySet().stream()
                        .filter(site -> !site.getValue().isEmpty())
                        .filter(site -> site.getValue().get(0).entry.distance().compareTo(horizon) <= 0)
                        .min(Comparator.comparingInt(site -> served.getOrDefault(site.getKey(), 0)))
                        .map(Map.Entry::getValue)
                        .orElse(items);
        Item best = from.stream()
                .filter(item -> item.entry.distance().compareTo(horizon) <= 0 && fits.test(item.entry.transition()))
                .min(Comparator.comparingInt(this::priority))
                .orElse(null);
        if (best == null) {
            return null;
        }
        best.sites.forEach(site -> served.merge(site, 1, Integer::sum));
        turnsByType[best.entry.transition().move().type().ordinal()]++;
        if (++best.turns == maxTurns) {
            items.remove(best);
            best.sites.forEach(site -> bySite.getOrDefault(site, items).remove(best));
        }
        return new Turn(best.entry.transition(), best.turns - 1);
    }

    /** The transitions of up to so many turns. */
    public List<Transition> next(int count) {
        List<Transition> some = new ArrayList<>();
        for (Turn turn; some.size() < count && (turn = next()) != null; ) {
            some.add(turn.transition);
        }
        return some;
    }

    /** The same, of those that have the value of the first in one dimension. */
    public List<Transition> nextAlike(int count, String dimension) {
        List<Transition> some = next(1);
        for (int i = 1; i < count && !some.isEmpty(); i++) {
            Dimension.Value value = some.get(0).from().start().get(dimension);
            Stream.ofNullable(next(one -> one.from().start().values().contains(value)))
                    .forEach(turn -> some.add(turn.transition));
        }
        return some;
    }

    /** How many entries have had no turn, of those that are worth one. */
    public long waiting() {
        update();
        Distance horizon = corpus.horizon();
        return items.stream()
                .filter(item -> item.turns == 0 && item.entry.distance().compareTo(horizon) <= 0)
                .count();
    }

    private void update() {
        for (; read < corpus.entries().size(); read++) {
            Item item = new Item(corpus.entries().get(read));
            if (wanted.test(item.entry.transition())) {
                items.add(item);
                item.sites.forEach(site ->
                        bySite.computeIfAbsent(site, any -> new ArrayList<>()).add(item));
            }
        }
    }

    /** The least comes first. One rank counts like one turn, one more call, twice the cost, or twice the turns for its type of call. */
    private int priority(Item item) {
        Transition transition = item.entry.transition();
        return Short.MAX_VALUE * item.entry.distance().ordinal()
                + item.entry.rank()
                + item.turns
                + item.size / 2
                + (item.entry.rank() > 0 && transition.program().setup().has(Arg.UNCHECKED) ? 2 : 0)
                - (transition.reach().differs() ? 2 : 0)
                + doublings(transition.steps() / 8)
                + doublings(turnsByType[transition.move().type().ordinal()]);
    }

    private static int doublings(int ratio) {
        return Integer.SIZE - Integer.numberOfLeadingZeros(ratio);
    }
}
