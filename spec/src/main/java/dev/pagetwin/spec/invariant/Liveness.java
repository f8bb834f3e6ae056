package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.KernelCheck;

/** The progress properties. Unlike an {@link Invariant}, each is about the steps that can follow a state. */
public enum Liveness {
    /** No deadlock and no endless retry. {@code Finishing} has the steps that count. */
    CALLS_FINISH(
            "CallsFinish",
            "Every started call, reclaim, migration and swapoff can finish without help from user space."),
    /** No leaked page or swap slot. {@code Teardown} has the steps that free them. */
    TEARDOWN_FREES_ALL("TeardownFreesAll", "Exit, munmap and hole punching free every page, swap slot and saved tag.");

    private final String property;
    private final String sentence;

    Liveness(String property, String sentence) {
        this.property = property;
        this.sentence = sentence;
    }

    public String property() {
        return property;
    }

    public String sentence() {
        return sentence;
    }

    public KernelCheck onKernels() {
        return KernelCheck.none("only explore checks it, on the steps of the model");
    }
}
