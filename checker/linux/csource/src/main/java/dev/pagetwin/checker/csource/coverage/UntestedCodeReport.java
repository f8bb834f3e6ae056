package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

public final class UntestedCodeReport {
    /** The model calls this in the middle of a PTE update, as another CPU might. The notes say that it ran. */
    private static final String LOCKLESS_READER = "contpte_ptep_get_lockless";

    /** All lines may have run, but with a count of 1 a bug that shows from the second page on is missed. */
    private static final String COUNT_NEVER_ABOVE_ONE = "never called with a count above 1: ";

    /** A cast to a 32-bit type, such as {@code ( u32 )}, in a text with one space between tokens. */
    private static final Pattern NARROWING_CAST =
            Pattern.compile("(?<!sizeof )\\( ([us]32|int|unsigned|unsigned int) \\)");

    private final ExecutedCode executed;

    private final List<PatchedSources.Change> changes;
    private final ChangedDefinitions definitions;

    private final List<String> featureNotes;

    private final Set<String> buildNotes;

    private final Set<Substitution> substitutions;

    UntestedCodeReport(
            ExecutedCode executed,
            List<PatchedSources.Change> changes,
            ChangedDefinitions definitions,
            List<String> featureNotes,
            Set<String> buildNotes,
            Set<Substitution> substitutions) {
        this.executed = executed;
        this.changes = changes;
        this.definitions = definitions;
        this.featureNotes = featureNotes;
        this.buildNotes = buildNotes;
        this.substitutions = substitutions;
    }

    public List<String> fullNotes() {
        List<String> notes = new ArrayList<>();
        addListing(notes, "ran as another CPU's lockless reader: ", labelsOf(locklessReaderIfCalled()));
        notes.addAll(featureNotes);
        addListing(notes, "never called: ", labelsOf(executed.uncalledFunctions()));
        addListing(notes, COUNT_NEVER_ABOVE_ONE, labelsOf(executed.functionsNeverCalledWithCountAboveOne()));
        addListing(notes, "lines that never ran: ", executed.linesNotRun());
        notes.addAll(buildNotes);
        notes.add("long and pointers have 32 bits here, so a truncation of the kernel's 64 is not seen");
        substitutions.stream().sorted().forEach(substitution -> notes.add(substitution.explanation()));
        addListing(notes, "effects that the model cannot see: ", inertCalls());
        return notes;
    }

    private Stream<ProbedFunction> locklessReaderIfCalled() {
        return executed.calledFunctions()
                .filter(probed -> probed.function().name().equals(LOCKLESS_READER));
    }

    public List<String> shortNotes() {
        List<String> notes = new ArrayList<>(buildNotes);
        List<String> work = workLeftToPagetwin();
        if (!work.isEmpty()) {
            notes.add("left to the harness: " + Phrases.first(1, work));
        }
        addShortListing(notes, "never called: ", namesOf(uncalledFunctionsWithStaticLast()));
        addShortListing(notes, COUNT_NEVER_ABOVE_ONE, namesOf(executed.functionsNeverCalledWithCountAboveOne()));
        addShortListing(notes, "lines that never ran: ", executed.linesNotRun());
        return notes;
    }

    private List<String> workLeftToPagetwin() {
        Stream<String> substituted = substitutions.stream().sorted().map(Substitution::label);
        return Stream.concat(substituted, inertCalls()).toList();
    }

    /** Static functions matter less: often one was never called only because its exported caller was never called. */
    private Stream<ProbedFunction> uncalledFunctionsWithStaticLast() {
        return executed.uncalledFunctions()
                .sorted(Comparator.comparingInt(probed -> probed.function().isStatic() ? 1 : 0));
    }

    /** Why the patch is not fully tested; empty if all its changes count as tested. */
    public List<String> untestedChanges() {
        Stream<ProbedFunction> neverCalled = executed.uncalledFunctions().filter(ProbedFunction::isChanged);
        Stream<ProbedFunction> countNeverAboveOne =
                executed.functionsNeverCalledWithCountAboveOne().filter(ProbedFunction::changedCodeUsesCount);
        Stream<String> notCompiled =
                changes.stream().filter(change -> !isCompiled(change)).map(PatchedSources.Change::name);
        Stream<String> invisible =
                changes.stream().filter(this::isCompiled).flatMap(UntestedCodeReport::describeInvisibleChanges);

        List<String> reasons = new ArrayList<>();
        addListing(reasons, "changed by the patch but never called: ", labelsOf(neverCalled));
        addListing(reasons, "changed by the patch but never ran: ", executed.changedLinesNotRun());
        addListing(reasons, "changed by the patch but " + COUNT_NEVER_ABOVE_ONE, labelsOf(countNeverAboveOne));
        addListing(reasons, "changed by the patch but not compiled: ", notCompiled);
        addListing(reasons, "changed by the patch but never used: ", unusedChangedDefinitions());
        addListing(reasons, "changed by the patch, but the model cannot see the effect: ", invisible);
        return reasons;
    }

    private boolean isCompiled(PatchedSources.Change change) {
        return executed.compiledFiles().contains(change.patchedCopy());
    }

    private Stream<String> unusedChangedDefinitions() {
        Set<String> used = new HashSet<>(executed.tokensThatRan());
        // Only an #ifndef reads Linux's "#define set_ptes set_ptes", so count it as used if the function ran.
        executed.calledFunctions()
                .forEach(probed -> used.addAll(probed.function().signature().words()));
        return definitions.describeUnused(executed.compiledFiles(), used).stream();
    }

    private Stream<String> inertCalls() {
        return InertCalls.findAmong(executed.tokensThatRan()).stream()
                .distinct()
                .sorted();
    }

    private static Stream<String> labelsOf(Stream<ProbedFunction> functions) {
        return functions.map(ProbedFunction::label);
    }

    private static Stream<String> namesOf(Stream<ProbedFunction> functions) {
        return functions.map(probed -> probed.function().name());
    }

    private static void addListing(List<String> lines, String title, Stream<String> names) {
        String joined = names.collect(Collectors.joining(", "));
        if (!joined.isEmpty()) {
            lines.add(title + joined);
        }
    }

    private static void addShortListing(List<String> lines, String title, Stream<String> names) {
        List<String> listed = names.toList();
        if (!listed.isEmpty()) {
            lines.add(title + Phrases.first(2, listed));
        }
    }

    /**
     * Finds the changes of a patch whose effect no run in the model can show:
     *
     * <ul>
     *   <li>barriers, flushes and other {@link InertCalls} that the patch removes or weakens;
     *   <li>edits of {@code #if} lines, since only one kernel configuration is compiled;
     *   <li>new casts to 32 bits. The code is compiled to 32-bit WebAssembly, where a {@code long} has only 32 bits. So
     *       casting a {@code long} loses nothing in the test, although it may in the kernel.
     * </ul>
     *
     * <p>Names each such change to a file, as in {@code dsb (contpte.c)}.
     */
    private static Stream<String> describeInvisibleChanges(PatchedSources.Change change) {
        SourceFile before = change.before();
        SourceFile after = change.after();
        List<String> names = new ArrayList<>(InertCalls.weakenedBy(before, after));
        // Report a new #if only if it tests the kernel configuration.
        names.addAll(without(conditionsOf(before), conditionsOf(after)));
        for (String addedCondition : without(conditionsOf(after), conditionsOf(before))) {
            if (addedCondition.contains("CONFIG_")) {
                names.add(addedCondition);
            }
        }
        names.addAll(without(narrowingCastsOf(after), narrowingCastsOf(before)));
        return names.stream()
                .distinct()
                .map(name -> name + " (" + change.patchedCopy().getFileName() + ")");
    }

    private static List<String> without(List<String> elements, List<String> removed) {
        List<String> rest = new ArrayList<>(elements);
        removed.forEach(rest::remove);
        return rest;
    }

    private static List<String> narrowingCastsOf(SourceFile file) {
        return NARROWING_CAST
                .matcher(String.join(" ", file.words()))
                .results()
                .map(cast -> "a cast to " + cast.group(1) + ", since long has only 32 bits here")
                .toList();
    }

    private static List<String> conditionsOf(SourceFile file) {
        // In a directive, word 0 is the "#" and word 1 is the keyword.
        return file.units().stream()
                .filter(unit ->
                        unit.is(Unit.Kind.IF_DIRECTIVE) && unit.words().get(1).matches("(el)?if.*"))
                .map(unit -> "#" + String.join(" ", unit.words()).substring(1).strip())
                .toList();
    }
}
