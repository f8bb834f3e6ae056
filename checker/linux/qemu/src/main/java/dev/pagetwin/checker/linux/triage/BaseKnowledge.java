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
 * What a {@link Judge} knows of the base: its features, and its bugs, from the baseline and from runs. A bug
 * <i>covers</i> a failure if their titles are equal, and the failing program uses all the bug's prerequisites.
 */
final class BaseKnowledge {
    private final List<Signature> baseline;
    private final Set<Signature> seenOnBase = new HashSet<>();

    /** For each title with which the base has failed, the finding with the shortest program. */
    private final Map<Failure.Identity, Finding> examples = new LinkedHashMap<>();

    private @Nullable Capabilities features;

    BaseKnowledge(List<Signature> baseline) {
        this.baseline = baseline;
    }

    BaseFailures failures() {
        return new BaseFailures(List.copyOf(seenOnBase), List.copyOf(examples.values()));
    }

    /** If so, the base is bound to fail, so its failure says nothing about the patch. */
    boolean baseLacksAFeatureFor(Runner base, Finding finding) {
        Capabilities ofBase = features(base);
        return finding.programs().stream().anyMatch(program -> ofBase.missingFeatureFor(program) != null);
    }

    private Capabilities features(Runner base) {
        Capabilities probed = features;
        if (probed == null) {
            probed = FeatureProbe.features(base);
            features = probed;
        }
        return probed;
    }

    void recordBugOfBase(Signature signature) {
        seenOnBase.add(signature);
    }

    void recordExampleProgram(Finding finding) {
        Finding old = examples.get(finding.failure().identity());
        if (old == null
                || finding.program().calls().size() < old.program().calls().size()) {
            examples.put(finding.failure().identity(), finding);
        }
    }

    List<Call> exampleCalls(Failure failure) {
        Finding example = examples.get(failure.identity());
        return example == null ? List.of() : example.program().calls();
    }

    /** A title without prerequisites covers the failure in any program. */
    boolean baselineAcceptsTitle(Failure failure) {
        return baseline.contains(Signature.of(failure));
    }

    boolean isInBaseline(Finding finding) {
        return baseline.stream().anyMatch(known -> known.covers(finding.signature()));
    }

    boolean wasSeenOnBase(Finding finding) {
        return seenOnBase.stream().anyMatch(known -> known.covers(finding.signature()));
    }

    boolean hasBugCovering(Finding finding) {
        return isInBaseline(finding) || wasSeenOnBase(finding);
    }

    /**
     * Looser than {@link #hasBugCovering}: the base has failed with this title at all, or one prerequisite is missing.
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
