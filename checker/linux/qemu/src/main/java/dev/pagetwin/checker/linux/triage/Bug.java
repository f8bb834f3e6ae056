package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import java.util.List;

/**
 * A group of {@code count} failures that are reported as one bug. The judgement and the attempts are those of the
 * first.
 *
 * @param harmsBase whether its program may show a security bug of the base, which need not be this failure
 */
public record Bug(Signature signature, Judgement judgement, int count, boolean harmsBase, List<Attempt> attempts) {
    public Bug(Signature signature, Judgement judgement, int count, boolean harmsBase) {
        this(signature, judgement, count, harmsBase, List.of());
    }

    public Finding finding() {
        return judgement.finding();
    }

    public boolean isKnown() {
        return judgement instanceof Judgement.Known;
    }

    public boolean isNew() {
        return judgement instanceof Judgement.New;
    }

    /** Whether the bug is new, and nothing suggests that its program could show a security bug of the base. */
    public boolean isNewAndSafeToPublish() {
        return judgement instanceof Judgement.New blamed && blamed.baseCleared() && !harmsBase;
    }

    public boolean isBoundedCache() {
        return judgement instanceof Judgement.Known known && known.rule() == Judgement.Rule.BOUNDED_CACHE;
    }

    public boolean covers(Bug other) {
        return covers(other.signature, other.judgement);
    }

    /** A case of this bug has the same title, at least the same prerequisites, and a compatible judgement. */
    boolean covers(Signature otherSignature, Judgement otherJudgement) {
        boolean agreeOnKnown = isKnown() == (otherJudgement instanceof Judgement.Known);
        // An unconfirmed bug must not hide a new one.
        boolean hidesNewBug = otherJudgement instanceof Judgement.New && !isNew();
        if (!agreeOnKnown || hidesNewBug) {
            return false;
        }
        return signature.covers(otherSignature);
    }

    public Bug seenAgain(int times) {
        return new Bug(signature, judgement, count + times, harmsBase, attempts);
    }
}
