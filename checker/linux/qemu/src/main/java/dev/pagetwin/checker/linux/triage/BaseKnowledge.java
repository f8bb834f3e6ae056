package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What a {@link Judge} knows of the <i>base</i>, the kernel without the patch: its features, and its bugs. The bugs
 * come from two places: the <i>baseline</i>, which is a file that lists known bugs, and the judge's own runs of the
 * base.
 *
 * <p>A bug is identified by a {@link Signature}, such as {@code lost data with fork, zswap}. Here "lost data" is the
 * <i>title</i> of the failure. The rest are its <i>prerequisites</i>, which a test program must use to trigger the bug.
 * A bug <i>covers</i> a failure if their titles are equal, and the failing program uses all the bug's prerequisites. A
 * {@link Finding} is a failure with the programs that cause it.
 */
final class BaseKnowledge {
    private final List<Signature> baseline;
    /** The bugs that the judge has seen on the base. */
    private final Set<Signature> seenOnBase = new HashSet<>();

    /** For each title with which the base has failed, the finding with the shortest program. */
    private final Map<Failure.Identity, Finding> examples = new LinkedHashMap<>();

    /** The features of the base; null until they are first needed. */
    private @Nullable Capabilities features;

    BaseKnowledge(List<Signature> baseline) {
        this.baseline = baseline;
    }

    /** Returns what the base has shown so far, so that it can be passed on to the judge of a later search. */
    BaseFailures failures() {
        return new BaseFailures(List.copyOf(seenOnBase), List.copyOf(examples.values()));
    }

    /**
     * Whether the programs make a call that the base does not support. The base is then bound to fail on them, so its
     * failure says nothing about the patch.
     */
    boolean baseLacksAFeatureFor(Runner base, Finding finding) {
        Capabilities ofBase = features(base);
        return finding.programs().stream().anyMatch(program -> ofBase.missingFeatureFor(program) != null);
    }

    /** Returns the features of the base. The first call finds them by running test programs on it. */
    private Capabilities features(Runner base) {
        Capabilities probed = features;
        if (probed == null) {
            probed = FeatureProbe.features(base);
            features = probed;
        }
        return probed;
    }

    /** Records a bug that the judge has seen on the base. */
    void recordBugOfBase(Signature signature) {
        seenOnBase.add(signature);
    }

    /** Records a program with which the base has failed. */
    void recordExampleProgram(Finding finding) {
        Finding old = examples.get(finding.failure().identity());
        if (old == null
                || finding.program().calls().size() < old.program().calls().size()) {
            examples.put(finding.failure().identity(), finding);
        }
    }

    /** The calls of a program with which the base has this failure; empty if none is known. */
    List<Call> exampleCalls(Failure failure) {
        Finding example = examples.get(failure.identity());
        return example == null ? List.of() : example.program().calls();
    }

    /** Whether the baseline lists this failure's title without prerequisites, and so covers it in any program. */
    boolean baselineAcceptsTitle(Failure failure) {
        return baseline.contains(Signature.of(failure));
    }

    /** Whether a bug in the baseline covers the failure. */
    boolean isInBaseline(Finding finding) {
        return baseline.stream().anyMatch(known -> known.covers(finding.signature()));
    }

    /** Whether a bug that the judge has seen on the base covers the failure. */
    boolean wasSeenOnBase(Finding finding) {
        return seenOnBase.stream().anyMatch(known -> known.covers(finding.signature()));
    }

    /** Whether any known bug covers the failure. */
    boolean hasBugCovering(Finding finding) {
        return isInBaseline(finding) || wasSeenOnBase(finding);
    }

    /**
     * A looser form of {@link #hasBugCovering}. It is also true if the base has failed with this title in any program,
     * or if a bug in the baseline would cover the failure but for one missing prerequisite.
     */
    boolean hasBugResembling(Finding finding) {
        Signature signature = finding.signature();
        return hasBugCovering(finding)
                || examples.containsKey(finding.failure().identity())
                || baseline.stream().anyMatch(known -> almostCovers(known, signature));
    }

    private static boolean almostCovers(Signature known, Signature signature) {
        return known.title().equals(signature.title()) && missingPrerequisites(known, signature) <= 1;
    }

    private static long missingPrerequisites(Signature needed, Signature present) {
        return needed.prerequisites().stream()
                .filter(prerequisite -> !present.prerequisites().contains(prerequisite))
                .count();
    }
}
