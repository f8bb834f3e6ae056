package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.twin.Design;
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
import net.jqwik.api.state.ActionChain.RunningState;

/**
 * Lists what one jqwik property must have tested in order to pass. An unmet requirement fails the property, even if no
 * bug was found.
 */
final class CoverageRequirements {
    private final Set<String> requiredPresets = new LinkedHashSet<>();
    private final Set<String> requiredOperations = new LinkedHashSet<>();

    /** The actions that the user has added to the chains, with how often each had run before this property began. */
    private final Map<CountedUserAction, Long> earlierRunsByAction = new LinkedHashMap<>();

    /** Whether {@code run()} was ever called on a chain parameter, by its position, counted from 1. */
    private final Map<Integer, Boolean> chainParameterHasRun = new TreeMap<>();

    private boolean waivesConditions;

    private final Map<String, LoadedCopies> designs = new LinkedHashMap<>();

    /**
     * The copies of one design. jqwik calls a property's method many times, and the test's {@code @Provide} method may
     * load the design anew for each call. The first copy represents the design in all checks and messages.
     */
    static final class LoadedCopies {
        private final Set<Design> copies = new LinkedHashSet<>();

        void add(Design copy) {
            copies.add(copy);
        }

        Design first() {
            return copies.iterator().next();
        }

        /** A copy whose runs have found a reason against a PASS, or else the first. */
        Design withGaps() {
            return copies.stream()
                    .filter(copy -> !copy.scope().untestedParts().isEmpty())
                    .findFirst()
                    .orElse(first());
        }

        void mergeLineCoverageInto(UserDesign firstCopy) {
            for (Design copy : copies.stream().skip(1).toList()) {
                UserDesign laterCopy = (UserDesign) copy;
                firstCopy.lineCoverage().merge(laterCopy.lineCoverage().hits());
            }
        }
    }

    /**
     * Requires that the design runs, and that each of its {@code @Sometimes} methods returns true in at least one
     * state.
     */
    void requireDesign(Design design) {
        designs.computeIfAbsent(nameOf(design), _ -> new LoadedCopies()).add(design);
    }

    void requirePresetsAndOperations(List<Preset> presets, List<OpKind> kinds) {
        presets.forEach(preset -> requiredPresets.add(preset.name()));
        kinds.forEach(kind -> requiredOperations.add(kind.name()));
    }

    void requireAction(CountedUserAction action) {
        earlierRunsByAction.putIfAbsent(action, action.runs());
    }

    /** A property that leaves out operations or presets on purpose need not meet the design's conditions. */
    void waiveConditions() {
        waivesConditions = true;
    }

    List<String> describeWaivedConditions(Map<String, Coverage> stepsByDesign) {
        List<String> messages = new ArrayList<>();
        if (waivesConditions) {
            stepsByDesign.values().forEach(steps -> addMessage(messages, "@Sometimes ", steps.conditionsNeverMet()));
        }
        return messages.stream()
                .map(names -> names + ", which these restricted runs never met")
                .toList();
    }

    void recordTry(List<Object> parameters) {
        for (int index = 0; index < parameters.size(); index++) {
            if (parameters.get(index) instanceof LockstepChain chain) {
                boolean hasRun = chain.running() != RunningState.NOT_RUN;
                chainParameterHasRun.merge(index + 1, hasRun, Boolean::logicalOr);
            }
        }
    }

    List<LoadedCopies> designs() {
        return List.copyOf(designs.values());
    }

    /**
     * @param wordForRun "chain" for jqwik's chains, or "run" for pagetwin's own random search
     * @param stepsByDesign what the steps on each design have covered, by the design's name
     */
    List<String> describeUnmet(
            String wordForRun,
            List<String> presetOfEachRun,
            Set<String> effectiveOperations,
            Map<String, Coverage> stepsByDesign) {
        List<String> messages = new ArrayList<>();
        addMessage(messages, "presets in which no " + wordForRun + " ran: ", missing(requiredPresets, presetOfEachRun));
        addMessage(messages, "operations that never took effect: ", missing(requiredOperations, effectiveOperations));
        List<String> unusedDesigns = missing(designs.keySet(), stepsByDesign.keySet());
        addMessage(messages, "designs on which no " + wordForRun + " ran: ", unusedDesigns);
        messages.addAll(describeActionsThatNeverRan());
        messages.addAll(describeChainsThatNeverRan());
        designs.forEach((name, copies) -> {
            Coverage steps = stepsByDesign.getOrDefault(name, new Coverage());
            if (!waivesConditions) {
                addMessage(messages, "no " + wordForRun + " met @Sometimes ", steps.conditionsNeverMet());
            }
            messages.addAll(copies.withGaps().scope().untestedParts());
        });
        return messages;
    }

    List<String> adviceOnUntestedCode() {
        List<String> lines = new ArrayList<>();
        designs.values()
                .forEach(copies -> lines.addAll(copies.withGaps().scope().adviceForUntestedParts()));
        return lines;
    }

    /**
     * A {@code @Provide} method may create its actions anew each time that jqwik calls it, so actions with the same
     * name count together.
     */
    private List<String> describeActionsThatNeverRan() {
        Map<String, Long> runsByName = new LinkedHashMap<>();
        earlierRunsByAction.forEach(
                (action, earlierRuns) -> runsByName.merge(action.name(), action.runs() - earlierRuns, Long::sum));
        List<String> messages = new ArrayList<>();
        runsByName.forEach((name, runs) -> {
            if (runs == 0) {
                messages.add(name + " never ran; check its precondition, or raise its weight");
            }
        });
        return messages;
    }

    private List<String> describeChainsThatNeverRan() {
        List<String> messages = new ArrayList<>();
        chainParameterHasRun.forEach((position, hasRun) -> {
            if (!hasRun) {
                messages.add("the chain in parameter " + position + " never ran; call run() on it");
            }
        });
        return messages;
    }

    private static List<String> missing(Collection<String> required, Collection<String> reached) {
        return required.stream().filter(name -> !reached.contains(name)).toList();
    }

    private static void addMessage(List<String> messages, String problem, List<String> names) {
        String joinedNames = String.join(", ", names);
        if (!joinedNames.isEmpty()) {
            messages.add(problem + joinedNames);
        }
    }

    static String nameOf(Design design) {
        return design instanceof UserDesign userDesign ? userDesign.fullName() : design.name();
    }
}
