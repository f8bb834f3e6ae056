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
 * Builds a {@link SeededBug}: a deliberate bug in the implementation, which the checker must find. The classes of this
 * package declare their bugs like this:
 *
 * <pre>{@code
 * mteBug("vma", "zap-forgets-mapcount", "tiny-swap", "MapcountMatchesMappings")
 *         .replacing(Zap.class, k -> new Zap(k) { ... })
 * }</pre>
 *
 * <p>The four strings are the bug's chapter, id, preset and property. The last call supplies the faulty code. Here that
 * is a subclass that replaces the {@code Zap} of the <em>reference</em>, the correct implementation. {@code k} is the
 * reference's kernel.
 *
 * @param id the name of the bug and of its counterexample file
 * @param category the subdirectory of {@code counterexamples} that holds the file
 * @param preset names the size of the machine, and the operations, with which a search finds the bug
 * @param compare how strictly the implementation is compared with the specification after each step
 * @param property the property that the bug must violate
 * @param origin the commit or patch that had the bug, or "synthetic" if we invented it
 */
record BugBuilder(String id, String category, String preset, Compare compare, String property, String origin) {
    private static final String SYNTHETIC = "synthetic";

    /**
     * An MTE bug that is detected by comparing states.
     *
     * @param chapter the part of the specification that the bug belongs to, such as "swap" or "fork"
     */
    static BugBuilder mteBug(String chapter, String id, String preset, String property) {
        return new BugBuilder(id, "mte/" + chapter, preset, Compare.STATE, property, SYNTHETIC);
    }

    /** An MTE bug that must show in the result of a step, since the states are not compared. */
    static BugBuilder mteBugInResults(String chapter, String id, String preset, String property) {
        return new BugBuilder(id, "mte/" + chapter, preset, Compare.RESULTS, property, SYNTHETIC);
    }

    /** A bug in the code that lends the RAM reserved for tags to programs (dynamic tag storage). */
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

    /** Sets the commit, patch or review that the bug comes from. */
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

    /** Builds the bug from a whole design, a variant of the implementation, that contains it. */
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
        return new Reference("mte", _ -> hooks.get(), Reference.MTE.paths());
    }
}
