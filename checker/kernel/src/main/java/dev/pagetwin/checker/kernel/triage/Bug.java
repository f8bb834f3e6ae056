package dev.pagetwin.checker.kernel.triage;

/**
 * The failures of a search that have one signature.
 *
 * @param finding the first of them, shrunk unless it was known without that
 * @param confirmed whether that program also fails from a fresh boot
 * @param known whether the baseline or the base kernel has it
 */
public record Bug(Signature signature, Finding finding, boolean confirmed, boolean known, int count) {
    public Bug seenAgain(int times) {
        return new Bug(signature, finding, confirmed, known, count + times);
    }
}
