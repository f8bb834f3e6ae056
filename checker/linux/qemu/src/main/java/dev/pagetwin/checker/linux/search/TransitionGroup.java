package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.search.Corpus.Distance;
import java.util.ArrayList;
import java.util.List;

/** Transitions that have something in common. The {@link CorpusQueue} gives the groups equal turns. */
sealed interface TransitionGroup {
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
