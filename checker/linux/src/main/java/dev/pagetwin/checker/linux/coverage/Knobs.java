package dev.pagetwin.checker.linux.coverage;

import dev.pagetwin.checker.common.csyntax.SourceFile;
import dev.pagetwin.checker.common.csyntax.SourceFunction;
import dev.pagetwin.checker.common.csyntax.Token;
import dev.pagetwin.checker.common.csyntax.Unit;
import dev.pagetwin.checker.linux.coverage.Knob.Kind;
import dev.pagetwin.checker.linux.patch.Series;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the knobs that a series adds, by the macros and calls that declare them. */
final class Knobs {
    private static final Pattern SYSFS = Pattern.compile("\\w*_ATTR(_ADMIN)?(_R[OW]|_WO)?(_MODE)?");
    private static final Pattern DEBUGFS = Pattern.compile("debugfs_create_(?!dir|symlink|automount)\\w+");
    private static final Pattern PARAMETER =
            Pattern.compile("module_param(_named|_cb|_call|_string|_array)?(_unsafe)?");
    private static final Pattern PROC = Pattern.compile("proc_create\\w*|REG|ONE");
    private static final Map<String, String> LIMITS =
            Map.of("SYSCTL_TWO", "2", "SYSCTL_THREE", "3", "SYSCTL_FOUR", "4", "SYSCTL_ONE_HUNDRED", "100");
    private static final Pattern COMPARES = Pattern.compile("sysfs_streq|strn?(case)?cmp");
    private static final Pattern READ_ONLY = Pattern.compile("\\w+_RO|0[04]{3}|S_IRUGO");
    private static final Pattern WRITER = Pattern.compile("(store|write|set)_.*|.*_(store|write|set|handler|setup)");
    private static final Pattern READER = Pattern.compile("(.*_)?(show|read|get|open|release)(_.*)?");

    private static final Pattern WRITES = Pattern.compile(
            "WRITE_ONCE|static_(branch|key)_\\w+|kstrto\\w+|sscanf|atomic\\w*_set|\\w*(set|clear|assign)_bit");

    /** A longer function does work of its own, and its result may not depend on the knob. */
    private static final int ACCESSOR_STATEMENTS = 4;

    /** {@code words} are the macro and its arguments. */
    record Declaration(Kind kind, String name, int line, List<String> words) {
        /** Whether it names a handler or a table of them, as an argument or by convention. */
        boolean names(String handler) {
            return words.contains(handler)
                    || words.contains(handler.replaceFirst("_(show|write)$", "_fops"))
                    || kind == Kind.SYSFS
                            && List.of(name + "_show", name + "_store").contains(handler);
        }
    }

    private final PatchedTree tree;
    private final List<SourceFile> files = new ArrayList<>();
    private final Set<String> oldWords = new HashSet<>();
    /** The variables, fields, constants and macros that the series defines. */
    private final Set<String> newNames = new HashSet<>();

    private Knobs(PatchedTree tree) {
        this.tree = tree;
    }

    /** {@code built} tells whether a line of a file is in the kernel. */
    static List<Knob> addedBy(Series series, PatchedTree tree, BiPredicate<SourceFile, Integer> built) {
        List<Series.FileChange> changes = series.changes().stream()
                .filter(change -> SourceFile.isSource(change.path()))
                .toList();
        Knobs knobs = new Knobs(tree);
        changes.forEach(change -> knobs.read(change.path()));
        knobs.newNames.removeAll(knobs.oldWords);
        List<Knob> added = new ArrayList<>();
        // A knob that moves to another file is not new.
        List<String> replaced = changes.stream()
                .flatMap(change -> declarations(tree.before(change.path())).stream()
                        .filter(old -> change.hunks().stream()
                                .anyMatch(hunk -> hunk.oldFirst() <= old.line && old.line <= hunk.oldLast())))
                .map(Declaration::name)
                .toList();
        for (Series.FileChange change : changes) {
            SourceFile file = tree.file(change.path());
            declarations(file).stream()
                    .filter(one -> change.hunks().stream()
                            .anyMatch(hunk -> hunk.newFirst() <= one.line && one.line <= hunk.newLast()))
                    .filter(one -> one.kind != Kind.PROC && !replaced.contains(one.name) && built.test(file, one.line))
                    .forEach(one -> added.add(knobs.knob(file, one)));
        }
        return added;
    }

    private void read(String path) {
        SourceFile file = tree.file(path);
        files.add(file);
        oldWords.addAll(Unit.names(tree.before(path).words()));
        for (Unit unit : file.units()) {
            if (unit.is(Unit.Kind.DEFINITION)) {
                newNames.add(unit.name());
                for (int i = 1; i < unit.words().size(); i++) {
                    if (unit.words().get(i).matches("[;,:\\[]")
                            && Token.isName(unit.words().get(i - 1))) {
                        newNames.add("." + unit.words().get(i - 1));
                    }
                }
            }
        }
    }

    /** The files that a source file declares, where their name is plain to see. */
    static List<Declaration> interfaces(SourceFile file) {
        return declarations(file).stream()
                .filter(one -> one.kind == Kind.SYSFS || one.words.contains('"' + one.name + '"'))
                .filter(one -> one.kind != Kind.BOOT_PARAMETER)
                .toList();
    }

    private static List<Declaration> declarations(SourceFile file) {
        List<Declaration> found = new ArrayList<>();
        List<Token> tokens = file.tokens();
        for (int i = 0; i + 2 < tokens.size(); i++) {
            Token token = tokens.get(i);
            Optional<Kind> kind = token.directive()
                    ? Optional.empty()
                    : kind(file, token, tokens.get(i + 1).text());
            String name = tokens.get(i + 2).text();
            if (kind.isPresent()
                    && (kind.get() != Kind.SYSFS
                            || file.functionAt(token.line()).isEmpty())) {
                found.add(new Declaration(kind.get(), name.replaceAll("[\"=]", ""), token.line(), words(tokens, i)));
            }
        }
        return found;
    }

    private static Optional<Kind> kind(SourceFile file, Token token, String next) {
        String word = token.text();
        if (word.equals("name") && next.equals("=")) {
            return file.on(token.line(), token.line())
                    .filter(i -> file.units().get(i).words().contains("cftype"))
                    .mapToObj(any -> Kind.CGROUP)
                    .findFirst();
        }
        if (!next.equals("(")) {
            return word.equals("procname") && next.equals("=") ? Optional.of(Kind.SYSCTL) : Optional.empty();
        }
        if (SYSFS.matcher(word).matches()) {
            return Optional.of(Kind.SYSFS);
        }
        if (PROC.matcher(word).matches()) {
            return Optional.of(Kind.PROC);
        }
        if (DEBUGFS.matcher(word).matches()) {
            return Optional.of(Kind.DEBUGFS);
        }
        if (PARAMETER.matcher(word).matches()) {
            return Optional.of(Kind.MODULE_PARAMETER);
        }
        return Set.of("__setup", "early_param", "core_param").contains(word)
                ? Optional.of(Kind.BOOT_PARAMETER)
                : Optional.empty();
    }

    /** Up to the end of the statement, or of the entry in a table. */
    private static List<String> words(List<Token> tokens, int start) {
        List<String> words = new ArrayList<>();
        int depth = 0;
        for (int i = start; i < tokens.size() && !tokens.get(i).text().matches("[;}]"); i++) {
            String word = tokens.get(i).text();
            words.add(word);
            depth += word.equals("(") ? 1 : 0;
            if (word.equals(")") && --depth == 0 && words.get(1).equals("(")) {
                break;
            }
        }
        return words;
    }

    private Knob knob(SourceFile file, Declaration declaration) {
        Set<String> named = named(file, declaration);
        List<SourceFunction> handlers = file.functions().stream()
                .filter(function -> named.contains(function.name()))
                .toList();
        boolean writable = switch (declaration.kind) {
            // The mode of a parameter is that of its file; the command line can always set it.
            case MODULE_PARAMETER, BOOT_PARAMETER -> true;
            case CGROUP -> declaration.words.stream().anyMatch(word -> word.matches("write(_[us]64)?"));
            default -> declaration.words.stream().noneMatch(READ_ONLY.asMatchPredicate());
        };
        List<SourceFunction> writers = handlers.stream()
                .filter(one -> writable
                        && (!READER.matcher(one.name()).matches()
                                || WRITER.matcher(one.name()).matches()))
                .toList();
        String prefix = declaration.kind == Kind.MODULE_PARAMETER ? module(file) : "";
        return new Knob(
                declaration.kind,
                prefix + declaration.name,
                file.path(),
                declaration.line,
                writable,
                writable ? state(declaration, writers) : Set.of(),
                values(declaration, writers),
                writers.stream().map(SourceFunction::name).collect(Collectors.toSet()),
                "");
    }

    private static List<String> values(Declaration declaration, List<SourceFunction> writers) {
        Stream<String> parsed = writers.stream()
                .flatMap(writer -> writer.body().stream())
                .filter(unit -> unit.words().stream().anyMatch(COMPARES.asMatchPredicate()))
                .flatMap(unit -> unit.words().stream())
                .filter(word -> word.matches("\"[\\w+-]+\""))
                .map(word -> word.replace("\"", ""));
        return Stream.concat(parsed, declaration.words.stream().flatMap(word -> Stream.ofNullable(LIMITS.get(word))))
                .distinct()
                .toList();
    }

    /** What a declaration names: by its arguments, by convention, or through a table of operations. */
    private static Set<String> named(SourceFile file, Declaration declaration) {
        Set<String> named = new HashSet<>(declaration.words);
        if (declaration.kind == Kind.SYSFS) {
            named.addAll(List.of(declaration.name + "_show", declaration.name + "_store"));
        }
        for (Unit unit : file.units()) {
            if (unit.is(Unit.Kind.DEFINITION) && declaration.words.contains(unit.name())) {
                named.addAll(unit.words());
            } else if (unit.is(Unit.Kind.DEFINITION) && declaration.words.contains(unit.name() + "_fops")) {
                named.addAll(List.of(unit.name() + "_show", unit.name() + "_write"));
            }
        }
        return named;
    }

    private Set<String> state(Declaration declaration, List<SourceFunction> writers) {
        Set<String> state = new HashSet<>(Unit.names(declaration.words.subList(1, declaration.words.size())));
        // A handler may leave the work to a setter.
        Stream<SourceFunction> setters =
                newFunctions().filter(setter -> writers.stream().anyMatch(writer -> writer.mentions(setter.name())));
        Stream.concat(writers.stream(), setters)
                .flatMap(function -> function.body().stream())
                .forEach(unit -> state.addAll(written(unit)));
        state.retainAll(newNames);
        for (int known = 0; known < state.size(); ) {
            known = state.size();
            state.addAll(accessors(state));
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
        Stream<String> functions = newFunctions()
                .filter(function -> function.body().stream()
                                .filter(unit -> unit.is(Unit.Kind.STATEMENT))
                                .count()
                        <= ACCESSOR_STATEMENTS)
                .filter(function -> function.body().stream()
                        .filter(unit -> unit.words().contains("return")
                                || function.signature().words().contains("bool") && unit.is(Unit.Kind.CONTROL))
                        .anyMatch(unit -> !Collections.disjoint(state, unit.names())))
                .map(SourceFunction::name);
        return Stream.concat(macros, functions).toList();
    }

    private Stream<SourceFunction> newFunctions() {
        return files.stream()
                .flatMap(file -> file.functions().stream())
                .filter(function -> !oldWords.contains(function.name()));
    }

    /** What a statement may store to, with the flags that it sets. */
    private static Set<String> written(Unit unit) {
        List<String> words = unit.words();
        int equals = words.indexOf("=");
        boolean flags = equals > 0 && words.get(equals - 1).matches("[|&]");
        return flags || words.stream().anyMatch(WRITES.asMatchPredicate())
                ? unit.names()
                : Unit.names(words.subList(0, Math.max(0, equals)));
    }

    /** The prefix of a file's parameters: its own choice, else the module that it is linked into, else its name. */
    private String module(SourceFile file) {
        String stem = file.path().replaceAll(".*/|\\.c$", "");
        String makefile = tree.textIfPresent(file.path().replaceFirst("[^/]*$", "Makefile"));
        return file.units().stream()
                .filter(unit -> unit.name().equals("MODULE_PARAM_PREFIX"))
                .map(unit -> unit.words().get(3).replace("\"", ""))
                .findFirst()
                .orElseGet(() ->
                        Pattern.compile("(?m)^(?!obj-|lib-|mmu-)([\\w-]+?)-(?:y|objs|\\$\\S+)\\s*[:+]?=.*(?<![\\w-])"
                                                + Pattern.quote(stem + ".o"))
                                        .matcher(makefile.replace("\\\n", " "))
                                        .results()
                                        .map(match -> String.valueOf(match.group(1)))
                                        .findFirst()
                                        .orElse(stem)
                                        .replace('-', '_')
                                + ".");
    }
}
