package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.Preset;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCases;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.Tuple;
import net.jqwik.api.Tuple.Tuple2;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.ActionChain;
import org.apiguardian.api.API;

/**
 * Generates random tests of a design. Each test is a <em>chain</em> (jqwik's {@link ActionChain}): a random sequence of
 * mm actions. Running a chain applies each action to both the specification and the design, and compares the two. A
 * {@link Twin} holds the specification and the design. For example:
 *
 * <pre>
 * &#64;Property
 * void keepsTags(&#64;ForAll("chains") ActionChain&lt;Twin&gt; chain) { chain.run(); }
 *
 * &#64;Provide
 * Arbitrary&lt;ActionChain&lt;Twin&gt;&gt; chains() { return LockstepChains.of(MyTags.class); }
 * </pre>
 *
 * <p>For each chain, jqwik draws a preset. Then it draws up to 80 actions and their arguments. A kernel call, such as
 * "swap out", consists of several steps. An action is a whole call, or only one or a few of its steps. If it leaves the
 * call unfinished, the next actions race with it. {@link ActionChain#run} ends by reading back and freeing all pages.
 *
 * <p>The machines are far smaller than real ones. {@link LockstepContract} adds tests on machines of real size, replays
 * of known counterexamples, and exhaustive searches. For details, see "What is checked when" in the manual's
 * design-checks.md.
 *
 * <p>jqwik shrinks a failing chain by removing actions, and pagetwin then removes single steps. The property's failure
 * shows the shrunk chain and the minimised steps. It also names a counterexample file, and the command that replays
 * that file. A failing {@code @Always} method (an invariant) of the design is reported in the same way.
 *
 * <p>{@link #withAction} and {@link ActionChain#withInvariant} add your own code to a chain. If that code fails, no
 * counterexample file is written, since {@code pagetwin replay} cannot run your test. An invariant is checked after
 * each action. To check the final state, in which all pages are freed, use the result of {@code run()}.
 *
 * <p>Instances are immutable: each option returns a copy.
 */
@API(status = API.Status.MAINTAINED, since = "1.0")
public final class LockstepChains implements Arbitrary<ActionChain<Twin>> {
    /**
     * The label of the jqwik statistics that count steps. A step that took effect is counted under the name of its
     * operation. Any other step is counted as "(rejected)".
     */
    public static final String OPERATIONS = "operations";

    /** The label of the jqwik statistics that count chains by preset. */
    public static final String PRESETS = "presets";

    final Design design;

    final List<Preset> requestedPresets;

    final List<Preset> presets;

    Predicate<Op> allowed = _ -> true;
    Compare compare;
    Path reports = FailureReport.DEFAULT_DIRECTORY;

    int maxSteps = Integer.MAX_VALUE;
    boolean requiresFullCoverage;

    /**
     * The actions of {@link #withAction}, with their weights. Each is a {@code CountedUserAction}. The type does not
     * say so, because the API's javadoc is built without that internal class.
     */
    List<Tuple2<Integer, Action<Twin>>> userActions = List.of();

    /**
     * Set if another test, such as {@link LockstepContract#searchAgrees}, checks that enough of the design was tested.
     */
    boolean leavesCoverageToSearch;

    boolean isRestricted;

    /**
     * Only built-in designs are tested with calls on whole ranges, which exist to test pagetwin's own optimised loops.
     */
    boolean isBuiltIn;

    /** Whether some chains begin with an {@code Opening}, have tiny thresholds, and try each rejected step. */
    boolean usesOpenings;

    /** Whether each chain begins with the steps of a seeded bug's counterexample. */
    boolean startsInRareStates;

    private LockstepChains(Design design, List<Preset> requestedPresets) {
        this.compare = Designs.defaultComparison(design);
        this.design = design;
        this.requestedPresets = requestedPresets;
        this.presets = DesignPresets.supportedBy(requestedPresets, design);
    }

    /**
     * Chains for your design. pagetwin's own implementation supplies the core mm code, which calls the methods of your
     * class.
     *
     * @param design a public class with a public constructor without arguments
     * @param presets combinations of features such as {@code swapoff+mremap}, or names from
     *     {@code pagetwin list presets}; without any, all presets of {@code pagetwin check} are used
     * @throws BadInput if the design cannot be created, or a preset is unknown, or none applies
     */
    public static LockstepChains of(Class<? extends DesignHooks> design, String... presets) {
        return of(design, List.of(), presets);
    }

    /**
     * Chains for your design with parameters, as in {@code of(Pool.class, List.of(8, true))}. A counterexample records
     * them.
     *
     * @param parameters the arguments of a public constructor: booleans, numbers, enum constants, or strings of
     *     letters, digits and {@code _.+-}
     * @param presets as for {@link #of(Class, String...)}
     * @throws BadInput if the design cannot be created with these parameters, or a preset is unknown, or none applies
     */
    public static LockstepChains of(Class<? extends DesignHooks> design, List<?> parameters, String... presets) {
        return inPresets(load(design, parameters), presets);
    }

    /**
     * Chains for a design that is built into pagetwin. By default, some of these chains run on larger machines and make
     * calls on whole ranges of pages, to test the implementation's optimised loops. There are no such chains if you
     * name presets or restrict the operations.
     *
     * @param design a name from {@code pagetwin list designs}; {@code mte} is pagetwin's default implementation
     * @throws BadInput if the design or a preset is unknown, or no preset applies
     */
    public static LockstepChains of(String design, String... presets) {
        Design named = Designs.named(design);
        if (named == null) {
            List<String> names = Designs.ALL.stream().map(Design::name).toList();
            throw BadInput.unknown("design", design, "a built-in design", names, "list designs");
        }
        return ofBuiltIn(named, presets);
    }

    /**
     * Chains for a seeded bug. Its design is compared with the specification as strictly as the original design is.
     *
     * @throws BadInput if a preset is unknown, or none applies
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public static LockstepChains of(SeededBug bug, String... presets) {
        // Find the original design by name, since a faulty variant usually keeps the name of its original. If no
        // built-in design has that name, the variant stands in for the original.
        Design original = Objects.requireNonNullElse(Designs.named(bug.design().name()), bug.design());
        return ofBuiltIn(bug.design(), presets).comparing(Designs.defaultComparison(original));
    }

    static LockstepChains ofBuiltIn(Design design, String... presets) {
        LockstepChains chains = inPresets(design, presets);
        chains.isBuiltIn = true;
        return chains;
    }

    private static LockstepChains inPresets(Design design, String... names) {
        List<Preset> requestedPresets = PresetSelection.expandNames("preset", List.of(names));
        return new LockstepChains(design, requestedPresets);
    }

    /**
     * Uses only these operations.
     *
     * @param names operations such as {@code reclaim.unmap}, or kernel paths such as {@code reclaim}. A path stands for
     *     all operations that belong to it
     * @throws BadInput if a name is unknown, or the presets and earlier restrictions allow none of its steps
     */
    public LockstepChains only(String... names) {
        for (String name : names) {
            Set<OpKind> kinds = kindsNamed(name);
            if (kinds.stream().noneMatch(this::allowsAnyStepOf)) {
                throw new BadInput("operation: found '" + name
                        + "', expected one that the presets and earlier restrictions allow");
            }
        }
        Set<OpKind> kinds = kindsNamed(names);
        return where(op -> kinds.contains(Ops.kindOf(op)));
    }

    /**
     * Leaves out these operations or kernel paths, named as for {@link #only}.
     *
     * @throws BadInput if a name is unknown
     */
    public LockstepChains without(String... names) {
        Set<OpKind> kinds = kindsNamed(names);
        return where(op -> !kinds.contains(Ops.kindOf(op)));
    }

    /**
     * Uses only the steps that meet the condition. For example, {@code op -> !(op instanceof Mmap mmap) || mmap.mte()}
     * forbids an mmap without tags, and allows all other steps.
     */
    public LockstepChains where(Predicate<Op> condition) {
        LockstepChains copy = copy();
        copy.isRestricted = true;
        // Unwrap a Raced, so that the user's condition need not know about races.
        copy.allowed = allowed.and(op -> condition.test(Raced.withoutRace(op)));
        return copy;
    }

    /**
     * Cuts each chain off after this number of steps. Without a limit, a chain has about 120 steps, and a run of
     * {@link LockstepContract} on a machine of real size has thousands of steps.
     *
     * @throws BadInput if {@code steps} is not positive
     */
    public LockstepChains withMaxSteps(int steps) {
        if (steps < 1) {
            throw new BadInput("withMaxSteps: found " + steps + ", expected at least 1");
        }
        LockstepChains copy = copy();
        copy.maxSteps = steps;
        return copy;
    }

    /**
     * Makes the property fail if an allowed operation never took effect, or if no chain ran in a preset that you have
     * named. Without this option, one operation and one preset are enough. All chains of a property count together.
     */
    public LockstepChains withFullCoverage() {
        LockstepChains copy = copy();
        copy.requiresFullCoverage = true;
        return copy;
    }

    /**
     * Adds an action of your own. The steps that it takes with {@link Twin#step} are checked and recorded like all
     * other steps, but {@link #only}, {@link #without}, {@link #where} and {@link #withMaxSteps} do not restrict them.
     * Each chain may have a machine of another size, so take the ids of processes and pages from
     * {@code twin.machine().bounds()}. jqwik may remove earlier actions, so expect any state. The property fails if the
     * action never runs.
     *
     * @param weight how often jqwik picks the action, relative to the other actions. For comparison, a single step has
     *     the weight 30, and "swap out" has the weight 10
     * @throws BadInput if the weight is not positive, or the action is neither dependent nor independent
     */
    public LockstepChains withAction(int weight, Action<Twin> action) {
        if (weight < 1) {
            throw new BadInput("withAction: found the weight " + weight + ", expected at least 1");
        }
        LockstepChains copy = copy();
        copy.userActions = new ArrayList<>(userActions);
        String name = "action " + (userActions.size() + 1) + " of withAction for " + design.name();
        copy.userActions.add(Tuple.of(weight, CountedUserAction.of(name, action)));
        return copy;
    }

    /**
     * Returns chains that compare all internal state. Such chains also fail where the design behaves correctly, but
     * differently from pagetwin's own implementation.
     */
    public LockstepChains strict() {
        return comparing(Compare.STATE);
    }

    Compare compare() {
        return compare;
    }

    LockstepChains comparing(Compare comparison) {
        LockstepChains copy = copy();
        copy.compare = comparison;
        return copy;
    }

    /**
     * Writes the counterexample and its HTML report to this directory. The default is {@code target/pagetwin}, or
     * {@code build/pagetwin} under Gradle.
     */
    public LockstepChains reportingTo(Path directory) {
        LockstepChains copy = copy();
        copy.reports = directory;
        return copy;
    }

    LockstepChains leavingCoverageToSearch() {
        LockstepChains copy = copy();
        copy.leavesCoverageToSearch = true;
        return copy;
    }

    private LockstepChains copy() {
        LockstepChains copy = new LockstepChains(design, requestedPresets);
        copy.userActions = userActions;
        copy.leavesCoverageToSearch = leavesCoverageToSearch;
        copy.isRestricted = isRestricted;
        copy.isBuiltIn = isBuiltIn;
        copy.usesOpenings = usesOpenings;
        copy.startsInRareStates = startsInRareStates;
        copy.allowed = allowed;
        copy.compare = compare;
        copy.reports = reports;
        copy.maxSteps = maxSteps;
        copy.requiresFullCoverage = requiresFullCoverage;
        return copy;
    }

    /** @throws BadInput if the restrictions leave no operation */
    @Override
    public RandomGenerator<ActionChain<Twin>> generator(int genSize) {
        for (Tuple2<Integer, Action<Twin>> weightAndAction : userActions) {
            CountedUserAction action = (CountedUserAction) weightAndAction.get2();
            // Make the property fail at its end if this action has never run.
            ChainStatistics.current().requirements().requireAction(action);
        }
        return new TestSetup(this).generator(genSize);
    }

    @Override
    public EdgeCases<ActionChain<Twin>> edgeCases(int maxEdgeCases) {
        return EdgeCases.none();
    }

    boolean allowsAnyStepOf(OpKind kind) {
        for (Preset preset : presets) {
            if (preset.enables(kind)) {
                List<Op> ops = kind.all(preset.bounds(), (arg, value) -> preset.enables(kind, arg, value));
                if (ops.stream().anyMatch(allowed)) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * Loads a design for a test base class, such as {@link LockstepContract}.
     *
     * @throws BadInput if the class is no usable design
     */
    @API(status = API.Status.INTERNAL, since = "4.0")
    public static Design load(Class<? extends DesignHooks> design, List<?> parameters) {
        try {
            return UserDesign.of(design, parameters);
        } catch (DesignException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }

    private static Set<OpKind> kindsNamed(String... names) {
        Set<OpKind> kinds = new HashSet<>();
        for (String name : names) {
            List<OpKind> named = Ops.KINDS.stream()
                    .filter(kind -> kind.name().equals(name) || kind.codePath().equals(name))
                    .toList();
            if (named.isEmpty()) {
                List<String> known = Ops.KINDS.stream().map(OpKind::name).toList();
                throw BadInput.unknown("operation", name, "an operation or a kernel path", known, "list operations");
            }
            kinds.addAll(named);
        }
        return kinds;
    }
}
