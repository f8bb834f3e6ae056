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
 * What a {@link Judge} knows of the base, the kernel without the patch: its features, and its bugs. A bug is
 * <i>listed</i> if the baseline file has it, and <i>confirmed</i> if the judge has seen it on the base. A bug's
 * {@link Signature} is the <i>title</i> of its failure with its <i>prerequisites</i>, the features that a program must
 * use to trigger it.
 */
final class BaseKnowledge {
    private final List<Signature> baseline;
    private final Set<Signature> confirmed = new HashSet<>();

    /** The shortest program with which the base has failed, for each failure. */
    private final Map<Failure.Identity, Finding> examples = new LinkedHashMap<>();

    private @Nullable Capabilities features;

    BaseKnowledge(List<Signature> baseline) {
        this.baseline = baseline;
    }

    BaseFailures failures() {
        return new BaseFailures(List.copyOf(confirmed), List.copyOf(examples.values()));
    }

    /**
     * Whether the base does not have a call of these programs. It then fails on them, which says nothing about the
     * patch.
     */
    boolean lacksCallOf(Runner base, Finding finding) {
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
    void noteSeenOnBase(Signature signature) {
        confirmed.add(signature);
    }

    /** Records a program with which the base has failed. */
    void addExample(Finding finding) {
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

    /** Whether the baseline accepts this title with any program. */
    boolean baselineAcceptsTitle(Failure failure) {
        return baseline.contains(Signature.of(failure));
    }

    boolean isInBaseline(Finding finding) {
        return baseline.stream().anyMatch(known -> known.covers(finding.signature()));
    }

    boolean wasSeenOnBase(Finding finding) {
        return confirmed.stream().anyMatch(known -> known.covers(finding.signature()));
    }

    /** Whether a listed or confirmed bug has this title, and needs no prerequisite that the program lacks. */
    boolean hasBugCovering(Finding finding) {
        return isInBaseline(finding) || wasSeenOnBase(finding);
    }

    /**
     * Whether the base has failed with this title, or a listed bug needs at most one prerequisite more than the program
     * has.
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
