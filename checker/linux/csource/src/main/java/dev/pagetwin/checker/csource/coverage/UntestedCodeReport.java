package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.common.text.Phrases;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells the user which parts of their C code were not tested, from the data that {@link SourceCoverage} has recorded.
 * There are three texts:
 *
 * <ul>
 *   <li>{@link #fullNotes}: the full list;
 *   <li>{@link #shortNotes}: a short form of that list, for the summary of a PASS;
 *   <li>{@link #untestedChanges}: only the code that the user's patch changes.
 * </ul>
 */
public final class UntestedCodeReport {
    /**
     * This C function reads a PTE without the page table lock. The model calls it in the middle of a PTE update, as
     * another CPU might. The full notes mention it if it ran, so that the user knows that this race was tested.
     */
    private static final String LOCKLESS_READER = "contpte_ptep_get_lockless";

    /**
     * The title for functions that take a count of pages or PTEs, such as {@code nr} in {@code set_ptes}, and never got
     * more than one. All their lines may have run, but a bug that shows only from the second page on would be missed.
     */
    private static final String COUNT_NEVER_ABOVE_ONE = "never called with a count above 1: ";

    private final ExecutedCode executed;

    private final List<PatchedSources.Change> changes;
    /** The macros, constants and variables that the patch changes. */
    private final ChangedDefinitions definitions;

    /** Says for each test of a CPU feature whether the code ran with the feature, without it, or both. */
    private final List<String> featureNotes;

    /** Remarks on how the build departs from the user's files, for example that only part of a file was compiled. */
    private final Set<String> buildNotes;

    /** The kinds of work that pagetwin has done in place of the C code, such as TLB flushes. */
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

    /**
     * Returns the full remarks for a report: the CPU features with which code ran, the functions and lines that never
     * ran, and what pagetwin did in place of the C code.
     */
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

    /**
     * Returns the caveats for the summary of a PASS. They are a short form of {@link #fullNotes}, with only the first
     * few names of each kind.
     */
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

    /** The work for which the C code was not tested, because pagetwin ("the harness") did that work or ignored it. */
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
        Stream<String> invisible = changes.stream().filter(this::isCompiled).flatMap(InvisibleChanges::describe);

        List<String> reasons = new ArrayList<>();
        addListing(reasons, "changed by the patch but never called: ", labelsOf(neverCalled));
        addListing(reasons, "changed by the patch but never ran: ", executed.changedLinesNotRun());
        addListing(reasons, "changed by the patch but " + COUNT_NEVER_ABOVE_ONE, labelsOf(countNeverAboveOne));
        addListing(reasons, "changed by the patch but not compiled: ", notCompiled);
        addListing(reasons, "changed by the patch but never used: ", unusedChangedDefinitions());
        addListing(reasons, "changed by the patch, but the model cannot see the effect: ", invisible);
        return reasons;
    }

    /** Whether the changed file is among the compiled ones. The compiler gets a copy of it, with the patch applied. */
    private boolean isCompiled(PatchedSources.Change change) {
        return executed.compiledFiles().contains(change.patchedCopy());
    }

    /** The changed macros, constants and variables that are mentioned by no code that ran. */
    private Stream<String> unusedChangedDefinitions() {
        Set<String> used = new HashSet<>(executed.tokensThatRan());
        // Linux announces an arch's own set_ptes() with "#define set_ptes set_ptes". Only an #ifndef reads that macro,
        // so no code that ran need mention it. Count it as used if the function, whose signature has the name, ran.
        executed.calledFunctions()
                .forEach(probed -> used.addAll(probed.function().signature().words()));
        return definitions.describeUnused(executed.compiledFiles(), used).stream();
    }

    /** The calls that ran, but whose effect the model cannot see, such as barriers and cache flushes. */
    private Stream<String> inertCalls() {
        return InertCalls.findAmong(executed.tokensThatRan()).stream()
                .distinct()
                .sorted();
    }

    /** The functions with their places, such as {@code mte_save_tags (mteswap.c:24)}. */
    private static Stream<String> labelsOf(Stream<ProbedFunction> functions) {
        return functions.map(ProbedFunction::label);
    }

    private static Stream<String> namesOf(Stream<ProbedFunction> functions) {
        return functions.map(probed -> probed.function().name());
    }

    /** Adds one line with the title and the names, unless there are no names. */
    private static void addListing(List<String> lines, String title, Stream<String> names) {
        String joined = names.collect(Collectors.joining(", "));
        if (!joined.isEmpty()) {
            lines.add(title + joined);
        }
    }

    /** Like {@link #addListing}, but shortens a long list to its first two names. */
    private static void addShortListing(List<String> lines, String title, Stream<String> names) {
        List<String> listed = names.toList();
        if (!listed.isEmpty()) {
            lines.add(title + Phrases.first(2, listed));
        }
    }
}
