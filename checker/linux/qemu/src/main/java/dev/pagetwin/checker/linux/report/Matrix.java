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
 * The data from which {@code matrix.js} draws a search's transitions: a table for each backing and folio size, with a
 * row for each state and a column for each type of call.
 */
public final class Matrix {
    /** {@code matrix.js} has the same list. Calls that share a cell show whichever of their marks is declared last. */
    private enum Mark {
        MISSED_PATCH,
        PASSED,
        RAN_PATCH,
        /** The transition has passed, but behaves differently without the patch. */
        CHANGED,
        FAILED
    }

    /** Unlike a {@link Transition}, a key has no results, so it is equal for repeated tests. */
    private record TransitionKey(State from, Move call) {
        static TransitionKey of(Transition transition) {
            return new TransitionKey(transition.from(), transition.move());
        }
    }

    private final Map<TransitionKey, String> differences = new HashMap<>();

    private final Map<State, List<Transition>> transitionsByState = new LinkedHashMap<>();

    private final Map<State, List<PageState>> pagesByState = new HashMap<>();

    /** The data has each text once, and refers to it by its index here. */
    private final Map<String, Integer> indexByText = new LinkedHashMap<>();

    private Matrix() {}

    public static Record of(List<Transition> shown, List<Change> changes) {
        Matrix matrix = new Matrix();
        changes.forEach(matrix::addChange);
        shown.forEach(matrix::addTransition);
        List<TableJson> tables = matrix.tables();
        return new Document(tables, new ArrayList<String>(matrix.indexByText.keySet()));
    }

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

    private StateJson row(State state, List<Transition> transitions) {
        Program program = transitions.get(0).program();
        // Drop the transition's own call. The text of a program ends with a line for each call.
        List<String> programLines = program.firstCalls(program.calls().size() - 1)
                .toString()
                .lines()
                .toList();
        List<String> callsAfterStart =
                programLines.subList(programLines.size() - state.moveCount(), programLines.size());
        List<String> pageTexts = pagesByState.getOrDefault(state, List.of()).stream()
                .map(Object::toString)
                .distinct()
                .toList();
        String programText = String.join("\n", programLines);
        return new StateJson(state.start().toString(), programText, callsAfterStart, pageTexts, encode(transitions));
    }

    /** Three numbers for each: the text index of its call, its {@link Mark}, and the text index of its difference. */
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

    private int textIndex(String text) {
        return indexByText.computeIfAbsent(text, _ -> indexByText.size());
    }

    private record Document(List<TableJson> tables, List<String> texts) {}

    private record TableJson(String name, List<StateJson> states) {}

    /**
     * {@code matrix.js} reads the components by name. {@code steps} are the calls of {@code program} after the start
     * state.
     */
    private record StateJson(
            String start, String program, List<String> steps, List<String> pages, List<Integer> transitions) {}
}
