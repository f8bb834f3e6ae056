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

/**
 * The builder with which the classes of this package declare their {@link SeededBug}s. An entry reads like this:
 *
 * <pre>{@code
 * mteBug("vma", "zap-forgets-mapcount", "tiny-swap", "MapcountMatchesMappings")
 *         .replacing(Zap.class, k -> new Zap(k) { ... })
 * }</pre>
 *
 * <p>The factory takes the chapter of the specification, the bug's id, the preset in which a search finds it, and the
 * property that it violates. The last call then supplies the faulty code, here a subclass that replaces the reference's
 * {@code Zap}. The record's components are those of {@link SeededBug}.
 */
record BugBuilder(String id, String category, String preset, Compare compare, String property, String origin) {
    private static final String SYNTHETIC = "synthetic";

    /** An MTE bug detected by comparing states. It is filed under a chapter of the specification. */
    static BugBuilder mteBug(String chapter, String id, String preset, String property) {
        return new BugBuilder(id, "mte/" + chapter, preset, Compare.STATE, property, SYNTHETIC);
    }

    /** An MTE bug that must show in the result of a step, since the states are not compared. */
    static BugBuilder mteBugInResults(String chapter, String id, String preset, String property) {
        return new BugBuilder(id, "mte/" + chapter, preset, Compare.RESULTS, property, SYNTHETIC);
    }

    /** A dynamic tag storage bug. */
    static BugBuilder tagStorageBug(String id, String preset, String property) {
        return new BugBuilder(id, "tagstorage", preset, Compare.STATE, property, SYNTHETIC);
    }

    /** A contpte bug. */
    static BugBuilder contpteBug(String id, String preset, String property) {
        return new BugBuilder(id, "contpte", preset, Compare.STATE, property, SYNTHETIC);
    }

    /** A SPARC ADI bug. */
    static BugBuilder adiBug(String id, String preset, String property) {
        return new BugBuilder(id, "adi", preset, Compare.STATE, property, SYNTHETIC);
    }

    /** Gives the origin of a bug that is not merely synthetic. */
    BugBuilder withOrigin(String source) {
        return new BugBuilder(id, category, preset, compare, property, source);
    }

    /** Compares only what a design must promise, so that the run goes past harmless differences to the real damage. */
    BugBuilder detectedByRefinement() {
        return new BugBuilder(id, category, preset, Compare.REFINEMENT, property, origin);
    }

    /** Ends the run in the first state that fails the progress check. */
    BugBuilder detectedByProgressCheck() {
        return new BugBuilder(id, category, preset, Compare.PROGRESS, property, origin);
    }

    /** The bug is in this design. */
    SeededBug inDesign(Design design) {
        return new SeededBug(id, category, preset, compare, property, origin, design);
    }

    /** The bug replaces one component of the reference implementation. */
    <P extends Object> SeededBug replacing(Class<P> part, Function<Core, ? extends P> buggy) {
        return inDesign(Reference.MTE.with(part, buggy));
    }

    /** The bug replaces the architecture hooks of the reference implementation. */
    SeededBug replacingHooks(Supplier<ArchHooks> hooks) {
        return inDesign(referenceWithHooks(hooks));
    }

    /** The bug replaces the page tables of the contpte design. */
    SeededBug replacingPageTables(Function<Core, PageTables> buggy) {
        return inDesign(ContpteDesign.MERGED.with(PageTables.class, buggy));
    }

    /** The reference implementation with other architecture hooks. */
    static Reference referenceWithHooks(Supplier<ArchHooks> hooks) {
        return new Reference("mte", profile -> hooks.get(), Reference.MTE.paths());
    }
}
