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

/** What a {@link Conformance} search has found so far. */
public final class ConformanceResults {
    record PageChange(PageSummary before, CallType call, PageSummary after) {}

    record Seen(Set<PageSummary> states, Set<PageChange> changes) {
        Seen() {
            this(new HashSet<>(), new HashSet<>());
        }

        /** The two lists have the same pages in the same order. */
        void add(List<PageSummary> before, Call call, List<PageSummary> after) {
            states.addAll(after);
            for (int i = 0; i < after.size(); i++) {
                if (!before.get(i).equals(after.get(i))) {
                    changes.add(new PageChange(before.get(i), call.type(), after.get(i)));
                }
            }
        }
    }

    /** {@code depth} counts calls after the start. A search is exhausted if its last calls found no new state. */
    record SearchSize(String workload, int states, int calls, int depth, boolean isExhausted) {
        SearchSize plus(SearchSize other) {
            return new SearchSize(
                    workload,
                    states + other.states,
                    calls + other.calls,
                    Math.max(depth, other.depth),
                    isExhausted && other.isExhausted);
        }
    }

    /** Workloads with the same name can differ in {@code setup} and {@code addresses}, so these are part of the key. */
    private record EndState(String workload, Call setup, List<String> addresses, AgreedState.Identity identity) {}

    private static final BinaryOperator<Program> SHORTER = BinaryOperator.minBy(
            Comparator.comparingInt(program -> program.calls().size()));

    final Seen inLinux = new Seen();

    final Seen inModel = new Seen();

    final Map<String, SearchSize> sizeByWorkload = new LinkedHashMap<>();

    /** Calls that need one of these were left out. */
    final Set<String> missingFeatures = new TreeSet<>();

    /** For each workload whose start could not be compared to its end, the call at which the comparison stopped. */
    final Map<String, Call> callThatEndedStart = new TreeMap<>();

    final Map<String, List<Mismatch>> mismatches = new LinkedHashMap<>();

    /** For each arrow that Linux has taken, the shortest program that shows it. */
    private final Map<Sighting, Program> sightings = new HashMap<>();

    private final Set<EndState> endStates = new HashSet<>();

    /** Returns whether the state is new. */
    boolean addEndState(KernelWorkload workload, AgreedState.Identity identity) {
        return endStates.add(new EndState(workload.name(), workload.start().setup(), workload.addresses(), identity));
    }

    long countEndStates(String workload) {
        return endStates.stream()
                .filter(state -> state.workload().equals(workload))
                .count();
    }

    void addMismatch(Mismatch mismatch) {
        mismatches.computeIfAbsent(mismatch.title(), _ -> new ArrayList<>()).add(mismatch);
    }

    void addSighting(Sighting sighting, Program program) {
        sightings.merge(sighting, program, SHORTER);
    }

    /** Each arrow has its shortest program on one line. {@code kernel} is as {@code uname -r} prints it. */
    public SeenOnLinux arrowsSeenOnLinux(String kernel) {
        Map<Sighting, String> programs = new HashMap<>();
        sightings.forEach((sighting, program) ->
                programs.put(sighting, program.toString().strip().replace("\n", "; ")));
        return new SeenOnLinux(kernel, programs);
    }
}
