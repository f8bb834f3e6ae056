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

/**
 * Chooses the earlier tests from which {@link ManyStates} derives its races. Such a test is a {@link Transition}: one
 * call in one state of memory. The {@link Corpus} holds them.
 *
 * <p>The transitions are grouped by type of call, kind of folio, and how near the call came to the patched code. The
 * groups take turns to supply a transition, and nearer groups get more turns.
 */
final class TransitionGroups {
    /**
     * A call has one of three distances from the patch: it ran changed code, only entered a changed function, or did
     * neither. At each greater distance, a group gets this many times fewer turns.
     */
    private static final int DISTANCE_FACTOR = 4;

    /**
     * What the transitions of a group share: the type of call, the folio's backing (such as anonymous or shared) and
     * size, and the distance from the patch.
     */
    private record GroupKey(CallOnFolio call, Distance distance) {}

    /** The transitions of the corpus that have one key. */
    static final class Group {
        private final Distance distance;
        private final List<Transition> transitions = new ArrayList<>();
        private int turns;

        private Group(Distance distance) {
            this.distance = distance;
        }

        /**
         * The group's turns, weighted by its distance from the patch. The group with the lowest load gets the next
         * turn.
         */
        private double load() {
            return (turns + 1) * StrictMath.pow(DISTANCE_FACTOR, distance.ordinal());
        }
    }

    private final Corpus corpus;
    private final Dice dice;
    private final Map<GroupKey, Group> groups = new LinkedHashMap<>();
    /** How many transitions of the corpus {@link #groupNewTransitions} has seen. */
    private int transitionsSeen;

    TransitionGroups(Corpus corpus, Dice dice) {
        this.corpus = corpus;
        this.dice = dice;
    }

    /** Takes in the corpus's new transitions, and returns the groups that are near enough to the patch. */
    List<Group> updateAndListUseful() {
        groupNewTransitions();
        // As the search gets nearer to the patch, groups that are further away are no longer useful.
        Distance limit = corpus.maxUsefulDistance();
        return groups.values().stream()
                .filter(group -> group.distance.isWithin(limit))
                .toList();
    }

    /** Sorts the new transitions of the corpus that are worth racing into their groups. */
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

    /** Gives a turn to the candidate with the lowest load, and returns one of its transitions. */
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
