package dev.pagetwin.checker.linux.triage;

/**
 * The failures that one signature covers.
 *
 * @param judgement that of the first of them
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

    /** Whether another bug needs no report beside this one. */
    public boolean covers(Bug other) {
        return (known() ? other.known() : !other.known() && (isNew() || !other.isNew()))
                && signature.covers(other.signature);
    }

    public Bug seenAgain(int times) {
        return new Bug(signature, judgement, count + times);
    }
}
