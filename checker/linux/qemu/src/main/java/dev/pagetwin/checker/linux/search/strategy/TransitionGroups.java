package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dice;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Chooses the transitions for {@link ManyStates}. Their groups take turns, and those nearer to the patch get more. */
final class TransitionGroups {
    /** At each greater distance from the patch, a group gets this many times fewer turns. */
    private static final int DISTANCE_FACTOR = 4;

    private record GroupKey(CallOnFolio call, Distance distance) {}

    static final class Group {
        private final Distance distance;
        private final List<Transition> transitions = new ArrayList<>();
        private int turns;

        private Group(Distance distance) {
            this.distance = distance;
        }

        /** The group with the lowest load gets the next turn. */
        private double load() {
            return (turns + 1) * StrictMath.pow(DISTANCE_FACTOR, distance.ordinal());
        }
    }

    private final Corpus corpus;
    private final Dice dice;
    private final Map<GroupKey, Group> groups = new LinkedHashMap<>();
    private int transitionsSeen;

    TransitionGroups(Corpus corpus, Dice dice) {
        this.corpus = corpus;
        this.dice = dice;
    }

    List<Group> updateAndListUseful() {
        groupNewTransitions();
        // As the search gets nearer to the patch, groups that are further away are no longer useful.
        Distance limit = corpus.maxUsefulDistance();
        return groups.values().stream()
                .filter(group -> group.distance.isWithin(limit))
                .toList();
    }

    private void groupNewTransitions() {
        while (transitionsSeen < corpus.novelTransitions().size()) {
            Corpus.NovelTransition novel = corpus.novelTransitions().get(transitionsSeen++);
            if (RacePlanner.mayRace(novel.transition())) {
                GroupKey key = new GroupKey(CallOnFolio.of(novel.transition()), novel.distance());
                Group group = groups.computeIfAbsent(key, _ -> new Group(novel.distance()));
                group.transitions.add(novel.transition());
            }
        }
    }

    Transition draw(List<Group> candidates) {
        Group group = Collections.min(candidates, Comparator.comparingDouble(Group::load));
        group.turns++;
        // Take the simpler of two random transitions. In a complex state, one unusual value can hide a bug that another
        // value would show.
        Transition first = dice.of(group.transitions);
        Transition second = dice.of(group.transitions);
        return first.complexity() <= second.complexity() ? first : second;
    }
}
