package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.CFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BooleanSupplier;

/** Records which basic blocks of the user's C code the tests have run. */
public final class SourceCoverage {
    private record FeatureTest(String function, String feature) {
        String describe(Set<Boolean> answers) {
            if (answers.size() > 1) {
                return function + " ran with and without " + feature;
            }
            return function + (answers.contains(Boolean.TRUE) ? " ran only with " : " ran only without ") + feature;
        }
    }

    private final List<PatchedSources.Change> changes;

    private final ChangedDefinitions definitions;

    private final ProbeTable probes;

    private final Set<Integer> probesHit = ConcurrentHashMap.newKeySet();

    private final Set<Integer> hitInPassingRuns = ConcurrentHashMap.newKeySet();

    @SuppressWarnings("nullness:type.argument") // withInitial ensures that get() never returns null
    private final ThreadLocal<BitSet> hitInThisRun = ThreadLocal.withInitial(BitSet::new);

    private final Map<FeatureTest, Set<Boolean>> featureTests = new ConcurrentHashMap<>();

    private final Set<Substitution> substitutions = ConcurrentHashMap.newKeySet();

    private final Set<String> buildNotes = new ConcurrentSkipListSet<>();

    public SourceCoverage(List<PatchedSources.Change> changes) {
        this.changes = changes;
        this.definitions = new ChangedDefinitions(changes);
        this.probes = new ProbeTable(changes);
    }

    // ---- while compiling

    /** @throws IOException if a file cannot be read */
    public void addFiles(List<Path> files) throws IOException {
        for (Path file : files) {
            definitions.addDefinitionsOf(SourceFile.of(file.toString(), CFile.textOf(file)));
        }
        Set<String> changedNames = definitions.names();
        for (Path file : files) {
            probes.addFile(file, changedNames);
        }
    }

    public String instrument(Path file, String text) {
        return probes.instrument(file, text);
    }

    public int probeCount() {
        return probes.probeCount();
    }

    public ChangedDefinitions definitions() {
        return definitions;
    }

    public void addBuildNote(String note) {
        buildNotes.add(note);
    }

    // ---- while running

    /** Thread-safe. */
    public void recordHit(int id) {
        probesHit.add(id);
        hitInThisRun.get().set(id);
    }

    /** Thread-safe. */
    public void recordSubstitution(Substitution substitution) {
        // This is called very often, and a lookup is cheaper than an add.
        if (!substitutions.contains(substitution)) {
            substitutions.add(substitution);
        }
    }

    /** Thread-safe. */
    public void recordFeatureTest(String function, String feature, boolean present) {
        featureTests
                .computeIfAbsent(new FeatureTest(function, feature), _ -> ConcurrentHashMap.newKeySet())
                .add(present);
    }

    public void runEnded(boolean passed) {
        if (passed) {
            hitInThisRun.get().stream().forEach(hitInPassingRuns::add);
        }
        hitInThisRun.remove();
    }

    /** Call this if the base fails too: such a failure may hide a bug of the patch, so its run must not count. */
    public void keepOnlyPassingRuns() {
        probesHit.retainAll(hitInPassingRuns);
    }

    /** Forgets the trial's coverage: its failures are not reported, so the code that it runs is not tested. */
    public boolean runWithoutCoverage(BooleanSupplier trial) {
        Set<Integer> before = Set.copyOf(probesHit);
        Set<Substitution> substitutedBefore = Set.copyOf(substitutions);
        Set<Integer> passedBefore = Set.copyOf(hitInPassingRuns);
        BitSet thisRunBefore = (BitSet) hitInThisRun.get().clone();
        Map<FeatureTest, Set<Boolean>> featuresBefore = Map.copyOf(featureTests);
        featureTests.clear();
        boolean result = trial.getAsBoolean();
        featureTests.clear();
        featureTests.putAll(featuresBefore);
        hitInThisRun.set(thisRunBefore);
        hitInPassingRuns.retainAll(passedBefore);
        probesHit.retainAll(before);
        substitutions.retainAll(substitutedBefore);
        return result;
    }

    // ---- afterwards

    public UntestedCodeReport report() {
        List<String> featureNotes = featureTests.entrySet().stream()
                .map(test -> test.getKey().describe(test.getValue()))
                .sorted()
                .toList();
        ExecutedCode executed = new ExecutedCode(probes, probesHit);
        return new UntestedCodeReport(executed, changes, definitions, featureNotes, buildNotes, substitutions);
    }
}
