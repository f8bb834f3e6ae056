package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.csyntax.SourceFile;
import dev.pagetwin.checker.common.csyntax.SourceFunction;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Records which of the user's functions were called by a step, and with which CPU features.
 *
 * <p>Probes go into the source text, because the optimiser leaves no
 * line of an empty or inlined wrapper for the line probes to see.
 */
final class FunctionCoverage {
    private record Probe(int id, Path file, SourceFunction function, boolean changed) {
        String label() {
            return function.name() + " (" + file.getFileName() + ":" + function.first() + ")";
        }
    }

    private record FeatureTest(String function, String feature) {
        String describe(Set<Boolean> answers) {
            if (answers.size() > 1) {
                return function + " ran with and without " + feature;
            }
            return function + (answers.contains(Boolean.TRUE) ? " ran only with " : " ran only without ") + feature;
        }
    }

    private static final String LOCKLESS_READER = "contpte_ptep_get_lockless";

    private final Map<FeatureTest, Set<Boolean>> featureTests = new ConcurrentHashMap<>();
    private final List<PatchedSources.Change> changes;
    private final Map<Path, List<Probe>> probes = new LinkedHashMap<>();
    private final Set<Integer> called = ConcurrentHashMap.newKeySet();

    /** Takes the changes of the patch; none without a patch. */
    FunctionCoverage(List<PatchedSources.Change> changes) {
        this.changes = changes;
    }

    /** Registers a file that is compiled. Of a header, only the functions that the patch changes count. */
    void add(Path file) throws IOException {
        List<Probe> added = new ArrayList<>();
        List<Integer> changed = changes.stream()
                .filter(change -> change.copy().equals(file))
                .flatMap(change -> change.functions().stream())
                .map(SourceFunction::first)
                .toList();
        for (SourceFunction function : functions(file, Files.readString(file))) {
            if (changed.contains(function.first()) || !file.toString().endsWith(".h")) {
                added.add(new Probe(size() + added.size(), file, function, changed.contains(function.first())));
            }
        }
        probes.putIfAbsent(file, added);
    }

    private static List<SourceFunction> functions(Path file, String text) {
        return SourceFile.of(file.toString(), text).functions();
    }

    /** The number of probes. */
    int size() {
        return probes.values().stream().mapToInt(List::size).sum();
    }

    /** Inserts the probes into the text of a registered file, or into an excerpt with the same line numbers. */
    String instrument(Path file, String text) {
        StringBuilder out = new StringBuilder(text);
        for (SourceFunction function : functions(file, text)) {
            for (Probe probe : probes.getOrDefault(file, List.of())) {
                if (probe.function().signature().last() == function.signature().last()
                        && probe.function().name().equals(function.name())) {
                    int afterBrace = function.body().get(0).end();
                    out.insert(afterBrace + out.length() - text.length(), "pt_enter(" + probe.id() + ");");
                }
            }
        }
        String name = file.toString().replace("\\", "\\\\").replace("\"", "\\\"");
        return "void pt_enter(unsigned);\n#line 1 \"" + name + "\"\n" + out;
    }

    /** Records a call; any thread may. */
    void hit(int id) {
        called.add(id);
    }

    /** Records that a function has asked whether the CPU has a feature; any thread may. */
    void askedForFeature(String function, String feature, boolean present) {
        featureTests
                .computeIfAbsent(new FeatureTest(function, feature), unused -> ConcurrentHashMap.newKeySet())
                .add(present);
    }

    /** Runs a trial whose failures are not reported, so its calls are no coverage. */
    boolean uncounted(BooleanSupplier trial) {
        Set<Integer> before = Set.copyOf(called);
        boolean result = trial.getAsBoolean();
        called.retainAll(before);
        return result;
    }

    /** Names the code that ran for another CPU or for a CPU feature, and the functions never called. */
    List<String> notes() {
        List<String> notes = new ArrayList<>(line(
                "ran as another CPU's lockless reader: ",
                allProbes()
                        .filter(probe -> probe.function().name().equals(LOCKLESS_READER) && called.contains(probe.id()))
                        .map(Probe::label)));
        featureTests.entrySet().stream()
                .map(test -> test.getKey().describe(test.getValue()))
                .sorted()
                .forEach(notes::add);
        notes.addAll(line("never called: ", uncalledProbes().map(Probe::label)));
        return notes;
    }

    /** Why the patch is not fully tested; empty if every function that it changes ran. */
    List<String> untested() {
        List<String> reasons = new ArrayList<>(line(
                "changed by the patch but never called: ",
                uncalledProbes().filter(Probe::changed).map(Probe::label)));
        reasons.addAll(line(
                "changed by the patch but not compiled: ",
                changes.stream()
                        .filter(change -> !probes.containsKey(change.copy()))
                        .map(PatchedSources.Change::name)));
        return reasons;
    }

    private Stream<Probe> allProbes() {
        return probes.values().stream().flatMap(List::stream);
    }

    private Stream<Probe> uncalledProbes() {
        return allProbes().filter(probe -> !called.contains(probe.id()));
    }

    private static List<String> line(String title, Stream<String> names) {
        String joined = names.collect(Collectors.joining(", "));
        return joined.isEmpty() ? List.of() : List.of(title + joined);
    }
}
