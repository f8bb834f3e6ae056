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
 * bug("vma", "zap-forgets-mapcount", "tiny-swap", "MapcountMatchesMappings")
 *         .in(Zap.class, k -> new Zap(k) { ... })
 * }</pre>
 *
 * <p>The factory takes the chapter of the specification, the bug's id, the preset in which a search finds it, and the
 * property that it violates. One of the {@code in} methods then supplies the faulty code, here a subclass that replaces
 * the reference's {@code Zap}. The record's components are those of {@link SeededBug}.
 */
record Row(String id, String category, String preset, Compare compare, String property, String origin) {
    private static final String SYNTHETIC = "synthetic";

    /** An MTE bug detected by comparing states. It is filed under a chapter of the specification. */
    static Row bug(String chapter, String id, String preset, String property) {
        return new Row(id, "mte/" + chapter, preset, Compare.STATE, property, SYNTHETIC);
    }

    /** An MTE bug detected by comparing operation results only. */
    static Row visible(String chapter, String id, String preset, String property) {
        return new Row(id, "mte/" + chapter, preset, Compare.RESULTS, property, SYNTHETIC);
    }

    /** A dynamic tag storage bug. */
    static Row storage(String id, String preset, String property) {
        return new Row(id, "tagstorage", preset, Compare.STATE, property, SYNTHETIC);
    }

    /** A contpte bug. */
    static Row contpte(String id, String preset, String property) {
        return new Row(id, "contpte", preset, Compare.STATE, property, SYNTHETIC);
    }

    /** A SPARC ADI bug. */
    static Row adi(String id, String preset, String property) {
        return new Row(id, "adi", preset, Compare.STATE, property, SYNTHETIC);
    }

    /** Gives the origin of a bug that is not merely synthetic. */
    Row from(String source) {
        return new Row(id, category, preset, compare, property, source);
    }

    /** Compares only what a design must promise, so that the run goes past harmless differences to the real damage. */
    Row byRefinement() {
        return new Row(id, category, preset, Compare.REFINEMENT, property, origin);
    }

    /** Ends the run in the first state that fails the progress check. */
    Row byProgress() {
        return new Row(id, category, preset, Compare.PROGRESS, property, origin);
    }

    /** The bug is in this design. */
    SeededBug in(Design design) {
        return new SeededBug(id, category, preset, compare, property, origin, design);
    }

    /** The bug replaces one component of the reference implementation. */
    <P extends Object> SeededBug in(Class<P> part, Function<Core, ? extends P> buggy) {
        return in(Reference.MTE.with(part, buggy));
    }

    /** The bug replaces the architecture hooks of the reference implementation. */
    SeededBug inHooks(Supplier<ArchHooks> hooks) {
        return in(hooks(hooks));
    }

    /** The bug replaces the page tables of the contpte design. */
    SeededBug inTables(Function<Core, PageTables> buggy) {
        return in(ContpteDesign.MERGED.with(PageTables.class, buggy));
    }

    /** The reference implementation with other architecture hooks. */
    static Reference hooks(Supplier<ArchHooks> hooks) {
        return new Reference("mte", profile -> hooks.get(), Reference.MTE.paths());
    }
}
