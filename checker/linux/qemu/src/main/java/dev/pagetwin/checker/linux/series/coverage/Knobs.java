package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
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
 * Finds the {@link Knob}s that a series adds, by the tokens of the changed files and the kernel's naming conventions.
 */
final class Knobs {

    private static final Pattern WRITER_NAME =
            Pattern.compile("(store|write|set)_.*|.*_(store|write|set|handler|setup)");
    private static final Pattern READER_NAME = Pattern.compile("(.*_)?(show|read|get|open|release)(_.*)?");

    /** The index of the value among the words of {@code # define NAME value}. */
    private static final int MACRO_VALUE_INDEX = 3;

    /**
     * With {@code a.o} appended, this matches the Makefile line {@code zram-y := a.o b.o}, and group 1 is {@code zram}.
     */
    private static final String MODULE_OBJECTS = "(?m)^(?!obj-|lib-|mmu-)" // obj-y and the like name no module
            + "([\\w-]+?)" // the module
            + "-(?:y|objs|\\$\\S+)" // -y, -objs or -$(CONFIG_X)
            + "\\s*[:+]?=.*" // the assignment, and any earlier objects
            + "(?<![\\w-])"; // the object's name must not be the end of a longer name

    private final PatchedTree tree;
    private final KnobStateFinder stateFinder;

    private Knobs(PatchedTree tree, KnobStateFinder stateFinder) {
        this.tree = tree;
        this.stateFinder = stateFinder;
    }

    static List<Knob> addedBy(Series series, PatchedTree tree, BiPredicate<SourceFile, Integer> isCompiled) {
        List<Series.FileChange> changes = series.changes().stream()
                .filter(change -> SourceFile.isSource(change.path()))
                .toList();
        Knobs knobs = new Knobs(tree, new KnobStateFinder(NewCode.of(tree, changes)));
        // A knob that moves to another file is not new.
        Set<String> removed = knobs.removedBy(changes);
        List<Knob> added = new ArrayList<>();
        for (Series.FileChange change : changes) {
            SourceFile file = tree.patchedFile(change.path());
            for (KnobDeclaration declaration : KnobDeclaration.findAllIn(file)) {
                int line = declaration.line();
                boolean isNew = isAddedLine(change, line) && !removed.contains(declaration.name());
                // A file in /proc, other than a sysctl, does not count as a knob.
                if (isNew && declaration.kind() != Kind.PROC && isCompiled.test(file, line)) {
                    added.add(knobs.toKnob(file, declaration));
                }
            }
        }
        return added;
    }

    private Set<String> removedBy(List<Series.FileChange> changes) {
        Set<String> names = new HashSet<>();
        for (Series.FileChange change : changes) {
            for (KnobDeclaration declaration : KnobDeclaration.findAllIn(tree.unpatchedFile(change.path()))) {
                if (isDeletedLine(change, declaration.line())) {
                    names.add(declaration.name());
                }
            }
        }
        return names;
    }

    private static boolean isAddedLine(Series.FileChange change, int line) {
        return change.hunks().stream().anyMatch(hunk -> hunk.newFirst() <= line && line <= hunk.newLast());
    }

    private static boolean isDeletedLine(Series.FileChange change, int line) {
        return change.hunks().stream().anyMatch(hunk -> hunk.oldFirst() <= line && line <= hunk.oldLast());
    }

    private Knob toKnob(SourceFile file, KnobDeclaration declaration) {
        boolean writable = declaration.isWritable();
        List<SourceFunction> writers = writable ? writersOf(declaration, file) : List.of();
        String prefix = declaration.kind() == Kind.MODULE_PARAMETER ? moduleParameterPrefix(file) : "";
        Set<String> state = writable ? stateFinder.findState(declaration, writers) : Set.of();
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

    private static List<SourceFunction> writersOf(KnobDeclaration declaration, SourceFile file) {
        return declaration.handlersIn(file).stream()
                .filter(handler -> maySetKnob(handler.name()))
                .toList();
    }

    private static boolean maySetKnob(String handler) {
        return WRITER_NAME.matcher(handler).matches()
                || !READER_NAME.matcher(handler).matches();
    }

    /** Returns a prefix such as {@code zswap.}. */
    private String moduleParameterPrefix(SourceFile file) {
        for (Unit unit : file.units()) {
            if (unit.name().equals("MODULE_PARAM_PREFIX")) {
                return unit.words().get(MACRO_VALUE_INDEX).replace("\"", "");
            }
        }
        String stem = file.path().replaceAll(".*/|\\.c$", "");
        String makefilePath = file.path().replaceFirst("[^/]*$", "Makefile");
        String makefile = tree.textIfPresent(makefilePath).replace("\\\n", " ");
        Matcher linkedInto =
                Pattern.compile(MODULE_OBJECTS + Pattern.quote(stem + ".o")).matcher(makefile);
        // Group 1 always matches. String.valueOf() only satisfies the null checker.
        String module = linkedInto.find() ? String.valueOf(linkedInto.group(1)) : stem;
        return module.replace('-', '_') + ".";
    }

    /**
     * Guesses the C names through which code reads a {@link Knob}. If its write handler sets {@code enabled}, and
     * {@code is_enabled()} returns that, the knob's <em>state</em> is these two names. Only names that the series
     * introduces count.
     */
    private record KnobStateFinder(NewCode newCode) {
        private static final Pattern STORING_CALL = Pattern.compile(
                "WRITE_ONCE|static_(branch|key)_\\w+|kstrto\\w+|sscanf|atomic\\w*_set|\\w*(set|clear|assign)_bit");

        /** A longer function probably does other work, so its result need not depend on the knob. */
        private static final int MAX_ACCESSOR_STATEMENTS = 4;

        Set<String> findState(KnobDeclaration declaration, List<SourceFunction> writeHandlers) {
            Set<String> state = new HashSet<>(namesInArguments(declaration));
            for (SourceFunction function : withNewCallees(writeHandlers)) {
                function.body().forEach(unit -> state.addAll(namesWrittenBy(unit)));
            }
            // This drops local variables, and the names that the kernel had before.
            state.retainAll(newCode.names());
            // One accessor may use another, so repeat until nothing is added.
            boolean grew = !state.isEmpty();
            while (grew) {
                grew = state.addAll(accessors(state));
            }
            return state;
        }

        private static Set<String> namesInArguments(KnobDeclaration declaration) {
            List<String> words = declaration.words();
            return Unit.names(words.subList(1, words.size()));
        }

        /** A handler may leave the store to a helper. */
        private List<SourceFunction> withNewCallees(List<SourceFunction> handlers) {
            List<SourceFunction> functions = new ArrayList<>(handlers);
            for (SourceFunction helper : newCode.functions()) {
                if (handlers.stream().anyMatch(handler -> handler.mentions(helper.name()))) {
                    functions.add(helper);
                }
            }
            return functions;
        }

        /** For {@code flags |= FLAG}, or a call such as {@code WRITE_ONCE()}, returns all names in the statement. */
        private static Set<String> namesWrittenBy(Unit unit) {
            List<String> words = unit.words();
            int equalsSign = words.indexOf("=");
            // The lexer gives |= and &= as two words each.
            boolean changesFlags = equalsSign > 0 && words.get(equalsSign - 1).matches("[|&]");
            if (changesFlags || words.stream().anyMatch(STORING_CALL.asMatchPredicate())) {
                return unit.names();
            }
            // Without an equals sign the index is -1.
            List<String> leftSide = words.subList(0, Math.max(0, equalsSign));
            return Unit.names(leftSide);
        }

        private List<String> accessors(Set<String> state) {
            Stream<String> macros = newCode.macros().stream()
                    .filter(macro -> usesAnyOf(macro, state))
                    .map(Unit::name);
            Stream<String> functions = newCode.functions().stream()
                    .filter(function -> isAccessor(function, state))
                    .map(SourceFunction::name);
            return Stream.concat(macros, functions).toList();
        }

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
                if (decidesResult && usesAnyOf(unit, state)) {
                    return true;
                }
            }
            return false;
        }

        private static boolean usesAnyOf(Unit unit, Set<String> names) {
            return !Collections.disjoint(names, unit.names());
        }
    }
}
