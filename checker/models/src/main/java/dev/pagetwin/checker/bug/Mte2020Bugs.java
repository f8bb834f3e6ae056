package dev.pagetwin.checker.bug;

import static dev.pagetwin.checker.bug.Rows.bug;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.design.Mte2020Design;
import java.util.List;

/** Bugs in the April 2020 MTE swap patch series and in the alternatives from its review. */
final class Mte2020Bugs {
    private Mte2020Bugs() {}

    static final List<SeededBug> ALL = List.of(
            bug(
                    "mte-2020-restores-over-newer-tags",
                    "tiny-swap",
                    "ProgramReadsItsTags",
                    "review of " + Subjects.MTE_SWAP,
                    Mte2020Design.FLAG_LAST),
            bug(
                    "mte-implicit-slot-freed-first",
                    "tiny-sync",
                    "ProgramReadsItsTags",
                    "introduced by commit c145e0b47c77, fixed by " + Subjects.RESTORE_FIX,
                    Mte2020Design.IMPLICIT),
            bug(
                    "mte-cached-forgets-drop",
                    "tiny-swap",
                    "NoLostTags",
                    "review of " + Subjects.MTE_SWAP,
                    Mte2020Design.CACHED_ONLY));
}
