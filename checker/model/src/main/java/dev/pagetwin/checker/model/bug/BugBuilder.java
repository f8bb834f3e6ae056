package dev.pagetwin.checker.model.bug;

import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.path.shared.Core;
import java.util.function.Function;
import java.util.function.Supplier;

/** Builds a {@link SeededBug}. The last call of a chain supplies the faulty code. */
record BugBuilder(String id, String category, String preset, Compare compare, String property, String origin) {
    private static final String SYNTHETIC = "synthetic";

    /** An MTE bug that is detected by comparing states. */
    static BugBuilder mteBug(String chapter, String id, String preset, String property) {
        return new BugBuilder(id, "mte/" + chapter, preset, Compare.STATE, property, SYNTHETIC);
    }

    /** An MTE bug that must show in the result of a step, since the states are not compared. */
    static BugBuilder mteBugInResults(String chapter, String id, String preset, String property) {
        return new BugBuilder(id, "mte/" + chapter, preset, Compare.RESULTS, property, SYNTHETIC);
    }

    static BugBuilder tagStorageBug(String id, String preset, String property) {
        return new BugBuilder(id, "tagstorage", preset, Compare.STATE, property, SYNTHETIC);
    }

    static BugBuilder contpteBug(String id, String preset, String property) {
        return new BugBuilder(id, "contpte", preset, Compare.STATE, property, SYNTHETIC);
    }

    static BugBuilder adiBug(String id, String preset, String property) {
        return new BugBuilder(id, "adi", preset, Compare.STATE, property, SYNTHETIC);
    }

    BugBuilder withOrigin(String source) {
        return new BugBuilder(id, category, preset, compare, property, source);
    }

    /**
     * Checks only what every design must guarantee, such as that no tag is lost. The run then does not stop at the
     * first harmless difference from the specification, and reaches the real damage.
     */
    BugBuilder detectedByRefinement() {
        return new BugBuilder(id, category, preset, Compare.REFINEMENT, property, origin);
    }

    /** Like {@link #detectedByRefinement}, and also checks in each state that calls can finish and no memory leaks. */
    BugBuilder detectedByProgressCheck() {
        return new BugBuilder(id, category, preset, Compare.PROGRESS, property, origin);
    }

    SeededBug inDesign(Design design) {
        return new SeededBug(id, category, preset, compare, property, origin, design);
    }

    <P extends Object> SeededBug replacing(Class<P> part, Function<Core, ? extends P> buggy) {
        return inDesign(Reference.MTE.with(part, buggy));
    }

    SeededBug replacingHooks(Supplier<ArchHooks> hooks) {
        return inDesign(referenceWithHooks(hooks));
    }

    SeededBug replacingPageTables(Function<Core, PageTables> buggy) {
        return inDesign(ContpteDesign.MERGED.with(PageTables.class, buggy));
    }

    static Reference referenceWithHooks(Supplier<ArchHooks> hooks) {
        return new Reference("mte", _ -> hooks.get(), Reference.MTE.paths());
    }
}
