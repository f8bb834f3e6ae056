package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.triage.compare.Change;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The matrix of states and calls that a search has tested. This class makes the data, and {@code matrix.js} draws it as
 * tables in the HTML report.
 *
 * <p>The search builds a <em>start state</em>, such as a swapped-out folio, and makes system calls that lead to further
 * states of memory. One call made in one state is a <em>transition</em>. A table has a row for each state and a column
 * for each type of call, so a cell shows the result of a transition. There is one table for each combination of backing
 * (such as anonymous or shared memory) and folio size.
 */
public final class Matrix {
    /**
     * What a cell shows; {@code matrix.js} has the same list. Several calls of one type in one state share a cell,
     * which then shows whichever of their marks is declared last here.
     */
    private enum Mark {
        /** The transition has not reached the code that the patch changes. */
        MISSED_PATCH,
        PASSED,
        /** The transition has run changed code, and passed. */
        RAN_PATCH,
        /** The transition has passed, but behaves differently without the patch. */
        CHANGED,
        FAILED
    }

    /**
     * Identifies a transition. Unlike a {@link Transition}, a key has no results, so it is equal for repeated tests.
     */
    private record TransitionKey(State from, Move call) {
        static TransitionKey of(Transition transition) {
            return new TransitionKey(transition.from(), transition.move());
        }
    }

    /** How each transition differs from the base (the kernel without the patch), if it does. */
    private final Map<TransitionKey, String> differences = new HashMap<>();

    /** The transitions that were made in each state. */
    private final Map<State, List<Transition>> transitionsByState = new LinkedHashMap<>();

    /** The pages that were observed in each state. */
    private final Map<State, List<PageState>> pagesByState = new HashMap<>();

    /** The table of strings. The data has each text once, and refers to it by its index here. */
    private final Map<String, Integer> indexByText = new LinkedHashMap<>();

    private Matrix() {}

    /** Returns the data, as a record that the caller only has to serialise as JSON. */
    public static Record of(List<Transition> shown, List<Change> changes) {
        Matrix matrix = new Matrix();
        changes.forEach(matrix::addChange);
        shown.forEach(matrix::addTransition);
        List<TableJson> tables = matrix.tables();
        return new Document(tables, new ArrayList<String>(matrix.indexByText.keySet()));
    }

    /**
     * Fills {@link #differences} for one behaviour change. A change is a group of transitions in which the same
     * observable, such as a return value, differs from the base.
     */
    private void addChange(Change change) {
        String observable = change.difference().observable().name();
        for (Transition transition : change.transitions()) {
            for (Behaviour.Difference difference : transition.differences()) {
                if (difference.observable().name().equals(observable)) {
                    differences.put(TransitionKey.of(transition), difference.toString());
                    break;
                }
            }
        }
    }

    private void addTransition(Transition transition) {
        pagesByState.put(transition.after(), transition.pages());
        transitionsByState
                .computeIfAbsent(transition.from(), _ -> new ArrayList<>())
                .add(transition);
    }

    /** Groups the rows of all states into tables, sorted by their names. */
    private List<TableJson> tables() {
        Map<String, List<StateJson>> rowsByTable = new TreeMap<>();
        transitionsByState.forEach((state, transitions) -> {
            String table = state.start().get("backing") + "," + state.start().get("folio");
            rowsByTable.computeIfAbsent(table, _ -> new ArrayList<>()).add(row(state, transitions));
        });
        List<TableJson> tables = new ArrayList<>();
        rowsByTable.forEach((name, rows) -> tables.add(new TableJson(name, rows)));
        return tables;
    }

    /** The row of a state. */
    private StateJson row(State state, List<Transition> transitions) {
        Program program = transitions.get(0).program();
        // A transition's program builds the state, and then makes one more call. Drop that call. The text of a program
        // ends with a line for each call.
        List<String> programLines = program.firstCalls(program.calls().size() - 1)
                .toString()
                .lines()
                .toList();
        // moveCount() is the number of calls that lead from the start state to this state.
        List<String> callsAfterStart =
                programLines.subList(programLines.size() - state.moveCount(), programLines.size());
        List<String> pageTexts = pagesByState.getOrDefault(state, List.of()).stream()
                .map(Object::toString)
                .distinct()
                .toList();
        String programText = String.join("\n", programLines);
        return new StateJson(state.start().toString(), programText, callsAfterStart, pageTexts, encode(transitions));
    }

    /**
     * Encodes each transition as three numbers: its call, its {@link Mark}, and its difference from the base. For
     * example, {@code 7, 3, 9} means that the call is text 7, the mark is {@code CHANGED}, and the difference is text
     * 9.
     */
    private List<Integer> encode(List<Transition> transitions) {
        List<Integer> numbers = new ArrayList<>();
        for (Transition transition : transitions) {
            numbers.add(textIndex(transition.call().toString()));
            numbers.add(mark(transition).ordinal());
            numbers.add(textIndex(differences.getOrDefault(TransitionKey.of(transition), "")));
        }
        return numbers;
    }

    private Mark mark(Transition transition) {
        if (transition.result() == Transition.Result.FAILED) {
            return Mark.FAILED;
        }
        if (transition.result() == Transition.Result.MISSED_PATCH) {
            return Mark.MISSED_PATCH;
        }
        if (differences.containsKey(TransitionKey.of(transition))) {
            return Mark.CHANGED;
        }
        return transition.ranPatch() ? Mark.RAN_PATCH : Mark.PASSED;
    }

    /** Returns the index of a text in the table of strings, and adds the text if it is new. */
    private int textIndex(String text) {
        return indexByText.computeIfAbsent(text, _ -> indexByText.size());
    }

    private record Document(List<TableJson> tables, List<String> texts) {}

    private record TableJson(String name, List<StateJson> states) {}

    /**
     * A row of a table. {@code matrix.js} reads the components by name.
     *
     * @param start the start state from which the state is reached
     * @param program the whole program that builds the state
     * @param steps the last calls of that program, which lead from the start state to this state
     * @param pages descriptions of the pages that were observed in this state, without duplicates
     * @param transitions the transitions made in this state, as {@link Matrix#encode} encodes them
     */
    private record StateJson(
            String start, String program, List<String> steps, List<String> pages, List<Integer> transitions) {}
}
