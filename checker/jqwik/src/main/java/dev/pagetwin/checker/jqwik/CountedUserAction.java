package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.twin.Twin;
import java.util.concurrent.atomic.AtomicLong;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.Transformer;

/**
 * Counts the runs of a user's action. jqwik does not warn if it never picks an action, so pagetwin fails the test in
 * that case.
 */
abstract class CountedUserAction implements Action<Twin> {
    private final String name;
    private final Action<Twin> action;
    private final AtomicLong runs = new AtomicLong();

    private CountedUserAction(String name, Action<Twin> action) {
        this.name = name;
        this.action = action;
    }

    /**
     * jqwik shrinks {@code Dependent} and {@code Independent} actions differently, so the wrapper is of the same kind
     * as the action.
     *
     * @throws BadInput if the action is of neither kind
     */
    static CountedUserAction of(String name, Action<Twin> action) {
        if (action instanceof Action.Dependent<Twin> dependent) {
            return new DependentAction(name, dependent);
        }
        if (action instanceof Action.Independent<Twin> independent) {
            return new IndependentAction(name, independent);
        }
        throw new BadInput("withAction: found a plain Action, expected an Action.Dependent or an Action.Independent");
    }

    String name() {
        return name;
    }

    long runs() {
        return runs.get();
    }

    @Override
    public boolean precondition(Twin twin) {
        return action.precondition(twin);
    }

    /** jqwik skips a {@link Transformer#noop}, so a no-op is not counted. */
    Transformer<Twin> count(Transformer<Twin> drawn) {
        if (!drawn.equals(Transformer.noop())) {
            runs.incrementAndGet();
        }
        return drawn;
    }

    private static final class DependentAction extends CountedUserAction implements Action.Dependent<Twin> {
        private final Action.Dependent<Twin> dependent;

        DependentAction(String name, Action.Dependent<Twin> dependent) {
            super(name, dependent);
            this.dependent = dependent;
        }

        @Override
        public Arbitrary<Transformer<Twin>> transformer(Twin twin) {
            return dependent.transformer(twin).map(this::count);
        }
    }

    private static final class IndependentAction extends CountedUserAction implements Action.Independent<Twin> {
        private final Action.Independent<Twin> independent;

        IndependentAction(String name, Action.Independent<Twin> independent) {
            super(name, independent);
            this.independent = independent;
        }

        @Override
        public Arbitrary<Transformer<Twin>> transformer() {
            return independent.transformer().map(this::count);
        }
    }
}
