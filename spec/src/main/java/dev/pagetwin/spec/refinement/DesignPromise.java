package dev.pagetwin.spec.refinement;

/** The properties that every step of a design must have, besides the invariants and the monitors. */
public enum DesignPromise {
    RESULTS(
            "StepsHaveTheirResults",
            "A step returns what the specification allows, and a program reads what it stored."),
    SAVES(
            "FirstSaveSucceeds",
            "While swap holds no other page, saving tags fails only if an allocation or a trylock does."),
    PAGE_TABLES(
            "PtesReadAsWritten",
            "A PTE reads back as core mm wrote it, with the young and dirty bits that hardware has set. Aging says whether it was young."),
    CORE_MM(
            "CoreMmIsUndisturbed",
            "Data, folios, swap slots, VMAs and calls in progress change only as core mm changes them."),
    RETURNS("HooksReturn", "Every hook returns, and uses only the services that its context allows."),
    UNLOCKS("HooksReleaseTheirLocks", "A hook returns with none of the design's locks held."),
    LOCK_ORDER(
            "LocksHaveOneOrder",
            "A design takes its locks in one order, unless by trylock or under a common outer lock.");

    private final String property;
    private final String sentence;

    DesignPromise(String property, String sentence) {
        this.property = property;
        this.sentence = sentence;
    }

    public String property() {
        return property;
    }

    public String sentence() {
        return sentence;
    }
}
