package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.check.DesignCoverage;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.coverage.Coverage;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import net.jqwik.api.state.ActionChain.RunningState;

/**
 * Lists what one jqwik property must have tested in order to pass. An unmet requirement is called a <em>gap</em>, and
 * fails the property. A property can be required to cover:
 *
 * <ul>
 *   <li>presets, which are named sizes of the modelled machine;
 *   <li>kernel operations;
 *   <li>designs, which are implementations under test;
 *   <li>the actions that the user has added to jqwik's chains (random sequences of actions).
 * </ul>
 *
 * <p>{@link TestSetup} states the requirements before the runs. Afterwards, {@link ChainStatistics} passes its counts
 * to {@link #findGaps}.
 */
final class CoverageRequirements {
    private final Set<String> requiredPresets = new LinkedHashSet<>();
    private final Set<String> requiredOperations = new LinkedHashSet<>();

    /**
     * The actions that the user has added to the chains, each with the number of times that it had already run when
     * this property began.
     */
    private final Map<CountedUserAction, Long> userActions = new LinkedHashMap<>();

    /**
     * For each parameter of the property's method that is a chain: whether the method has ever called {@code run()} on
     * it. The key is the parameter's position, counted from 1.
     */
    private final Map<Integer, Boolean> chainParameterHasRun = new TreeMap<>();

    /** Whether the property searches all presets. See {@link #requireKnownBugsReproduced}. */
    private boolean isFullSearch;

    /** The designs that must run, by name. */
    private final Map<String, LoadedCopies> designs = new LinkedHashMap<>();

    /**
     * The copies of one design. jqwik calls a property's method many times, and the test's {@code @Provide} method may
     * load the design anew for each call. The first copy represents the design in all checks and messages.
     */
    static final class LoadedCopies {
        private final Set<Design> copies = new LinkedHashSet<>();

        Design first() {
            return copies.iterator().next();
        }

        /** Adds the executed lines of all later copies to the line coverage of the first copy. */
        void mergeLineCoverageInto(UserDesign firstCopy) {
            for (Design copy : copies.stream().skip(1).toList()) {
                firstCopy
                        .lineCoverage()
                        .merge(((UserDesign) copy).lineCoverage().hits());
            }
        }
    }

    /**
     * Requires that the design runs. The design may mark boolean methods with {@code @Sometimes}, and each of those
     * must return true in at least one state. A PASS also reports the line coverage of each required design.
     */
    void requireDesign(Design design) {
        designs.computeIfAbsent(nameOf(design), key -> new LoadedCopies())
                .copies
                .add(design);
    }

    /** Requires a run in each preset, and that each kind of operation takes effect at least once. */
    void requirePresetsAndOperations(List<Preset> presets, List<OpKind> kinds) {
        presets.forEach(preset -> requiredPresets.add(preset.name()));
        kinds.forEach(kind -> requiredOperations.add(kind.name()));
    }

    /** Requires that an action that the user has added runs at least once. */
    void requireAction(CountedUserAction action) {
        userActions.putIfAbsent(action, action.runs());
    }

    /**
     * Requires that the runs reproduce each known bug of the designs. A known bug is a memory leak that pagetwin has
     * already noticed while it loaded the design. Only a property that searches all presets can be expected to
     * reproduce such a leak, so only such a property calls this method.
     */
    void requireKnownBugsReproduced() {
        isFullSearch = true;
    }

    /** Records which chains among the parameters have run. Called after each try (call) of the property's method. */
    void recordTry(List<Object> parameters) {
        for (int index = 0; index < parameters.size(); index++) {
            if (parameters.get(index) instanceof LockstepChain chain) {
                boolean hasRun = chain.running() != RunningState.NOT_RUN;
                chainParameterHasRun.merge(index + 1, hasRun, Boolean::logicalOr);
            }
        }
    }

    /** The designs that must run, in the order in which they were first required. */
    List<LoadedCopies> designs() {
        return List.copyOf(designs.values());
    }

    /**
     * Returns a message for each unmet requirement.
     *
     * @param unit the word for a run in messages: "chain" for jqwik's chains, or "run" for pagetwin's own random search
     * @param effective the operations that have taken effect at least once
     * @param stepsByDesign the counts of the steps that ran on each design, by the design's name
     */
    List<String> findGaps(
            String unit, List<String> presetOfEachRun, Set<String> effective, Map<String, Coverage> stepsByDesign) {
        List<String> gaps = new ArrayList<>();
        addGap(gaps, "presets in which no " + unit + " ran: ", requiredPresets, presetOfEachRun);
        addGap(gaps, "operations that never took effect: ", requiredOperations, effective);
        addGap(gaps, "designs on which no " + unit + " ran: ", designs.keySet(), stepsByDesign.keySet());
        gaps.addAll(unrunActions());
        chainParameterHasRun.forEach((number, hasRun) -> {
            if (!hasRun) {
                gaps.add("the chain in parameter " + number + " never ran; call run() on it");
            }
        });
        designs.forEach((name, copies) -> {
            Coverage steps = stepsByDesign.getOrDefault(name, new Coverage());
            List<String> neverMet = steps.conditionsNeverMet();
            // None of these conditions was reached, so the message lists them all.
            addGap(gaps, "no " + unit + " met @Sometimes ", neverMet, /* reached= */ List.of());
            // Add the important parts of the design that no run has tested. After a full search, also add the known
            // bugs that no run has reproduced.
            Design design = copies.first();
            gaps.addAll(isFullSearch ? DesignCoverage.untestedByFullSearch(design) : design.untestedParts());
        });
        return gaps;
    }

    /** Lines of advice that tell the user how to get the untested parts of the designs tested. */
    List<String> adviceOnUntestedCode() {
        List<String> lines = new ArrayList<>();
        designs.values().forEach(copies -> lines.addAll(copies.first().adviceForUntestedParts()));
        return lines;
    }

    /**
     * Returns a message for each of the user's actions that never ran. A {@code @Provide} method may create its actions
     * anew each time that jqwik calls it, so actions with the same name count together.
     */
    private List<String> unrunActions() {
        Map<String, Long> runsByName = new LinkedHashMap<>();
        userActions.forEach(
                (action, earlierRuns) -> runsByName.merge(action.name(), action.runs() - earlierRuns, Long::sum));
        List<String> gaps = new ArrayList<>();
        runsByName.forEach((name, runs) -> {
            if (runs == 0) {
                gaps.add(name + " never ran; check its precondition, or raise its weight");
            }
        });
        return gaps;
    }

    /** If some required names were not reached, adds a message that lists them. */
    private static void addGap(
            List<String> gaps, String problem, Collection<String> required, Collection<String> reached) {
        String names = required.stream().filter(name -> !reached.contains(name)).collect(Collectors.joining(", "));
        if (!names.isEmpty()) {
            gaps.add(problem + names);
        }
    }

    /** The name under which a design is counted and reported. */
    static String nameOf(Design design) {
        return design instanceof UserDesign userDesign ? userDesign.fullName() : design.name();
    }
}
