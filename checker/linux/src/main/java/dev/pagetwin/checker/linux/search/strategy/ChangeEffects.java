package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.Visit.Checks;
import dev.pagetwin.checker.linux.search.Visit.Plan;
import dev.pagetwin.checker.linux.search.state.Alphabet;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import java.util.ArrayList;
import java.util.List;

/** Looks for the harm of a behaviour change: makes further calls after the change, or causes it in other states. */
final class ChangeEffects extends VisitSource {
    private static final int VARIATIONS = 12;

    private final CorpusQueue queue;
    private final TryCounts<Value> triedValues = new TryCounts<>();

    ChangeEffects(VisitPlanner planner) {
        super(planner);
        this.queue = CorpusQueue.repeating(
                planner.corpus(),
                transition -> transition.reach().differs()
                        || !transition.differences().isEmpty());
    }

    @Override
    List<Plan> plans() {
        Transition changed = queue.poll();
        if (changed == null) {
            return List.of();
        }
        return dice.oneIn(2) ? planner.variations(changed, triedValues, VARIATIONS) : callsAfter(changed);
    }

    private List<Plan> callsAfter(Transition changed) {
        State after = changed.after();
        Alphabet alphabet = planner.alphabet(after);
        List<Move> moves = new ArrayList<>(planner.offer(alphabet.builders(), SEVERAL_CALLS));
        moves.addAll(planner.offer(alphabet.all(), MANY_CALLS));
        Move compared = dice.oneIn(2) ? changed.move() : moves.get(0);
        return List.of(
                new Plan(after, List.of(compared), Checks.COMPARE), planner.plan(after, moves, Checks.READ_BACK));
    }
}
