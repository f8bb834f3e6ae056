package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import java.util.List;

/**
 * A group of test failures that are reported as one bug. Triage has decided whether the patch is to blame, by comparing
 * the patched kernel with the <i>base</i>, the kernel without the patch.
 *
 * @param signature what the failures have in common: a title, and the unusual calls and settings that their programs
 *     need. An example is {@code lost data with fork}.
 * @param judgement the result of triage for the first failure. It is <i>new</i> if the patch is to blame, <i>known</i>
 *     if the patch is excused, and otherwise <i>unconfirmed</i>.
 * @param count the number of failures in the group
 * @param harmsBase whether the program of the first failure may show a security bug when it runs on the base. That bug
 *     need not be the same as the failure of the patched kernel.
 * @param attempts what triage has tried for the first failure
 */
public record Bug(Signature signature, Judgement judgement, int count, boolean harmsBase, List<Attempt> attempts) {
    /** A bug without a log of its triage. */
    public Bug(Signature signature, Judgement judgement, int count, boolean harmsBase) {
        this(signature, judgement, count, harmsBase, List.of());
    }

    /** The first failure, with the programs that cause it. */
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

    /**
     * Whether the failure only looked like a leak: a slab cache grew for many runs, but then stopped. That is no bug.
     */
    public boolean isBoundedCache() {
        return judgement instanceof Judgement.Known known && known.rule() == Judgement.Rule.BOUNDED_CACHE;
    }

    /** Whether another bug is a case of this one, and so needs no report of its own. */
    public boolean covers(Bug other) {
        return covers(other.signature, other.judgement);
    }

    /**
     * Whether a judged failure is a case of this bug. It must have the same title, and need at least the same calls and
     * settings. Its judgement must also be compatible.
     */
    boolean covers(Signature otherSignature, Judgement otherJudgement) {
        boolean agreeOnKnown = isKnown() == (otherJudgement instanceof Judgement.Known);
        // An unconfirmed bug must not hide a new one.
        boolean hidesNewBug = otherJudgement instanceof Judgement.New && !isNew();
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
