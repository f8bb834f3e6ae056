package dev.pagetwin.checker.linux.series.coverage.knob;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Guesses the C names through which code reads a {@link Knob}. If its write handler sets {@code enabled}, and
 * {@code is_enabled()} returns that, the knob's <em>state</em> is these two names. Only names that the series
 * introduces count.
 */
record KnobStateFinder(NewCode newCode) {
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
