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
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Records which parts of the user's C code the tests have run, and describes for the report what was not tested.
 *
 * <ol>
 *   <li>{@link #addAll} splits each function into {@link BasicBlock}s, numbers them, and marks the blocks that the
 *       patch changes.
 *   <li>{@link #instrument} inserts a probe, {@code pt_enter(number)}, at the start of each block. Probes go into the
 *       source text, because the optimiser leaves no trace of an empty or inlined function in the assembly.
 *   <li>At run time the probes call {@link #hit}.
 *   <li>{@link #notes} and {@link #reservations} say what never ran. {@link #untested} says which changes of the patch
 *       never ran.
 * </ol>
 *
 * <p>A function that takes a count of pages or PTEs has one more probe, which fires for a <em>batch</em>: a call with a
 * count above 1. The <em>harness</em> is pagetwin's code around the C code. The <em>words</em> of code are its tokens.
 */
final class SourceCoverage {
    /**
     * The probes of one function.
     *
     * @param id the probe number of the function's entry; the numbers of its other blocks follow
     * @param changed whether the patch adds or changes the function
     * @param listed whether reports mention the function. An unchanged function of a header is not listed. It gets
     *     probes only so that we can tell whether it has used a macro or variable that the patch changes
     * @param changedBlocks the indices of the blocks that the patch adds, or whose code or condition it changes
     * @param countParameter the parameter that counts pages or PTEs, if the function is exported and has one
     */
    private record ProbedFunction(
            int id,
            Path file,
            SourceFunction function,
            boolean changed,
            boolean listed,
            List<BasicBlock> blocks,
            BitSet changedBlocks,
            @Nullable String countParameter) {
        /** The number of the probe that fires for a batch. It follows the numbers of the blocks. */
        int batchId() {
            return id + blocks.size();
        }

        /** Whether a changed block mentions the count. If so, the patch is tested only once a batch has run. */
        boolean changesUseOfCount() {
            String parameter = countParameter;
            return parameter != null
                    && changedBlocks.stream()
                            .anyMatch(block -> blocks.get(block).words().contains(parameter));
        }

        /** Whether {@code other}, from another parse of the file, is the same function: same name, same line. */
        boolean isSameAs(SourceFunction other) {
            return function.signature().last() == other.signature().last()
                    && function.name().equals(other.name());
        }

        /** The function and its place, such as {@code mte_save_tags (mteswap.c:24)}. */
        String label() {
            return function.name() + " (" + file.getFileName() + ":" + function.first() + ")";
        }
    }

    /** A function's test for a CPU feature. */
    private record FeatureTest(String function, String feature) {
        String describe(Set<Boolean> answers) {
            if (answers.size() > 1) {
                return function + " ran with and without " + feature;
            }
            return function + (answers.contains(Boolean.TRUE) ? " ran only with " : " ran only without ") + feature;
        }
    }

    /** A parameter that is a number, and has one of the kernel's names for a count. */
    private static final Pattern COUNT_PARAMETER =
            Pattern.compile("\\b(int|long|unsigned|size_t|u32|u64) (n|nr|nr_\\w+|num|num_\\w+|n?pages|count) [,)]");

    /** The model calls this function in the middle of a PTE update, as another CPU might. The notes say if it ran. */
    private static final String LOCKLESS_READER = "contpte_ptep_get_lockless";

    private static final String NO_BATCH = "never called with a count above 1: ";

    /** The answers that each test for a CPU feature has got so far. */
    private final Map<FeatureTest, Set<Boolean>> featureTests = new ConcurrentHashMap<>();

    private final List<PatchedSources.Change> changes;
    private final Map<Path, List<ProbedFunction>> functionsByFile = new LinkedHashMap<>();
    /** The numbers of the probes that have fired. */
    private final Set<Integer> probesHit = ConcurrentHashMap.newKeySet();
    /** The macros, constants and variables that the patch changes. */
    private final ChangedDefinitions definitions;
    /** The kinds of work that the harness has done in place of the C code. */
    private final Set<Substitution> substitutions = ConcurrentHashMap.newKeySet();

    /** Remarks on how the build departs from the user's files, for example that only part of a file was compiled. */
    private final Set<String> buildNotes = new ConcurrentSkipListSet<>();

    /** The probes that have fired in at least one run that passed. */
    private final Set<Integer> hitInPassingRuns = ConcurrentHashMap.newKeySet();

    /** The probes that have fired in the run that this thread is making. */
    @SuppressWarnings("nullness:type.argument") // withInitial ensures that get() never returns null
    private final ThreadLocal<BitSet> hitInThisRun = ThreadLocal.withInitial(BitSet::new);

    /** Takes the changes of the patch; none without a patch. */
    SourceCoverage(List<PatchedSources.Change> changes) {
        this.changes = changes;
        this.definitions = new ChangedDefinitions(changes);
    }

    ChangedDefinitions definitions() {
        return definitions;
    }

    /** Records that the harness has acted for the C code. Thread-safe. */
    void substituted(Substitution substitution) {
        // This is called very often, and a lookup is cheaper than an add.
        if (!substitutions.contains(substitution)) {
            substitutions.add(substitution);
        }
    }

    /** Records a way in which the build differs from compiling the user's files as they are. */
    void addBuildNote(String note) {
        buildNotes.add(note);
    }

    /** Registers files that are compiled together. */
    void addAll(List<Path> files) throws IOException {
        for (Path file : files) {
            definitions.learn(SourceFile.of(file.toString(), CFile.textOf(file)));
        }
        Set<String> changedNames = definitions.names();
        for (Path file : files) {
            addFile(file, changedNames);
        }
    }

    /**
     * Registers a file, and gives probe numbers to its functions. A function in a header gets probes only if the patch
     * changes it, or if it uses a changed definition.
     *
     * @param changedNames the macros, constants and variables that the patch changes
     */
    private void addFile(Path file, Set<String> changedNames) throws IOException {
        List<ProbedFunction> probedFunctions = new ArrayList<>();
        // change.copy() is the path of the patched copy of a file. A function is identified by its first line.
        List<Integer> firstLinesOfChanged = changes.stream()
                .filter(change -> change.copy().equals(file))
                .flatMap(change -> change.functions().stream())
                .map(SourceFunction::first)
                .toList();
        // The words of each block before the patch. A block is removed from this list once it has been matched.
        List<List<String>> oldBlocks = changes.stream()
                .filter(change -> change.copy().equals(file))
                .flatMap(change -> change.oldBlocks().stream())
                .collect(Collectors.toCollection(ArrayList::new));
        int id = size(); // the next unused probe number
        for (SourceFunction function : parseFunctions(file, CFile.textOf(file))) {
            boolean isChanged = firstLinesOfChanged.contains(function.first());
            List<BasicBlock> blocks = BasicBlock.of(function);
            boolean listed = isChanged || !file.toString().endsWith(".h");
            boolean usesChangedDefinition =
                    function.units().stream().anyMatch(unit -> !Collections.disjoint(changedNames, unit.words()));
            if (listed || usesChangedDefinition) {
                probedFunctions.add(new ProbedFunction(
                        id, file, function, isChanged, listed, blocks, new BitSet(), countParameterOf(function)));
                id += blocks.size() + 1; // one probe for each block, and one for a batch
            }
            if (!isChanged) {
                // Use up the old blocks of an unchanged function. Otherwise a new block elsewhere with the same text
                // would be mistaken for old code.
                blocks.forEach(block -> oldBlocks.remove(block.words()));
            }
        }
        probedFunctions.stream()
                .filter(ProbedFunction::changed)
                .forEach(probed -> markChangedBlocks(probed, oldBlocks));
        for (PatchedSources.Change change : changes) {
            if (change.copy().equals(file)) {
                probedFunctions.stream()
                        .filter(ProbedFunction::changed)
                        .forEach(probed -> markDeletions(probed, change.before()));
            }
        }
        functionsByFile.putIfAbsent(file, probedFunctions);
    }

    /** The name of the parameter that counts pages or PTEs. Null if there is none, or the function is static. */
    private static @Nullable String countParameterOf(SourceFunction function) {
        // A parameter may be a function pointer, as in "void (*fn) (int nr)". Drop its own parameter list, so that its
        // "nr" is not mistaken for a count of this function.
        String signature = String.join(" ", function.signature().words()).replaceAll("\\) \\([^()]*\\)", ")");
        Matcher parameter = COUNT_PARAMETER.matcher(signature);
        boolean isStatic = function.local();
        return !isStatic && parameter.find() ? parameter.group(2) : null;
    }

    /**
     * Marks a block as changed if no block of {@code oldBlocks} has the same tokens. So a block that was only moved is
     * not marked. Each old block can match only once. A block behind an assertion is never marked, since no passing run
     * reaches it.
     */
    private static void markChangedBlocks(ProbedFunction probed, List<List<String>> oldBlocks) {
        for (int i = 0; i < probed.blocks().size(); i++) {
            BasicBlock block = probed.blocks().get(i);
            boolean existedBefore = oldBlocks.remove(block.words());
            probed.changedBlocks().set(i, !existedBefore && !block.followsAssertion());
        }
    }

    /**
     * Handles the blocks that the patch deletes from a function. A deleted block cannot run, so the block that used to
     * lead to it is marked as changed instead. The deletion then counts as tested once that block has run.
     */
    private static void markDeletions(ProbedFunction probed, SourceFile before) {
        List<List<String>> currentBlocks =
                probed.blocks().stream().map(BasicBlock::words).toList();
        for (SourceFunction function : before.functions()) {
            if (!function.name().equals(probed.function().name())) {
                continue;
            }
            List<BasicBlock> old = BasicBlock.of(function);
            // Block 0 is the function's entry, to which no block leads.
            for (int index = 1; index < old.size(); index++) {
                BasicBlock block = old.get(index);
                // A block's guard is the branch condition or label in front of it. Look for an old block that has no
                // guard, and that the patched function no longer has.
                if (block.guard().isEmpty() && !currentBlocks.contains(block.words())) {
                    BasicBlock leading = BasicBlock.leadingTo(old, index);
                    int position = currentBlocks.indexOf(leading.words());
                    if (position >= 0 && !leading.followsAssertion()) {
                        probed.changedBlocks().set(position);
                    }
                }
            }
        }
    }

    private static List<SourceFunction> parseFunctions(Path file, String text) {
        return SourceFile.of(file.toString(), text).functions();
    }

    /** The number of probes. */
    int size() {
        return functionsByFile.values().stream()
                .flatMap(List::stream)
                .mapToInt(probed -> probed.blocks().size() + 1)
                .sum();
    }

    /** Inserts the probes into the text of a registered file, or into an excerpt with the same line numbers. */
    String instrument(Path file, String text) {
        StringBuilder out = new StringBuilder(text);
        for (SourceFunction function : parseFunctions(file, text)) {
            for (ProbedFunction probed : functionsByFile.getOrDefault(file, List.of())) {
                if (probed.isSameAs(function)) {
                    int id = probed.id();
                    for (BasicBlock block : BasicBlock.of(function)) {
                        // Positions refer to the original text, so shift them by the length of the earlier probes.
                        int insertedSoFar = out.length() - text.length();
                        // block.before() is the code in front of the block. prefix() gives the text to insert after
                        // that code.
                        out.insert(block.before().end() + insertedSoFar, block.prefix(probeCall(probed, id++)));
                    }
                }
            }
        }
        // The #line directive makes the compiler report the user's file and line numbers.
        String name = file.toString().replace("\\", "\\\\").replace("\"", "\\\"");
        return "void pt_enter(unsigned);\n#line 1 \"" + name + "\"\n" + out;
    }

    /**
     * The C text of a block's probe. If the function has a count parameter, its entry block gets a second probe, which
     * fires when the count is above 1.
     */
    private static String probeCall(ProbedFunction probed, int id) {
        String call = "pt_enter(" + id + ")";
        return id == probed.id() && probed.countParameter() != null
                ? call + "; if (" + probed.countParameter() + " > 1) pt_enter(" + probed.batchId() + ")"
                : call;
    }

    /** Records that a block has run. Thread-safe. */
    void hit(int id) {
        probesHit.add(id);
        hitInThisRun.get().set(id);
    }

    /** Ends the run of this thread. If the run has passed, {@link #keepOnlyPassingRuns} will keep its coverage. */
    void runEnded(boolean passed) {
        if (passed) {
            hitInThisRun.get().stream().forEach(hitInPassingRuns::add);
        }
        hitInThisRun.remove();
    }

    /**
     * Forgets the blocks that ran only in failed runs. Used when runs fail without the patch too, since the unpatched
     * code's failure may hide a bug of the patch in those blocks.
     */
    void keepOnlyPassingRuns() {
        probesHit.retainAll(hitInPassingRuns);
    }

    /** Records that a function has asked whether the CPU has a feature. Thread-safe. */
    void askedForFeature(String function, String feature, boolean present) {
        featureTests
                .computeIfAbsent(new FeatureTest(function, feature), unused -> ConcurrentHashMap.newKeySet())
                .add(present);
    }

    /**
     * Runs a trial and returns its result, but forgets the coverage that it adds. Failures in a trial are not reported,
     * so the code that it runs must not count as tested.
     */
    boolean uncounted(BooleanSupplier trial) {
        Set<Integer> before = Set.copyOf(probesHit);
        Set<Substitution> substitutedBefore = Set.copyOf(substitutions);
        boolean result = trial.getAsBoolean();
        probesHit.retainAll(before);
        substitutions.retainAll(substitutedBefore);
        return result;
    }

    /**
     * Returns the full remarks for a report: the CPU features with which code ran, the functions and lines that never
     * ran, and what the harness did in place of the C code.
     */
    List<String> notes() {
        List<String> notes = new ArrayList<>(listingOrNothing(
                "ran as another CPU's lockless reader: ",
                listedFunctions()
                        .filter(probed -> probed.function().name().equals(LOCKLESS_READER) && wasCalled(probed))
                        .map(ProbedFunction::label)));
        featureTests.entrySet().stream()
                .map(test -> test.getKey().describe(test.getValue()))
                .sorted()
                .forEach(notes::add);
        notes.addAll(listingOrNothing("never called: ", uncalledFunctions().map(ProbedFunction::label)));
        notes.addAll(listingOrNothing(NO_BATCH, functionsWithoutBatch().map(ProbedFunction::label)));
        notes.addAll(listingOrNothing("lines that never ran: ", linesNotRun(/* onlyChanged= */ false)));
        notes.addAll(buildNotes);
        notes.add("long and pointers have 32 bits here, so a truncation of the kernel's 64 is not seen");
        substitutions.stream().sorted().forEach(substitution -> notes.add(substitution.explanation()));
        notes.addAll(listingOrNothing("effects that the model cannot see: ", inertCalls()));
        return notes;
    }

    /**
     * Returns the caveats for the summary of a PASS. They are a short form of {@link #notes}, with only the first few
     * names of each kind.
     */
    List<String> reservations() {
        // List the exported functions before the static (local) functions. A static function often goes uncalled only
        // because the exported function that calls it was never called.
        Stream<ProbedFunction> uncalled = uncalledFunctions()
                .sorted(Comparator.comparing(probed -> probed.function().local()));
        List<String> parts = new ArrayList<>(buildNotes);
        List<String> leftToHarness = Stream.concat(
                        substitutions.stream().sorted().map(Substitution::label), inertCalls())
                .toList();
        if (!leftToHarness.isEmpty()) {
            // Phrases.first(n, list) names the first n items, and abbreviates the rest.
            parts.add("left to the harness: " + Phrases.first(1, leftToHarness));
        }
        parts.addAll(firstFew("never called: ", namesOf(uncalled)));
        parts.addAll(firstFew(NO_BATCH, namesOf(functionsWithoutBatch())));
        parts.addAll(firstFew("lines that never ran: ", linesNotRun(/* onlyChanged= */ false)));
        return parts;
    }

    /** The calls that ran but have no effect in the model, such as barriers and cache flushes. */
    private Stream<String> inertCalls() {
        return InertCalls.among(wordsThatRan()).stream().distinct().sorted();
    }

    /**
     * The tokens of the blocks that ran. For each function that was called, the tokens of its variable declarations
     * ({@link Unit#structural}) are added too.
     */
    private List<String> wordsThatRan() {
        List<String> words = new ArrayList<>();
        for (ProbedFunction probed :
                functionsByFile.values().stream().flatMap(List::stream).toList()) {
            for (int i = 0; i < probed.blocks().size(); i++) {
                if (probesHit.contains(probed.id() + i)) {
                    words.addAll(probed.blocks().get(i).words());
                }
            }
            if (wasCalled(probed)) {
                probed.function().body().stream().filter(Unit::structural).forEach(unit -> words.addAll(unit.words()));
            }
        }
        return words;
    }

    private static Stream<String> namesOf(Stream<ProbedFunction> functions) {
        return functions.map(probed -> probed.function().name());
    }

    /** Like {@link #listingOrNothing}, but shortens a long list to its first names. */
    private static List<String> firstFew(String title, Stream<String> names) {
        List<String> listed = names.toList();
        return listed.isEmpty() ? List.of() : List.of(title + Phrases.first(2, listed));
    }

    /** The functions that take a count and were called, but never with a count above 1. */
    private Stream<ProbedFunction> functionsWithoutBatch() {
        return listedFunctions()
                .filter(probed ->
                        probed.countParameter() != null && wasCalled(probed) && !probesHit.contains(probed.batchId()));
    }

    /** Why the patch is not fully tested; empty if every block that it changes ran. */
    List<String> untested() {
        List<String> reasons = new ArrayList<>(listingOrNothing(
                "changed by the patch but never called: ",
                uncalledFunctions().filter(ProbedFunction::changed).map(ProbedFunction::label)));
        reasons.addAll(listingOrNothing("changed by the patch but never ran: ", linesNotRun(/* onlyChanged= */ true)));
        reasons.addAll(listingOrNothing(
                "changed by the patch but " + NO_BATCH,
                functionsWithoutBatch()
                        .filter(ProbedFunction::changesUseOfCount)
                        .map(ProbedFunction::label)));
        reasons.addAll(listingOrNothing(
                "changed by the patch but not compiled: ",
                changes.stream()
                        .filter(change -> !functionsByFile.containsKey(change.copy()))
                        .map(PatchedSources.Change::name)));
        // A changed macro, constant or variable counts as tested if code that ran mentions it.
        Set<String> used = new HashSet<>(wordsThatRan());
        // Linux announces an arch function with "#define f f", so calling the function counts as a use of that macro.
        listedFunctions()
                .filter(this::wasCalled)
                .forEach(probed -> used.addAll(probed.function().signature().words()));
        reasons.addAll(listingOrNothing(
                "changed by the patch but never used: ", definitions.unused(functionsByFile.keySet(), used).stream()));
        reasons.addAll(listingOrNothing(
                "changed by the patch, but the model cannot see the effect: ",
                changes.stream()
                        .filter(change -> functionsByFile.containsKey(change.copy()))
                        .flatMap(InvisibleChanges::in)));
        return reasons;
    }

    /**
     * The line ranges of the blocks that never ran, although their function was called. An example is
     * {@code mteswap.c:57-59}.
     */
    private Stream<String> linesNotRun(boolean onlyChanged) {
        List<String> places = new ArrayList<>();
        for (ProbedFunction probed : listedFunctions().filter(this::wasCalled).toList()) {
            // Block 0 is the function's entry, which has run.
            for (int block = 1; block < probed.blocks().size(); block++) {
                boolean ran = probesHit.contains(probed.id() + block);
                if (!ran && (!onlyChanged || probed.changedBlocks().get(block))) {
                    places.add(probed.file().getFileName() + ":"
                            + probed.blocks().get(block).lines());
                }
            }
        }
        return places.stream();
    }

    private boolean wasCalled(ProbedFunction probed) {
        return probesHit.contains(probed.id());
    }

    /** The functions that reports may mention. */
    private Stream<ProbedFunction> listedFunctions() {
        return functionsByFile.values().stream().flatMap(List::stream).filter(ProbedFunction::listed);
    }

    private Stream<ProbedFunction> uncalledFunctions() {
        return listedFunctions().filter(probed -> !wasCalled(probed));
    }

    /** Returns one line with the title and the names, or no line if there are no names. */
    private static List<String> listingOrNothing(String title, Stream<String> names) {
        String joined = names.collect(Collectors.joining(", "));
        return joined.isEmpty() ? List.of() : List.of(title + joined);
    }
}
