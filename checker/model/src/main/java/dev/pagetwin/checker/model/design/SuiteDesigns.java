package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.design.hooks.BufferHooks;
import dev.pagetwin.checker.model.design.hooks.EagerBlockHooks;
import dev.pagetwin.checker.model.design.hooks.FoldingHooks;
import dev.pagetwin.checker.model.design.hooks.LazyBlockHooks;
import dev.pagetwin.checker.model.design.hooks.TrackingHooks;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.mte.MteScrubbing;
import dev.pagetwin.impl.arch.mte.MteSpilled;
import java.util.List;

/**
 * Correct sample designs, which the suite loads like a user's class. A failure on one is pagetwin's bug, and its
 * counterexample replays without {@code --design}.
 */
public final class SuiteDesigns {
    public static final List<Class<? extends DesignHooks>> CLASSES = List.of(
            BufferHooks.class,
            EagerBlockHooks.class,
            FoldingHooks.class,
            LazyBlockHooks.class,
            MteScrubbing.class,
            MteSpilled.class,
            TrackingHooks.class);

    private SuiteDesigns() {}

    public static List<Design> loadAll() {
        // Without its parameter, MteSpilled would have the name of the built-in design mte-spilled in a counterexample.
        return CLASSES.stream()
                .map(hooks -> load(hooks, hooks == MteSpilled.class ? "(1)" : ""))
                .toList();
    }

    /**
     * {@code parameters} are such as {@code (3)}, or empty.
     *
     * @throws BadInput if no constructor takes them
     * @throws IllegalArgumentException if the class is not listed
     */
    public static Design load(Class<? extends DesignHooks> hooks, String parameters) {
        if (!CLASSES.contains(hooks)) {
            throw new IllegalArgumentException(hooks + " is missing from SuiteDesigns.CLASSES");
        }
        try {
            return DesignClasses.find().load(hooks.getName() + parameters, List.of());
        } catch (DesignException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }

    public static boolean contains(Design design) {
        return design.origin().classes().stream().anyMatch(CLASSES::contains);
    }
}
