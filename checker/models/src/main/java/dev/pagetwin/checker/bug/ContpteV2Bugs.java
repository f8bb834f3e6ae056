package dev.pagetwin.checker.bug;

import static dev.pagetwin.checker.bug.Rows.contpte;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.design.ContpteDesign;
import java.util.List;

/** Bugs in v2 of the contpte patch series. */
final class ContpteV2Bugs {
    private ContpteV2Bugs() {}

    static final List<SeededBug> ALL = List.of(contpte(
            "contpte-v2-exit-keeps-cont",
            "tiny-contpte-fork",
            "ContpteBlockIsWhole",
            "v1 and v2 of " + Subjects.CONTPTE,
            ContpteDesign.V2));
}
