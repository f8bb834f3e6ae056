package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.csource.text.CFile;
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

/**
 * Records which parts of the user's C code the tests have run. This class inserts a <em>probe</em>, the call {@code
 * pt_enter(number)}, at the start of each basic block. The code then runs in WebAssembly sandboxes, which report the
 * probes that fire.
 *
 * <ol>
 *   <li>{@link #addFiles} numbers the blocks of the files, in a {@link ProbeTable}.
 *   <li>{@link #instrument} inserts the probes.
 *   <li>At run time the probes call {@link #recordHit}.
 *   <li>{@link #report} describes what never ran.
 * </ol>
 */
public final class SourceCoverage {
    /** A place where a C function checks for a CPU feature. Its answers so far are in {@link #featureTests}. */
    private record FeatureTest(String function, String feature) {
        String describe(Set<Boolean> answers) {
            if (answers.size() > 1) {
                return function + " ran with and without " + feature;
            }
            return function + (answers.contains(Boolean.TRUE) ? " ran only with " : " ran only without ") + feature;
        }
    }

    private final List<PatchedSources.Change> changes;

    /** The macros, constants and variables that the patch changes. */
    private final ChangedDefinitions definitions;

    private final ProbeTable probes;

    /** The numbers of the probes that have fired in any run. The report is made from this set. */
    private final Set<Integer> probesHit = ConcurrentHashMap.newKeySet();

    /** The probes that have fired in at least one run that passed. Needed only by {@link #keepOnlyPassingRuns}. */
    private final Set<Integer> hitInPassingRuns = ConcurrentHashMap.newKeySet();

    /** The probes that have fired in this thread's current run. If it passes, they join {@link #hitInPassingRuns}. */
    @SuppressWarnings("nullness:type.argument") // withInitial ensures that get() never returns null
    private final ThreadLocal<BitSet> hitInThisRun = ThreadLocal.withInitial(BitSet::new);

    /** The answers that each test for a CPU feature has got so far. */
    private final Map<FeatureTest, Set<Boolean>> featureTests = new ConcurrentHashMap<>();

    /** The kinds of work that pagetwin has done in place of the C code. */
    private final Set<Substitution> substitutions = ConcurrentHashMap.newKeySet();

    /** Remarks on how the build departs from the user's files, for example that only part of a file was compiled. */
    private final Set<String> buildNotes = new ConcurrentSkipListSet<>();

    /** Takes the changes that the user's patch makes. The list is empty if there is no patch. */
    public SourceCoverage(List<PatchedSources.Change> changes) {
        this.changes = changes;
        this.definitions = new ChangedDefinitions(changes);
        this.probes = new ProbeTable(changes);
    }

    // ---- while compiling

    /**
     * Registers files that are compiled together.
     *
     * @throws IOException if a file cannot be read
     */
    public void addFiles(List<Path> files) throws IOException {
        for (Path file : files) {
            definitions.addDefinitionsOf(SourceFile.of(file.toString(), CFile.textOf(file)));
        }
        Set<String> changedNames = definitions.names();
        for (Path file : files) {
            probes.addFile(file, changedNames);
        }
    }

    /** Inserts the probes into the text of a registered file, or into an excerpt with the same line numbers. */
    public String instrument(Path file, String text) {
        return probes.instrument(file, text);
    }

    /** The number of probes. */
    public int probeCount() {
        return probes.probeCount();
    }

    /** The macros, constants and variables that the patch changes. */
    public ChangedDefinitions definitions() {
        return definitions;
    }

    /** Records a way in which the build differs from compiling the user's files as they are. */
    public void addBuildNote(String note) {
        buildNotes.add(note);
    }

    // ---- while running

    /** Records that a block has run. Thread-safe. */
    public void recordHit(int id) {
        probesHit.add(id);
        hitInThisRun.get().set(id);
    }

    /** Records that pagetwin has done some work in place of the C code. Thread-safe. */
    public void recordSubstitution(Substitution substitution) {
        // This is called very often, and a lookup is cheaper than an add.
        if (!substitutions.contains(substitution)) {
            substitutions.add(substitution);
        }
    }

    /** Records that a function has asked whether the CPU has a feature. Thread-safe. */
    public void recordFeatureTest(String function, String feature, boolean present) {
        featureTests
                .computeIfAbsent(new FeatureTest(function, feature), _ -> ConcurrentHashMap.newKeySet())
                .add(present);
    }

    /** Ends the run of this thread. If the run has passed, {@link #keepOnlyPassingRuns} will keep its coverage. */
    public void runEnded(boolean passed) {
        if (passed) {
            hitInThisRun.get().stream().forEach(hitInPassingRuns::add);
        }
        hitInThisRun.remove();
    }

    /**
     * Forgets the blocks that ran only in failed runs. Call this if the unpatched code fails too. Such a failure is not
     * blamed on the patch, but it may hide a bug of the patch. So the blocks of those runs must not count as tested.
     */
    public void keepOnlyPassingRuns() {
        probesHit.retainAll(hitInPassingRuns);
    }

    /**
     * Runs a trial and returns its result, but forgets the coverage that it adds. With a trial, pagetwin finds out how
     * the C code works, for example whether it saves tags by swap slot. Failures in a trial are not reported to the
     * user, so the code that it runs must not count as tested.
     */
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

    /** Describes the coverage so far. */
    public UntestedCodeReport report() {
        List<String> featureNotes = featureTests.entrySet().stream()
                .map(test -> test.getKey().describe(test.getValue()))
                .sorted()
                .toList();
        ExecutedCode executed = new ExecutedCode(probes, probesHit);
        return new UntestedCodeReport(executed, changes, definitions, featureNotes, buildNotes, substitutions);
    }
}
