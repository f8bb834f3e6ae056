package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import java.util.List;

/**
 * A group of failures that count as one bug, since one signature covers them. The <i>base</i> is the kernel without the
 * patch.
 *
 * @param judgement the judgement of the first failure
 * @param count how many failures it covers
 * @param harmsBase whether the program of the first failure may show a security bug of the base, whatever it shows with
 *     the patch
 * @param attempts what triage has tried for the first failure
 */
public record Bug(Signature signature, Judgement judgement, int count, boolean harmsBase, List<Attempt> attempts) {
    /** A bug without a log of its triage. */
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

    /** Whether the bug is new, and nothing suggests that the base has it. */
    public boolean isNewAndRuledOutOnBase() {
        return judgement instanceof Judgement.New blamed && blamed.baseCleared() && !harmsBase;
    }

    /** Whether the failure was only a cache that filled, which is no bug of any kernel. */
    public boolean isBoundedCache() {
        return judgement instanceof Judgement.Known known && known.rule() == Judgement.Rule.BOUNDED_CACHE;
    }

    /** Whether another bug is a case of this one, and so needs no report of its own. */
    public boolean covers(Bug other) {
        return covers(other.signature, other.judgement);
    }

    boolean covers(Signature otherSignature, Judgement other) {
        boolean agreeOnKnown = isKnown() == (other instanceof Judgement.Known);
        // An unconfirmed bug must not hide a new one.
        boolean hidesNewBug = other instanceof Judgement.New && !isNew();
        if (!agreeOnKnown || hidesNewBug) {
            return false;
        }
        return signature.covers(otherSignature);
    }

    /** Returns this bug with further failures counted. */
    public Bug seenAgain(int times) {
        return new Bug(signature, judgement, count + times, harmsBase, attempts);
    }
}
