package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Records which basic blocks of the user's functions a step has run, and with which CPU features.
 *
 * <p>Probes go into the source text, because the optimiser leaves no
 * line of an empty or inlined wrapper for the line probes to see.
 */
final class SourceCoverage {
    /**
     * @param id the number of the function's entry; its other blocks follow
     * @param listed false for a function of a header that only shows whether a changed definition is used
     * @param changedBlocks the indices of the blocks that the patch adds, or whose code or condition it changes
     * @param count the parameter that counts pages or PTEs, if the function is exported and has one
     */
    private record Probe(
            int id,
            Path file,
            SourceFunction function,
            boolean changed,
            boolean listed,
            List<BasicBlock> blocks,
            BitSet changedBlocks,
            @Nullable String count) {
        /** The number of a call with a count above 1. It follows those of the blocks. */
        int batchId() {
            return id + blocks.size();
        }

        boolean changesUseOfCount() {
            String parameter = count;
            return parameter != null
                    && changedBlocks.stream()
                            .anyMatch(block -> blocks.get(block).words().contains(parameter));
        }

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

    /** A parameter that is a number, and has one of the kernel's names for a count. */
    private static final Pattern COUNT =
            Pattern.compile("\\b(int|long|unsigned|size_t|u32|u64) (n|nr|nr_\\w+|num|num_\\w+|n?pages|count) [,)]");

    private static final Pattern NARROWING_CAST =
            Pattern.compile("(?<!sizeof )\\( ([us]32|int|unsigned|unsigned int) \\)");

    private static final String LOCKLESS_READER = "contpte_ptep_get_lockless";

    private static final String NO_BATCH = "never called with a count above 1: ";

    private final Map<FeatureTest, Set<Boolean>> featureTests = new ConcurrentHashMap<>();
    private final List<PatchedSources.Change> changes;
    private final Map<Path, List<Probe>> probes = new LinkedHashMap<>();
    private final Set<Integer> called = ConcurrentHashMap.newKeySet();
    private final ChangedDefinitions definitions;
    private final Set<Substitution> substitutions = ConcurrentHashMap.newKeySet();

    /** What was compiled differently from the user's files. */
    private final Set<String> buildNotes = new ConcurrentSkipListSet<>();

    private final Set<Integer> calledInPassingRun = ConcurrentHashMap.newKeySet();

    @SuppressWarnings("nullness:type.argument") // it has an initial value
    private final ThreadLocal<BitSet> calledInThisRun = ThreadLocal.withInitial(BitSet::new);

    /** Takes the changes of the patch; none without a patch. */
    SourceCoverage(List<PatchedSources.Change> changes) {
        this.changes = changes;
        this.definitions = new ChangedDefinitions(changes);
    }

    ChangedDefinitions definitions() {
        return definitions;
    }

    /** Records that the harness has acted for the C code; any thread may. */
    void substituted(Substitution substitution) {
        if (!substitutions.contains(substitution)) {
            substitutions.add(substitution);
        }
    }

    /** Records that something else than the user's whole files was compiled. */
    void builtWith(String note) {
        buildNotes.add(note);
    }

    /** Registers files that are compiled together. */
    void addAll(List<Path> files) throws IOException {
        for (Path file : files) {
            definitions.learn(SourceFile.of(file.toString(), CFile.textOf(file)));
        }
        Set<String> changedNames = definitions.names();
        for (Path file : files) {
            add(file, changedNames);
        }
    }

    /** Registers a file. A function in a header counts only if the patch changes it, or a definition that it uses. */
    private void add(Path file, Set<String> changedNames) throws IOException {
        List<Probe> added = new ArrayList<>();
        List<Integer> changed = changes.stream()
                .filter(change -> change.copy().equals(file))
                .flatMap(change -> change.functions().stream())
                .map(SourceFunction::first)
                .toList();
        List<List<String>> oldBlocks = changes.stream()
                .filter(change -> change.copy().equals(file))
                .flatMap(change -> change.oldBlocks().stream())
                .collect(Collectors.toCollection(ArrayList::new));
        int id = size();
        for (SourceFunction function : functions(file, CFile.textOf(file))) {
            boolean isChanged = changed.contains(function.first());
            List<BasicBlock> blocks = BasicBlock.of(function);
            boolean listed = isChanged || !file.toString().endsWith(".h");
            if (listed
                    || function.units().stream().anyMatch(unit -> !Collections.disjoint(changedNames, unit.words()))) {
                added.add(new Probe(id, file, function, isChanged, listed, blocks, new BitSet(), countOf(function)));
                id += blocks.size() + 1;
            }
            if (!isChanged) {
                blocks.forEach(block -> oldBlocks.remove(block.words()));
            }
        }
        added.stream().filter(Probe::changed).forEach(probe -> markChangedBlocks(probe, oldBlocks));
        for (PatchedSources.Change change : changes) {
            if (change.copy().equals(file)) {
                added.stream().filter(Probe::changed).forEach(probe -> markDeletions(probe, change.before()));
            }
        }
        probes.putIfAbsent(file, added);
    }

    private static @Nullable String countOf(SourceFunction function) {
        // A parameter that is a function has parameters of its own.
        String signature = String.join(" ", function.signature().words()).replaceAll("\\) \\([^()]*\\)", ")");
        Matcher parameter = COUNT.matcher(signature);
        return !function.local() && parameter.find() ? parameter.group(2) : null;
    }

    /** A block that the patch only moves is not changed. Each old block accounts for one new block. */
    private static void markChangedBlocks(Probe probe, List<List<String>> oldBlocks) {
        for (int i = 0; i < probe.blocks().size(); i++) {
            BasicBlock block = probe.blocks().get(i);
            probe.changedBlocks().set(i, !oldBlocks.remove(block.words()) && !block.followsAssertion());
        }
    }

    /** A deleted block leaves no changed one behind. So the block must run from which control went on to it. */
    private static void markDeletions(Probe probe, SourceFile before) {
        List<List<String>> present =
                probe.blocks().stream().map(BasicBlock::words).toList();
        for (SourceFunction function : before.functions()) {
            List<BasicBlock> old =
                    function.name().equals(probe.function().name()) ? BasicBlock.of(function) : List.of();
            for (int index = 1; index < old.size(); index++) {
                BasicBlock block = old.get(index);
                if (block.guard().isEmpty() && !present.contains(block.words())) {
                    BasicBlock leading = BasicBlock.leadingTo(old, index);
                    int position = present.indexOf(leading.words());
                    if (position >= 0 && !leading.followsAssertion()) {
                        probe.changedBlocks().set(position);
                    }
                }
            }
        }
    }

    private static List<SourceFunction> functions(Path file, String text) {
        return SourceFile.of(file.toString(), text).functions();
    }

    /** The number of probes. */
    int size() {
        return probes.values().stream()
                .flatMap(List::stream)
                .mapToInt(probe -> probe.blocks().size() + 1)
                .sum();
    }

    /** Inserts the probes into the text of a registered file, or into an excerpt with the same line numbers. */
    String instrument(Path file, String text) {
        StringBuilder out = new StringBuilder(text);
        for (SourceFunction function : functions(file, text)) {
            for (Probe probe : probes.getOrDefault(file, List.of())) {
                if (probe.function().signature().last() == function.signature().last()
                        && probe.function().name().equals(function.name())) {
                    int id = probe.id();
                    for (BasicBlock block : BasicBlock.of(function)) {
                        out.insert(
                                block.before().end() + out.length() - text.length(),
                                block.prefix(probeCall(probe, id++)));
                    }
                }
            }
        }
        String name = file.toString().replace("\\", "\\\\").replace("\"", "\\\"");
        return "void pt_enter(unsigned);\n#line 1 \"" + name + "\"\n" + out;
    }

    private static String probeCall(Probe probe, int id) {
        String call = "pt_enter(" + id + ")";
        return id == probe.id() && probe.count() != null
                ? call + "; if (" + probe.count() + " > 1) pt_enter(" + probe.batchId() + ")"
                : call;
    }

    /** Records that a block has run; any thread may. */
    void hit(int id) {
        called.add(id);
        calledInThisRun.get().set(id);
    }

    /** Ends the run of this thread. */
    void runEnded(boolean passed) {
        if (passed) {
            calledInThisRun.get().stream().forEach(calledInPassingRun::add);
        }
        calledInThisRun.remove();
    }

    /** Forgets the blocks that ran only in failed runs. A failure of the base may have hidden what they did wrong. */
    void keepOnlyPassingRuns() {
        called.retainAll(calledInPassingRun);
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
        Set<Substitution> substitutedBefore = Set.copyOf(substitutions);
        boolean result = trial.getAsBoolean();
        called.retainAll(before);
        substitutions.retainAll(substitutedBefore);
        return result;
    }

    /**
     * Names the code that ran for another CPU or for a CPU feature, the functions never called, and the other lines
     * that never ran.
     */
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
        notes.addAll(line(NO_BATCH, probesWithoutBatch().map(Probe::label)));
        notes.addAll(line("lines that never ran: ", linesNotRun(/* onlyChanged= */ false)));
        notes.addAll(buildNotes);
        notes.add("long and pointers have 32 bits here, so a truncation of the kernel's 64 is not seen");
        substitutions.stream().sorted().forEach(substitution -> notes.add(substitution.explanation()));
        notes.addAll(line("effects that the model cannot see: ", inertCalls()));
        return notes;
    }

    /**
     * What the harness did for the C code, and the first few functions that were never called, or never with a count
     * above 1, and lines that never ran.
     */
    List<String> reservations() {
        // The exported functions come first: a local one may have no other caller.
        Stream<Probe> uncalled = uncalledProbes()
                .sorted(Comparator.comparing(probe -> probe.function().local()));
        List<String> parts = new ArrayList<>(buildNotes);
        List<String> replaced = Stream.concat(substitutions.stream().sorted().map(Substitution::label), inertCalls())
                .toList();
        if (!replaced.isEmpty()) {
            parts.add("left to the harness: " + Phrases.first(1, replaced));
        }
        parts.addAll(firstFew("never called: ", namesOf(uncalled)));
        parts.addAll(firstFew(NO_BATCH, namesOf(probesWithoutBatch())));
        parts.addAll(firstFew("lines that never ran: ", linesNotRun(/* onlyChanged= */ false)));
        return parts;
    }

    private Stream<String> inertCalls() {
        return InertCalls.among(wordsThatRan()).stream().distinct().sorted();
    }

    /** The words of the blocks that ran, and of the local variables of their functions. */
    private List<String> wordsThatRan() {
        List<String> words = new ArrayList<>();
        for (Probe probe : probes.values().stream().flatMap(List::stream).toList()) {
            for (int i = 0; i < probe.blocks().size(); i++) {
                if (called.contains(probe.id() + i)) {
                    words.addAll(probe.blocks().get(i).words());
                }
            }
            if (called.contains(probe.id())) {
                probe.function().body().stream().filter(Unit::structural).forEach(unit -> words.addAll(unit.words()));
            }
        }
        return words;
    }

    private static Stream<String> namesOf(Stream<Probe> functions) {
        return functions.map(probe -> probe.function().name());
    }

    private static List<String> firstFew(String title, Stream<String> names) {
        List<String> listed = names.toList();
        return listed.isEmpty() ? List.of() : List.of(title + Phrases.first(2, listed));
    }

    private Stream<Probe> probesWithoutBatch() {
        return allProbes()
                .filter(probe ->
                        probe.count() != null && called.contains(probe.id()) && !called.contains(probe.batchId()));
    }

    /** Why the patch is not fully tested; empty if every block that it changes ran. */
    List<String> untested() {
        List<String> reasons = new ArrayList<>(line(
                "changed by the patch but never called: ",
                uncalledProbes().filter(Probe::changed).map(Probe::label)));
        reasons.addAll(line("changed by the patch but never ran: ", linesNotRun(/* onlyChanged= */ true)));
        reasons.addAll(line(
                "changed by the patch but " + NO_BATCH,
                probesWithoutBatch().filter(Probe::changesUseOfCount).map(Probe::label)));
        reasons.addAll(line(
                "changed by the patch but not compiled: ",
                changes.stream()
                        .filter(change -> !probes.containsKey(change.copy()))
                        .map(PatchedSources.Change::name)));
        Set<String> used = new HashSet<>(wordsThatRan());
        // A macro that has the name of a function says that the function exists.
        allProbes()
                .filter(probe -> called.contains(probe.id()))
                .forEach(probe -> used.addAll(probe.function().signature().words()));
        reasons.addAll(
                line("changed by the patch but never used: ", definitions.unused(probes.keySet(), used).stream()));
        reasons.addAll(line(
                "changed by the patch, but the model cannot see the effect: ",
                changes.stream()
                        .filter(change -> probes.containsKey(change.copy()))
                        .flatMap(SourceCoverage::unseen)));
        return reasons;
    }

    /**
     * The barriers and the like that a change weakens, its edits of an {@code #if}, since only one configuration is
     * compiled, and its new casts to 32 bits.
     */
    private static Stream<String> unseen(PatchedSources.Change change) {
        List<String> unseen = conditionsOf(change.before());
        List<String> added = conditionsOf(change.after());
        unseen.forEach(added::remove);
        conditionsOf(change.after()).forEach(unseen::remove);
        added.stream().filter(condition -> condition.contains("CONFIG_")).forEach(unseen::add);
        List<String> casts = narrowingCastsOf(change.after());
        narrowingCastsOf(change.before()).forEach(casts::remove);
        unseen.addAll(casts);
        return Stream.concat(InertCalls.weakenedBy(change.before(), change.after()).stream(), unseen.stream())
                .distinct()
                .map(name -> name + " (" + change.copy().getFileName() + ")");
    }

    private static List<String> narrowingCastsOf(SourceFile file) {
        return NARROWING_CAST
                .matcher(String.join(" ", file.words()))
                .results()
                .map(cast -> "a cast to " + cast.group(1) + ", since long has only 32 bits here")
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private static List<String> conditionsOf(SourceFile file) {
        return file.units().stream()
                .filter(unit ->
                        unit.is(Unit.Kind.CONDITIONAL) && unit.words().get(1).matches("(el)?if.*"))
                .map(unit -> "#" + String.join(" ", unit.words()).substring(1).strip())
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /** The blocks that never ran in functions that did, such as {@code mteswap.c:57-59}. */
    private Stream<String> linesNotRun(boolean onlyChanged) {
        return allProbes()
                .filter(probe -> called.contains(probe.id()))
                .flatMap(probe -> IntStream.range(1, probe.blocks().size())
                        .filter(block -> !called.contains(probe.id() + block))
                        .filter(block -> !onlyChanged || probe.changedBlocks().get(block))
                        .mapToObj(block -> probe.file().getFileName() + ":"
                                + probe.blocks().get(block).lines()));
    }

    private Stream<Probe> allProbes() {
        return probes.values().stream().flatMap(List::stream).filter(Probe::listed);
    }

    private Stream<Probe> uncalledProbes() {
        return allProbes().filter(probe -> !called.contains(probe.id()));
    }

    private static List<String> line(String title, Stream<String> names) {
        String joined = names.collect(Collectors.joining(", "));
        return joined.isEmpty() ? List.of() : List.of(title + joined);
    }
}
