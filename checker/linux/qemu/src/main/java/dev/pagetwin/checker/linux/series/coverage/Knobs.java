package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.Knob.Kind;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the {@link Knob}s that a series adds: sysfs files, sysctls, module parameters and other run-time settings.
 *
 * <p>For each knob it also guesses the <em>state</em>: the names through which code can test the knob.
 * {@link GapFinder} uses these to tell that a condition depends on a knob. The state consists of:
 *
 * <ol>
 *   <li>the new names in the knob's declaration, such as the variable of a module parameter;
 *   <li>the new variables and fields that its write handlers store to;
 *   <li>the new macros and short functions whose value depends on the state so far.
 * </ol>
 *
 * <p>For example, take a sysfs file whose write handler sets the new variable {@code enabled}, and a new function
 * {@code is_enabled()} that returns it. Both names are the knob's state. A name is <em>new</em> if the changed files
 * did not contain it before the series. In a set of names, a field of a struct has a leading dot.
 *
 * <p>A <em>word</em> is a token of C, and a {@link Unit} is one statement, declaration or directive. Everything is
 * judged from the tokens of the changed files, by the kernel's naming conventions.
 */
final class Knobs {

    /** The usual names of handlers that set a knob. */
    private static final Pattern WRITER_NAME =
            Pattern.compile("(store|write|set)_.*|.*_(store|write|set|handler|setup)");
    /** The usual names of handlers that do not set it. */
    private static final Pattern READER_NAME = Pattern.compile("(.*_)?(show|read|get|open|release)(_.*)?");

    /** The functions and macros that store to one of their arguments. */
    private static final Pattern STORING_CALL = Pattern.compile(
            "WRITE_ONCE|static_(branch|key)_\\w+|kstrto\\w+|sscanf|atomic\\w*_set|\\w*(set|clear|assign)_bit");

    /**
     * The most statements in an <em>accessor</em>, a function that only returns something about a knob's state. A
     * longer function does other work, so its result may not depend on the knob.
     */
    private static final int ACCESSOR_STATEMENTS = 4;

    /** The index of the value among the words of {@code # define NAME value}. */
    private static final int MACRO_VALUE = 3;

    /**
     * The start of a regex for a Makefile's line such as {@code zram-y := a.o b.o}. The caller appends the name of an
     * object, and the group then gives the module into which that object is linked, here {@code zram}.
     *
     * <p>In place of {@code -y} there may be {@code -objs} or {@code -$(CONFIG_X)}. Lists such as {@code obj-y} name no
     * module, and do not match. The final lookbehind makes the object's name start at a word boundary.
     */
    private static final String MODULE_OBJECTS =
            "(?m)^(?!obj-|lib-|mmu-)([\\w-]+?)-(?:y|objs|\\$\\S+)\\s*[:+]?=.*(?<![\\w-])";

    private final PatchedTree tree;
    /** The changed C and assembly files, after the series. */
    private final List<SourceFile> files = new ArrayList<>();
    /** Every name that occurs in those files before the series. */
    private final Set<String> oldNames = new HashSet<>();
    /** The variables, fields, constants and macros that the series defines. */
    private final Set<String> newNames = new HashSet<>();

    private Knobs(PatchedTree tree) {
        this.tree = tree;
    }

    /** Finds the new knobs. {@code isCompiled} tells whether a line of a file is in the kernel. */
    static List<Knob> addedBy(Series series, PatchedTree tree, BiPredicate<SourceFile, Integer> isCompiled) {
        List<Series.FileChange> changes = series.changes().stream()
                .filter(change -> SourceFile.isSource(change.path()))
                .toList();
        Knobs knobs = new Knobs(tree);
        changes.forEach(change -> knobs.collectNames(change.path()));
        knobs.newNames.removeAll(knobs.oldNames);
        // A knob that moves to another file is not new.
        Set<String> removed = knobs.removedBy(changes);
        List<Knob> added = new ArrayList<>();
        for (Series.FileChange change : changes) {
            SourceFile file = tree.file(change.path());
            for (KnobDeclaration declaration : KnobDeclaration.in(file)) {
                int line = declaration.line();
                boolean inHunk =
                        change.hunks().stream().anyMatch(hunk -> hunk.newFirst() <= line && line <= hunk.newLast());
                boolean isNew = inHunk && !removed.contains(declaration.name());
                // A file in /proc, other than a sysctl, does not count as a knob.
                if (isNew && declaration.kind() != Kind.PROC && isCompiled.test(file, line)) {
                    added.add(knobs.toKnob(file, declaration));
                }
            }
        }
        return added;
    }

    /** The names of the knobs that are declared on deleted lines. */
    private Set<String> removedBy(List<Series.FileChange> changes) {
        Set<String> names = new HashSet<>();
        for (Series.FileChange change : changes) {
            for (KnobDeclaration declaration : KnobDeclaration.in(tree.before(change.path()))) {
                int line = declaration.line();
                if (change.hunks().stream().anyMatch(hunk -> hunk.oldFirst() <= line && line <= hunk.oldLast())) {
                    names.add(declaration.name());
                }
            }
        }
        return names;
    }

    /**
     * Adds a changed file to {@link #files}. Adds the names that it had before the series to {@link #oldNames}, and the
     * names that it defines after the series to {@link #newNames}.
     */
    private void collectNames(String path) {
        SourceFile file = tree.file(path);
        files.add(file);
        oldNames.addAll(Unit.names(tree.before(path).words()));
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

    /** Completes a declaration to a knob, with its write handlers and its state. */
    private Knob toKnob(SourceFile file, KnobDeclaration declaration) {
        boolean writable = declaration.isWritable();
        List<SourceFunction> writers = declaration.handlersIn(file).stream()
                .filter(handler -> writable && mayWrite(handler.name()))
                .toList();
        String prefix = declaration.kind() == Kind.MODULE_PARAMETER ? parameterPrefix(file) : "";
        Set<String> state = writable ? findState(declaration, writers) : Set.of();
        Set<String> writerNames = writers.stream().map(SourceFunction::name).collect(Collectors.toSet());
        return new Knob(
                declaration.kind(),
                prefix + declaration.name(),
                file.path(),
                declaration.line(),
                writable,
                state,
                writerNames);
    }

    /** Whether a handler may set its knob. If its name follows neither convention, it is assumed to set the knob. */
    private static boolean mayWrite(String handler) {
        return WRITER_NAME.matcher(handler).matches()
                || !READER_NAME.matcher(handler).matches();
    }

    /** Returns the names through which code can test a knob, in the three steps of the class comment. */
    private Set<String> findState(KnobDeclaration declaration, List<SourceFunction> writers) {
        // Step 1: the names in the declaration, whose first word is the macro or function itself.
        List<String> arguments =
                declaration.words().subList(1, declaration.words().size());
        Set<String> state = new HashSet<>(Unit.names(arguments));
        // Step 2: the names that the handlers store to. A handler may leave the store to a new function that it calls.
        List<SourceFunction> storingFunctions = new ArrayList<>(writers);
        for (SourceFunction setter : newFunctions().toList()) {
            if (writers.stream().anyMatch(writer -> writer.mentions(setter.name()))) {
                storingFunctions.add(setter);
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
        if (statements > ACCESSOR_STATEMENTS) {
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

    /**
     * Returns the prefix of a file's module parameters, such as {@code zswap.}. It is the file's
     * {@code MODULE_PARAM_PREFIX}, or else the module that the Makefile links the file into, or else the file's name.
     */
    private String parameterPrefix(SourceFile file) {
        for (Unit unit : file.units()) {
            if (unit.name().equals("MODULE_PARAM_PREFIX")) {
                // The macro's value is a string literal, so its quotes are removed.
                return unit.words().get(MACRO_VALUE).replace("\"", "");
            }
        }
        // For mm/zswap.c, the stem is "zswap" and the Makefile is mm/Makefile. Its continued lines are joined.
        String stem = file.path().replaceAll(".*/|\\.c$", "");
        String makefilePath = file.path().replaceFirst("[^/]*$", "Makefile");
        String makefile = tree.textIfPresent(makefilePath).replace("\\\n", " ");
        Matcher linkedInto =
                Pattern.compile(MODULE_OBJECTS + Pattern.quote(stem + ".o")).matcher(makefile);
        String module = linkedInto.find() ? String.valueOf(linkedInto.group(1)) : stem;
        return module.replace('-', '_') + ".";
    }
}
