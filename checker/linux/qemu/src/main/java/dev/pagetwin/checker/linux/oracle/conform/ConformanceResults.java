package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.report.diagram.SeenOnLinux;
import dev.pagetwin.checker.model.report.diagram.Sighting;
import dev.pagetwin.checker.model.script.page.PageSummary;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;

/**
 * What a {@link Conformance} search has found so far, for {@link ConformanceReport} to print. The search makes the same
 * system calls on Linux and on the model, and compares their pages.
 *
 * <p>The search runs <i>workloads</i>. A workload has a <i>start</i>, which is a fixed list of calls, and further calls
 * that are tried in every order after it. A litmus test (a short test program) can give several workloads, one
 * for each case that is used, and all of these have the test's name.
 *
 * <p>The model's state diagrams draw each change of a page's state as an <i>arrow</i>. The results also record which
 * arrows Linux must have taken. A {@link Sighting} names one such arrow.
 */
public final class ConformanceResults {
    /** A page before and after a call that has changed it. */
    record PageChange(PageSummary before, CallType call, PageSummary after) {}

    /** The page states and changes that one side, either Linux or the model, has shown. */
    record Seen(Set<PageSummary> states, Set<PageChange> changes) {
        Seen() {
            this(new HashSet<>(), new HashSet<>());
        }

        /** Records one call. The two lists have the same pages in the same order. */
        void add(List<PageSummary> before, Call call, List<PageSummary> after) {
            states.addAll(after);
            for (int i = 0; i < after.size(); i++) {
                if (!before.get(i).equals(after.get(i))) {
                    changes.add(new PageChange(before.get(i), call.type(), after.get(i)));
                }
            }
        }
    }

    /**
     * The size of the search for one workload.
     *
     * @param depth how many calls deep it went after the start
     * @param isExhausted whether it ended because the last calls led to no new state
     */
    record SearchSize(String workload, int states, int calls, int depth, boolean isExhausted) {
        /** Adds the size for another case of the same litmus test. */
        SearchSize plus(SearchSize other) {
            return new SearchSize(
                    workload,
                    states + other.states,
                    calls + other.calls,
                    Math.max(depth, other.depth),
                    isExhausted && other.isExhausted);
        }
    }

    /**
     * The state in which the start of a workload has ended. Workloads with the same name can differ in their
     * {@code setup} call and in the {@code addresses} of the compared pages, so these are part of the key.
     */
    private record EndState(String workload, Call setup, List<String> addresses, AgreedState.Identity identity) {}

    /** Picks the program with fewer calls. */
    private static final BinaryOperator<Program> SHORTER = BinaryOperator.minBy(
            Comparator.comparingInt(program -> program.calls().size()));

    /** The page states and changes that Linux has shown. */
    final Seen inLinux = new Seen();

    /** The page states and changes that the model allows for the same calls. */
    final Seen inModel = new Seen();

    /** The size of the search, by the name of the workload. */
    final Map<String, SearchSize> sizeByWorkload = new LinkedHashMap<>();

    /** The features that the model lacks. Calls that need one of them were left out. */
    final Set<String> missingFeatures = new TreeSet<>();

    /** For each workload whose start could not be compared to its end, the call at which the comparison stopped. */
    final Map<String, Call> callThatEndedStart = new TreeMap<>();

    /** The calls after which Linux and the model have differed, grouped by the title that describes the difference. */
    final Map<String, List<Mismatch>> mismatches = new LinkedHashMap<>();

    /** For each arrow that Linux has taken, the shortest program that shows it. */
    private final Map<Sighting, Program> sightings = new HashMap<>();

    /** The states in which the starts of all workloads so far have ended. */
    private final Set<EndState> endStates = new HashSet<>();

    /** Records the state in which a workload's start has ended, and returns whether it is new. */
    boolean addEndState(KernelWorkload workload, AgreedState.Identity identity) {
        return endStates.add(new EndState(workload.name(), workload.start().setup(), workload.addresses(), identity));
    }

    /** The number of distinct states in which the starts of the workloads with this name have ended. */
    long countEndStates(String workload) {
        return endStates.stream()
                .filter(state -> state.workload().equals(workload))
                .count();
    }

    void addMismatch(Mismatch mismatch) {
        mismatches.computeIfAbsent(mismatch.title(), _ -> new ArrayList<>()).add(mismatch);
    }

    /** Records that Linux takes an arrow in a program. */
    void addSighting(Sighting sighting, Program program) {
        sightings.merge(sighting, program, SHORTER);
    }

    /**
     * Returns the arrows that Linux has taken so far, each with its shortest program on one line.
     *
     * @param kernel the kernel's release, as {@code uname -r} prints it
     */
    public SeenOnLinux arrowsSeenOnLinux(String kernel) {
        Map<Sighting, String> programs = new HashMap<>();
        sightings.forEach((sighting, program) ->
                programs.put(sighting, program.toString().strip().replace("\n", "; ")));
        return new SeenOnLinux(kernel, programs);
    }
}
