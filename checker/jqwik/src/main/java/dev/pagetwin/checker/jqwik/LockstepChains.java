package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.input.CexFiles;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCases;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.Shrinkable;
import net.jqwik.api.state.ActionChain;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * jqwik chains of mm operations. Running a chain applies each operation to the specification and to a design, compares
 * the two, and checks every invariant.
 *
 * <pre>
 * &#64;Property
 * void keepsTags(&#64;ForAll("chains") ActionChain&lt;Twin&gt; chain) { chain.run(); }
 *
 * &#64;Provide
 * Arbitrary&lt;ActionChain&lt;Twin&gt;&gt; chains() { return LockstepChains.of(MyTags.class); }
 * </pre>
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
    private final List<String> notes;
    private Predicate<Op> allowed = op -> true;
    private Compare compare;
    private Path reports = FailureReport.DEFAULT_DIRECTORY;
    private int maxSteps = 150;
    private boolean fullCoverage;
    private boolean knownScenarios;
    private @Nullable List<Operations> operations;

    private LockstepChains(Design design, List<Preset> presets, List<String> notes) {
        this.notes = notes;
        this.compare = Designs.compare(design);
        this.design = design;
        this.presets = presets;
    }

    /**
     * Chains for your design, under the reference's core mm code.
     *
     * @param design a public class with a public constructor without arguments
     * @param presets combinations of features such as {@code swapoff+mremap}, or names from {@code pagetwin list presets};
     *     none for those of {@code pagetwin check}
     * @throws BadInput if the design cannot be created, or a preset is unknown, or none applies
     */
    public static LockstepChains of(Class<? extends DesignHooks> design, String... presets) {
        return applying(load(design), presets);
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
     * Chains for any design, which is compared strictly. Each chain runs in one of the presets, which jqwik chooses.
     *
     * @throws BadInput if there is no preset
     */
    @API(status = API.Status.INTERNAL)
    public static LockstepChains of(Design design, List<Preset> presets) {
        requireSome(presets);
        return new LockstepChains(
                        design,
                        presets.stream()
                                .map(preset -> DesignPresets.fitting(preset, design))
                                .toList(),
                        List.of())
                .strict();
    }

    private static LockstepChains applying(Design design, String... names) {
        List<Preset> asked = PresetSelection.of("preset", List.of(names));
        List<Preset> variants = DesignPresets.applying(asked, design).stream()
                .flatMap(preset -> DesignPresets.forRandomRuns(preset, design).stream())
                .toList();
        List<String> notes = new ArrayList<>(DesignPresets.notes(asked, design));
        notes.addAll(design.notes());
        LockstepChains chains = new LockstepChains(design, variants, notes);
        chains.knownScenarios = names.length == 0;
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
            if (operations().stream().flatMap(ops -> ops.kinds().stream()).noneMatch(kinds::contains)) {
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
        copy.allowed = allowed.and(condition);
        return copy;
    }

    /**
     * Limits the length of a chain; the default is 150 steps. A chain has at least a quarter of the limit.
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
        LockstepChains copy = new LockstepChains(design, presets, notes);
        copy.allowed = allowed;
        copy.compare = compare;
        copy.reports = reports;
        copy.maxSteps = maxSteps;
        copy.fullCoverage = fullCoverage;
        copy.knownScenarios = knownScenarios;
        return copy;
    }

    /** @throws BadInput if the restrictions leave a preset without operations */
    @Override
    public RandomGenerator<ActionChain<Twin>> generator(int genSize) {
        RandomGenerator<Operations> anyPreset = Arbitraries.of(operations()).generator(genSize);
        ChainStatistics statistics = ChainStatistics.CURRENT.get();
        if (statistics != null) {
            statistics.addNotes(notes);
            statistics.addDesign(design);
        }
        if (fullCoverage && statistics != null) {
            operations().forEach(statistics::require);
        }
        return random -> {
            if (statistics != null) {
                statistics.chainDrawn();
            }
            Operations chosen = anyPreset.next(random).value();
            Scenario scenario = new Scenario(design, chosen.preset(), compare, allowed, reports);
            return shrinkable(scenario, chosen.chain(random, maxSteps));
        };
    }

    private static Shrinkable<ActionChain<Twin>> shrinkable(Scenario scenario, List<Op> generated) {
        AtomicReference<@Nullable Object> firstFailure = new AtomicReference<>();
        return new ShrinkableSteps(generated).map(ops -> new TwinChain(scenario, ops, ops != generated, firstFailure));
    }

    /** The steps of pagetwin's counterexamples, which {@code pagetwin check} replays too. None if presets were named. */
    @Override
    public EdgeCases<ActionChain<Twin>> edgeCases(int maxEdgeCases) {
        List<Supplier<Shrinkable<ActionChain<Twin>>>> cases = new ArrayList<>();
        for (Counterexample cex : knownScenarios ? Committed.ALL : List.<Counterexample>of()) {
            List<Op> ops = cex.allSteps().stream().map(Counterexample.Step::op).toList();
            if (cases.size() < maxEdgeCases
                    && design.skipReason(cex.bounds()) == null
                    && ops.size() <= maxSteps
                    && ops.stream().allMatch(allowed)) {
                Preset preset = DesignPresets.fitting(Presets.get(cex.preset()).withBounds(cex.bounds()), design);
                cases.add(() -> shrinkable(new Scenario(design, preset, compare, allowed, reports), ops));
            }
        }
        return EdgeCases.fromSuppliers(cases);
    }

    /** Read on first use. */
    private static final class Committed {
        static final List<Counterexample> ALL = SeededBugs.ALL.stream()
                .map(bug -> CexFiles.read(Counterexamples.bundled()
                                .resolve(bug.category())
                                .resolve(bug.id() + Counterexamples.ENDING))
                        .counterexample())
                .toList();
    }

    private List<Operations> operations() {
        List<Operations> perPreset = operations;
        if (perPreset == null) {
            perPreset = presets.stream()
                    .map(preset -> new Operations(preset, allowed))
                    .toList();
            operations = perPreset;
        }
        return perPreset;
    }

    static Design load(Class<? extends DesignHooks> design) {
        try {
            return UserDesign.of(design);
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
