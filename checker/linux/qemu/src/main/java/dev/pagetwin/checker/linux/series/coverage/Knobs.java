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

/** Finds the knobs that a series adds, and the variables and functions behind each. */
final class Knobs {

    private static final Pattern WRITER = Pattern.compile("(store|write|set)_.*|.*_(store|write|set|handler|setup)");
    private static final Pattern READER = Pattern.compile("(.*_)?(show|read|get|open|release)(_.*)?");

    private static final Pattern WRITES = Pattern.compile(
            "WRITE_ONCE|static_(branch|key)_\\w+|kstrto\\w+|sscanf|atomic\\w*_set|\\w*(set|clear|assign)_bit");

    /** A longer function does work of its own, and its result may not depend on the knob. */
    private static final int ACCESSOR_STATEMENTS = 4;

    /** The index of the value among the words of {@code # define NAME value}. */
    private static final int MACRO_VALUE = 3;

    /** A Makefile's line such as {@code zram-y := a.o b.o}, up to one of its objects. The group is the module. */
    private static final String MODULE_OBJECTS =
            "(?m)^(?!obj-|lib-|mmu-)([\\w-]+?)-(?:y|objs|\\$\\S+)\\s*[:+]?=.*(?<![\\w-])";

    private final PatchedTree tree;
    private final List<SourceFile> files = new ArrayList<>();
    private final Set<String> oldWords = new HashSet<>();
    /** The variables, fields, constants and macros that the series defines. */
    private final Set<String> newNames = new HashSet<>();

    private Knobs(PatchedTree tree) {
        this.tree = tree;
    }

    /** Finds the new knobs. {@code built} tells whether a line of a file is in the kernel. */
    static List<Knob> addedBy(Series series, PatchedTree tree, BiPredicate<SourceFile, Integer> built) {
        List<Series.FileChange> changes = series.changes().stream()
                .filter(change -> SourceFile.isSource(change.path()))
                .toList();
        Knobs knobs = new Knobs(tree);
        changes.forEach(change -> knobs.read(change.path()));
        knobs.newNames.removeAll(knobs.oldWords);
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
                if (isNew && declaration.kind() != Kind.PROC && built.test(file, line)) {
                    added.add(knobs.knob(file, declaration));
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

    private void read(String path) {
        SourceFile file = tree.file(path);
        files.add(file);
        oldWords.addAll(Unit.names(tree.before(path).words()));
        for (Unit unit : file.units()) {
            if (unit.is(Unit.Kind.DEFINITION)) {
                newNames.add(unit.name());
                addFields(unit.words());
            }
        }
    }

    /** Adds the fields that a definition declares, spelled as by {@link Unit#names()}. */
    private void addFields(List<String> words) {
        for (int i = 1; i < words.size(); i++) {
            if (words.get(i).matches("[;,:\\[]") && Token.isName(words.get(i - 1))) {
                newNames.add("." + words.get(i - 1));
            }
        }
    }

    private Knob knob(SourceFile file, KnobDeclaration declaration) {
        boolean writable = declaration.isWritable();
        List<SourceFunction> writers = declaration.handlersIn(file).stream()
                .filter(handler -> writable && mayWrite(handler.name()))
                .toList();
        String prefix = declaration.kind() == Kind.MODULE_PARAMETER ? parameterPrefix(file) : "";
        return new Knob(
                declaration.kind(),
                prefix + declaration.name(),
                file.path(),
                declaration.line(),
                writable,
                writable ? state(declaration, writers) : Set.of(),
                writers.stream().map(SourceFunction::name).collect(Collectors.toSet()));
    }

    private static boolean mayWrite(String handler) {
        return WRITER.matcher(handler).matches() || !READER.matcher(handler).matches();
    }

    /** The new names through which code can read a knob: what its handlers store to, and the accessors of that. */
    private Set<String> state(KnobDeclaration declaration, List<SourceFunction> writers) {
        Set<String> state = new HashSet<>(
                Unit.names(declaration.words().subList(1, declaration.words().size())));
        // A handler may leave the work to a setter.
        Stream<SourceFunction> setters =
                newFunctions().filter(setter -> writers.stream().anyMatch(writer -> writer.mentions(setter.name())));
        Stream.concat(writers.stream(), setters)
                .flatMap(function -> function.body().stream())
                .forEach(unit -> state.addAll(written(unit)));
        state.retainAll(newNames);
        boolean grew = !state.isEmpty();
        while (grew) {
            grew = state.addAll(accessors(state));
        }
        return state;
    }

    /** The new macros, predicates and getters whose value depends on one of these names. */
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

    private static boolean isAccessor(SourceFunction function, Set<String> state) {
        long statements = function.body().stream()
                .filter(unit -> unit.is(Unit.Kind.STATEMENT))
                .count();
        if (statements > ACCESSOR_STATEMENTS) {
            return false;
        }
        boolean isPredicate = function.signature().words().contains("bool");
        for (Unit unit : function.body()) {
            boolean decidesResult = unit.words().contains("return") || isPredicate && unit.is(Unit.Kind.CONTROL);
            if (decidesResult && !Collections.disjoint(state, unit.names())) {
                return true;
            }
        }
        return false;
    }

    private Stream<SourceFunction> newFunctions() {
        return files.stream()
                .flatMap(file -> file.functions().stream())
                .filter(function -> !oldWords.contains(function.name()));
    }

    /** The variables that a statement may store to, and the flags that it sets. */
    private static Set<String> written(Unit unit) {
        List<String> words = unit.words();
        int equals = words.indexOf("=");
        boolean flags = equals > 0 && words.get(equals - 1).matches("[|&]");
        return flags || words.stream().anyMatch(WRITES.asMatchPredicate())
                ? unit.names()
                : Unit.names(words.subList(0, Math.max(0, equals)));
    }

    /** The prefix of a file's parameters: its own choice, else the module that it is linked into, else its name. */
    private String parameterPrefix(SourceFile file) {
        for (Unit unit : file.units()) {
            if (unit.name().equals("MODULE_PARAM_PREFIX")) {
                return unit.words().get(MACRO_VALUE).replace("\"", "");
            }
        }
        String stem = file.path().replaceAll(".*/|\\.c$", "");
        String makefile = tree.textIfPresent(file.path().replaceFirst("[^/]*$", "Makefile"))
                .replace("\\\n", " ");
        Matcher linkedInto =
                Pattern.compile(MODULE_OBJECTS + Pattern.quote(stem + ".o")).matcher(makefile);
        String module = linkedInto.find() ? String.valueOf(linkedInto.group(1)) : stem;
        return module.replace('-', '_') + ".";
    }
}
