package dev.pagetwin.checker.linux.triage;

/**
 * The failures that one signature covers.
 *
 * @param judgement the judgement of the first failure
 * @param count how many failures it covers
 */
public record Bug(Signature signature, Judgement judgement, int count) {
    public Finding finding() {
        return judgement.finding();
    }

    public boolean known() {
        return judgement instanceof Judgement.Known;
    }

    public boolean isNew() {
        return judgement instanceof Judgement.New;
    }

    /** Whether the bug is new, and nothing suggests that the base has it. */
    public boolean isBaseCleared() {
        return judgement instanceof Judgement.New blamed && blamed.baseCleared();
    }

    /** Whether another bug needs no report beside this one. */
    public boolean covers(Bug other) {
        if (known() != other.known() || other.isNew() && !isNew()) {
            return false;
        }
        return signature.covers(other.signature);
    }

    public Bug seenAgain(int times) {
        return new Bug(signature, judgement, count + times);
    }
}
