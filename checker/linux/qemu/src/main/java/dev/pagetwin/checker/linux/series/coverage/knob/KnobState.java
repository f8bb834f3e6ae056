package dev.pagetwin.checker.linux.series.coverage.knob;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Guesses the C names through which kernel code reads a {@link Knob}, a run-time setting that a patch series adds.
 * With these names, the coverage report can tell that a condition depends on the knob.
 *
 * <p>For example, the write handler of a sysfs file sets the variable {@code enabled}, and the function {@code
 * is_enabled()} returns that variable. We call these two names the knob's <em>state</em>. It is collected in three
 * steps:
 *
 * <ol>
 *   <li>the names in the knob's declaration, such as the variable of a module parameter;
 *   <li>the variables and fields that its write handlers store to;
 *   <li>the macros and short functions whose value depends on a name that was already collected.
 * </ol>
 *
 * <p>Only new names count, which the changed files did not contain before the series. A field of a struct is written
 * with a leading dot, as in {@code .enabled}. The parser divides a file into {@link Unit}s, such as statements and
 * definitions, and a unit's <em>words</em> are its tokens.
 */
final class KnobState {
    /** The functions and macros that store to one of their arguments. */
    private static final Pattern STORING_CALL = Pattern.compile(
            "WRITE_ONCE|static_(branch|key)_\\w+|kstrto\\w+|sscanf|atomic\\w*_set|\\w*(set|clear|assign)_bit");

    /**
     * The maximum number of statements in an <em>accessor</em>, a function like {@code is_enabled()} above. A longer
     * function probably does other work, so its result need not depend on the knob.
     */
    private static final int MAX_ACCESSOR_STATEMENTS = 4;

    private final PatchedTree tree;

    /** The changed C and assembly files, after the series. */
    private final List<SourceFile> files = new ArrayList<>();

    /** Every name that occurs in those files before the series. */
    private final Set<String> oldNames = new HashSet<>();

    /** The variables, fields, constants and macros that the series defines. */
    private final Set<String> newNames = new HashSet<>();

    private KnobState(PatchedTree tree) {
        this.tree = tree;
    }

    /** Collects the names that a series introduces in these C and assembly files. */
    static KnobState of(PatchedTree tree, List<Series.FileChange> changes) {
        KnobState state = new KnobState(tree);
        changes.forEach(change -> state.collectNames(change.path()));
        state.newNames.removeAll(state.oldNames);
        return state;
    }

    /**
     * Adds a changed file to {@link #files}. Adds the names that it had before the series to {@link #oldNames}, and the
     * names that it defines after the series to {@link #newNames}.
     */
    private void collectNames(String path) {
        SourceFile file = tree.patchedFile(path);
        files.add(file);
        oldNames.addAll(Unit.names(tree.unpatchedFile(path).words()));
        for (Unit unit : file.units()) {
            if (unit.is(Unit.Kind.DEFINITION)) {
                newNames.add(unit.name());
                addFields(unit.words());
            }
        }
    }

    /**
     * Adds the fields that a struct declares to {@link #newNames}, each with a leading dot. A name is taken for a field
     * if it is followed by a semicolon, a comma, the colon of a bit field, or the bracket of an array.
     */
    private void addFields(List<String> words) {
        for (int i = 1; i < words.size(); i++) {
            boolean mayEndFieldName = words.get(i).matches("[;,:\\[]");
            if (mayEndFieldName && Token.isName(words.get(i - 1))) {
                newNames.add("." + words.get(i - 1));
            }
        }
    }

    /**
     * Returns the knob's state, collected in the three steps of the class comment.
     *
     * @param writers the knob's write handlers
     */
    Set<String> findState(KnobDeclaration declaration, List<SourceFunction> writers) {
        // Step 1: the names in the declaration. Its first word, such as module_param, is skipped.
        List<String> arguments =
                declaration.words().subList(1, declaration.words().size());
        Set<String> state = new HashSet<>(Unit.names(arguments));
        // Step 2: the names that the handlers store to. A handler may leave the store to a new function that it calls.
        List<SourceFunction> storingFunctions = new ArrayList<>(writers);
        for (SourceFunction helper : newFunctions().toList()) {
            if (writers.stream().anyMatch(writer -> writer.mentions(helper.name()))) {
                storingFunctions.add(helper);
            }
        }
        for (SourceFunction function : storingFunctions) {
            function.body().forEach(unit -> state.addAll(namesWrittenBy(unit)));
        }
        // Keep only the names that the series defines. This drops local variables and existing kernel names.
        state.retainAll(newNames);
        // Step 3: add the macros and functions that read the state. They become part of the state, so repeat until
        // nothing is added.
        boolean grew = !state.isEmpty();
        while (grew) {
            grew = state.addAll(accessors(state));
        }
        return state;
    }

    /**
     * Returns the names that a statement may store to. A plain assignment stores to the names on its left side. For
     * {@code flags |= FLAG}, or a call such as {@code WRITE_ONCE()}, all names in the statement are returned.
     */
    private static Set<String> namesWrittenBy(Unit unit) {
        List<String> words = unit.words();
        int equalsSign = words.indexOf("=");
        // The lexer gives |= and &= as two words each.
        boolean changesFlags = equalsSign > 0 && words.get(equalsSign - 1).matches("[|&]");
        if (changesFlags || words.stream().anyMatch(STORING_CALL.asMatchPredicate())) {
            return unit.names();
        }
        // Without an equals sign the index is -1, and the left side is empty.
        List<String> leftSide = words.subList(0, Math.max(0, equalsSign));
        return Unit.names(leftSide);
    }

    /** Returns the names of the new macros and accessor functions whose value depends on a name in {@code state}. */
    private List<String> accessors(Set<String> state) {
        Stream<String> macros = files.stream()
                .flatMap(file -> file.units().stream())
                .filter(unit -> newNames.contains(unit.name()) && unit.words().contains("define"))
                .filter(unit -> !Collections.disjoint(state, unit.names()))
                .map(Unit::name);
        Stream<String> functions =
                newFunctions().filter(function -> isAccessor(function, state)).map(SourceFunction::name);
        return Stream.concat(macros, functions).toList();
    }

    /** Whether a function is short, and its result depends on one of the names in {@code state}. */
    private static boolean isAccessor(SourceFunction function, Set<String> state) {
        long statements = function.body().stream()
                .filter(unit -> unit.is(Unit.Kind.STATEMENT))
                .count();
        if (statements > MAX_ACCESSOR_STATEMENTS) {
            return false;
        }
        // In a function that returns bool, the condition of a branch also decides the result.
        boolean isPredicate = function.signature().words().contains("bool");
        for (Unit unit : function.body()) {
            boolean decidesResult = unit.words().contains("return") || (isPredicate && unit.is(Unit.Kind.CONTROL));
            if (decidesResult && !Collections.disjoint(state, unit.names())) {
                return true;
            }
        }
        return false;
    }

    /** Returns the functions that the series adds to the changed files. */
    private Stream<SourceFunction> newFunctions() {
        return files.stream()
                .flatMap(file -> file.functions().stream())
                .filter(function -> !oldNames.contains(function.name()));
    }
}
