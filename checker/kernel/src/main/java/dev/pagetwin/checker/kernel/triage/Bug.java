package dev.pagetwin.checker.kernel.triage;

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

    /** Whether the base has shown a failure with this title. A patch may rename the function that crashes. */
    boolean seenOnBase() {
        return judgement instanceof Judgement.Known known
                && known.rule() != Judgement.Rule.BASE_FAILS_TOO
                && known.rule() != Judgement.Rule.OTHER_TIMING;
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
