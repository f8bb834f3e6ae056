package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.random.KnownScenario;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCases;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.state.ActionChain;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * jqwik chains of mm operations. Running a chain applies each operation to the specification and to a design, and compares
 * the two. "What is checked when" in the manual's design.md has the details.
 *
 * <pre>
 * &#64;Property
 * void keepsTags(&#64;ForAll("chains") ActionChain&lt;Twin&gt; chain) { chain.run(); }
 *
 * &#64;Provide
 * Arbitrary&lt;ActionChain&lt;Twin&gt;&gt; chains() { return LockstepChains.of(MyTags.class); }
 * </pre>
 *
 * <p>The tries are the runs of {@code pagetwin check}, in its order. jqwik gives each its seed, and says how many there are.
 *
 * <p>jqwik shrinks a divergence and pagetwin minimises the result. The property's failure names a counterexample file
 * and the command that replays it. That includes the failure of an {@code @Always} method of the design. {@link ActionChain#withInvariant} works
 * too, but writes no file, since {@code pagetwin replay} cannot run your test.
 *
 * <p>Instances are immutable: each option returns a copy.
 */
@API(status = API.Status.MAINTAINED, since = "1.0")
public final class LockstepChains implements Arbitrary<ActionChain<Twin>> {
    /** The label of the jqwik statistics that count steps: by operation if they took effect, else as "(rejected)". */
    public static final String OPERATIONS = "operations";

    /** The label of the jqwik statistics that count chains by preset. */
    public static final String PRESETS = "presets";

    private final Design design;
    private final List<Preset> presets;

    private Predicate<Op> allowed = op -> true;
    private Compare compare;
    private Path reports = FailureReport.DEFAULT_DIRECTORY;
    private int maxSteps = Integer.MAX_VALUE;
    private boolean fullCoverage;
    private @Nullable RunSchedule schedule;

    private LockstepChains(Design design, List<Preset> presets) {
        this.compare = Designs.compare(design);
        this.design = design;
        this.presets = presets;
    }

    /**
     * Chains for your design, under the reference's core mm code.
     *
     * @param design a public class with a public constructor without arguments
     * @param presets combinations of features such as {@code swapoff+mremap}, or names from {@code pagetwin list presets};
     *     none for the whole search of {@code pagetwin check}, with its scenarios and real sizes
     * @throws BadInput if the design cannot be created, or a preset is unknown, or none applies
     */
    public static LockstepChains of(Class<? extends DesignHooks> design, String... presets) {
        return of(design, List.of(), presets);
    }

    /**
     * Chains for your design with parameters, as in {@code of(Pool.class, List.of(8, true))}. A counterexample records them.
     *
     * @param parameters the arguments of a public constructor: booleans, numbers, enum constants, or strings of letters,
     *     digits and {@code _.+-}
     * @param presets as for {@link #of(Class, String...)}
     * @throws BadInput if the design cannot be created with these parameters, or a preset is unknown, or none applies
     */
    public static LockstepChains of(Class<? extends DesignHooks> design, List<?> parameters, String... presets) {
        return applying(load(design, parameters), presets);
    }

    /**
     * Chains for a built-in design.
     *
     * @param design a name from {@code pagetwin list designs}; {@code mte} is the reference
     * @throws BadInput if the design or a preset is unknown, or no preset applies
     */
    public static LockstepChains of(String design, String... presets) {
        Design named = Designs.named(design);
        if (named == null) {
            List<String> names = Designs.ALL.stream().map(Design::name).toList();
            throw BadInput.unknown("design", design, "a built-in design", names, "list designs");
        }
        return applying(named, presets);
    }

    /**
     * Chains for any design, which is compared strictly.
     *
     * @throws BadInput if there is no preset
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public static LockstepChains of(Design design, List<Preset> presets) {
        requireSome(presets);
        return new LockstepChains(design, presets).strict();
    }

    private static LockstepChains applying(Design design, String... names) {
        LockstepChains chains = new LockstepChains(design, PresetSelection.of("preset", List.of(names)));
        // Reports presets that do not apply here, and not at the first try.
        chains.schedule();
        return chains;
    }

    /**
     * Uses only these operations.
     *
     * @param names operations such as {@code reclaim.unmap}, or kernel paths such as {@code reclaim} for all their steps
     * @throws BadInput if a name is unknown, or none of the presets has it
     */
    public LockstepChains only(String... names) {
        for (String name : names) {
            Set<OpKind> kinds = kindsNamed(name);
            if (kinds.stream().noneMatch(this::canTake)) {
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

    /** Uses only the operations that match, such as {@code op -> !(op instanceof Mmap mmap) || mmap.mte()}. */
    public LockstepChains where(Predicate<Op> condition) {
        LockstepChains copy = copy();
        copy.allowed = allowed.and(op -> condition.test(Raced.without(op)));
        return copy;
    }

    /**
     * Cuts each chain off after so many steps. By default most have under 100, and those at real sizes have thousands.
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
     * Makes jqwik's coverage check fail the property if an operation never took effect, or a preset got no chain.
     * Without this, it fails only if no step at all took effect. jqwik counts all chains of a property together.
     */
    public LockstepChains withFullCoverage() {
        LockstepChains copy = copy();
        copy.fullCoverage = true;
        return copy;
    }

    /** Returns chains that also fail where the design keeps its promises, but differs from the reference. */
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

    /** Writes the counterexample and its HTML report to this directory; the default is {@code target/pagetwin}. */
    public LockstepChains reportingTo(Path directory) {
        LockstepChains copy = copy();
        copy.reports = directory;
        return copy;
    }

    private LockstepChains copy() {
        LockstepChains copy = new LockstepChains(design, presets);
        copy.allowed = allowed;
        copy.compare = compare;
        copy.reports = reports;
        copy.maxSteps = maxSteps;
        copy.fullCoverage = fullCoverage;

        return copy;
    }

    /** @throws BadInput if the restrictions leave no operation */
    @Override
    public RandomGenerator<ActionChain<Twin>> generator(int genSize) {
        if (Ops.KINDS.stream().noneMatch(this::canTake)) {
            throw new BadInput("operations: found none that is allowed, expected at least one");
        }
        RunSchedule runs = schedule();
        ChainStatistics statistics = ChainStatistics.CURRENT.get();
        Tries tries = statistics == null ? null : statistics.triesOf(design, presets, runs);
        if (fullCoverage && statistics != null) {
            statistics.require(
                    runs.presets(), Ops.KINDS.stream().filter(this::canTake).toList());
        }
        if (maxSteps < Integer.MAX_VALUE && statistics != null) {
            statistics.addNote("each chain was cut off after " + Phrases.count(maxSteps, "step"));
        }
        return random -> {
            long seed = random.nextLong();
            // A sample outside a property has no place in a sequence of tries.
            int number = tries == null ? random.nextInt(Integer.MAX_VALUE) : tries.numberOf(seed);
            PlannedRun planned = runs.run(number, seed);
            return new DrawnChain(
                    new Scenario(design, planned.preset(), compare, allowed, reports),
                    planned,
                    maxSteps,
                    tries == null ? () -> {} : () -> tries.started(number));
        };
    }

    /** None: jqwik would draw them at random, and the first tries replay each scenario once. */
    @Override
    public EdgeCases<ActionChain<Twin>> edgeCases(int maxEdgeCases) {
        return EdgeCases.none();
    }

    private RunSchedule schedule() {
        RunSchedule known = schedule;
        if (known == null) {
            known = new RunSchedule(
                    design,
                    compare,
                    presets,
                    presets.equals(Presets.forRandomTests()) ? KnownScenario.committed() : List.of());
            schedule = known;
        }
        return known;
    }

    /** Whether a preset has an operation of this kind that the restrictions allow. */
    private boolean canTake(OpKind kind) {
        return schedule().presets().stream()
                .filter(preset -> preset.enables(kind))
                .anyMatch(preset -> kind.all(preset.bounds(), (arg, value) -> preset.enables(kind, arg, value)).stream()
                        .anyMatch(allowed));
    }

    static Design load(Class<? extends DesignHooks> design, List<?> parameters) {
        try {
            return UserDesign.of(design, parameters);
        } catch (DesignException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }

    private static void requireSome(List<?> presets) {
        if (presets.isEmpty()) {
            throw new BadInput("presets: found none, expected at least one; see pagetwin list presets");
        }
    }

    private static Set<OpKind> kindsNamed(String... names) {
        Set<OpKind> kinds = new HashSet<>();
        for (String name : names) {
            List<OpKind> named = Ops.KINDS.stream()
                    .filter(kind -> kind.name().equals(name) || kind.path().equals(name))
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
