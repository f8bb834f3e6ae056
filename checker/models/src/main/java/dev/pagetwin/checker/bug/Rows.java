package dev.pagetwin.checker.bug;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.design.AdiDesign;
import dev.pagetwin.checker.design.ContpteDesign;
import dev.pagetwin.checker.design.Reference;
import dev.pagetwin.checker.twin.Compare;
import dev.pagetwin.checker.twin.Design;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.path.Core;
import java.util.function.Function;
import java.util.function.Supplier;

/** Factory methods for the entries of the bug catalogue. */
final class Rows {
    private Rows() {}

    /** An MTE bug detected by comparing states. */
    static SeededBug bug(String id, String preset, String property, String origin, Design design) {
        return new SeededBug(id, "mte", preset, Compare.STATE, property, origin, design);
    }

    /** An MTE bug detected by comparing operation results only. */
    static SeededBug visible(String id, String preset, String property, String origin, Design design) {
        return new SeededBug(id, "mte", preset, Compare.RESULTS, property, origin, design);
    }

    /** A dynamic tag storage bug. */
    static SeededBug storage(String id, String preset, String property, String origin, Design design) {
        return new SeededBug(id, "tagstorage", preset, Compare.STATE, property, origin, design);
    }

    /** A contpte bug. */
    static SeededBug contpte(String id, String preset, String property, String origin, Design design) {
        return new SeededBug(id, "contpte", preset, Compare.STATE, property, origin, design);
    }

    /** A bug in the unmodified SPARC ADI design. */
    static SeededBug adi(String id, String preset, String property, String origin) {
        return new SeededBug(id, "adi", preset, Compare.STATE, property, origin, AdiDesign.POSTED);
    }

    /** The reference implementation with one component replaced. */
    static <P extends Object> Reference replacing(Class<P> part, Function<Core, ? extends P> buggy) {
        return Reference.MTE.with(part, buggy);
    }

    /** The reference implementation with its architecture hooks replaced. */
    static Reference hooks(Supplier<ArchHooks> hooks) {
        return new Reference("mte", profile -> hooks.get(), Reference.MTE.paths());
    }

    /** The contpte design with its page tables replaced. */
    static Design tables(Function<Core, PageTables> buggy) {
        return ContpteDesign.MERGED.with(PageTables.class, buggy);
    }
}
