package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.search.Corpus.Distance;
import java.util.ArrayList;
import java.util.List;

/**
 * Identifies transitions that have something in common, such as a piece of changed code that they all ran. The {@link
 * CorpusQueue} gives the groups equal turns. A transition belongs to several groups.
 */
sealed interface TransitionGroup {
    /** The transitions in which the unpatched kernel behaves otherwise, according to {@link Reach#differs}. */
    record DiffersFromBase() implements TransitionGroup {}

    /** The transitions at one distance from the patch, except those in {@link DiffersFromBase}. */
    record AtDistance(Distance distance) implements TransitionGroup {}

    /** The transitions that ran one piece of changed code, or took one side of a changed branch; see {@link Reach}. */
    record AtSite(int site) implements TransitionGroup {}

    /** The transitions that took exactly the same {@link Reach#path} through the patch. */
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
