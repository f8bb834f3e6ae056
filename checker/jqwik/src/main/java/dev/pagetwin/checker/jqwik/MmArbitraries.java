package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.Weights;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.core.TaggedSwap.Address;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.access.TagHeap;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.LockRace;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.Tuple;
import net.jqwik.api.Tuple.Tuple2;

/**
 * The random generators, which jqwik calls arbitraries, behind {@link MmActions}. They draw the machine of a chain, and
 * operations and addresses that fit the current state. A method returns an empty {@code Optional} if the state offers
 * nothing to draw. An operation is enabled if the specification's guard accepts it.
 *
 * <p>Dependent draws avoid {@link Arbitrary#flatMap}, which works only in jqwik's own threads. A chain must also run in
 * the watchdog's thread, or from {@code sample()}.
 */
final class MmArbitraries {
    /**
     * An operation is drawn this many times as often as its variants that inject a failure, such as a failed
     * allocation.
     */
    private static final int SUCCESSES_PER_FAILURE = 5;

    /**
     * A racing access comes before the step's nth access to the PTE. This is the largest n, as few steps make more
     * accesses.
     */
    private static final int MAX_PTE_ACCESSES = 4;

    /** The base weight of a preset. See {@link #presets}. */
    private static final int PRESET_WEIGHT = 100;

    /** Caches all operations of each preset, with one inner list for each kind. Listing them is slow. */
    private static final Map<Preset, List<List<Op>>> OPS_BY_PRESET = new ConcurrentHashMap<>();

    private final boolean hasRaces;

    /**
     * The operations to draw from, in groups with a weight each. A kind of operation has up to two groups: its ordinary
     * operations, and its operations that inject a failure.
     */
    private final List<Tuple2<Integer, List<Op>>> kinds = new ArrayList<>();

    /** A load or store, which may first have to fault its page in. */
    record Access(MmId mm, Va va, Op op) {}

    MmArbitraries(Preset preset, Predicate<Op> allowed) {
        hasRaces = preset.hasRaces();
        for (List<Op> kind : OPS_BY_PRESET.computeIfAbsent(preset, Preset::alphabet)) {
            addKind(
                    SUCCESSES_PER_FAILURE,
                    kind.stream()
                            .filter(allowed.and(op -> !Weights.injectsFailure(op)))
                            .toList());
            addKind(
                    /* factor= */ 1,
                    kind.stream().filter(allowed.and(Weights::injectsFailure)).toList());
        }
    }

    /**
     * Draws a preset, which is a named machine size with a set of operations. Each preset starts with
     * {@link #PRESET_WEIGHT}. For each operation, the same amount is then shared out among the small presets that have
     * this operation. A preset with a rare operation thus comes up often enough. If the design only stores the tags of
     * swapped-out pages, the weight of presets that swap is doubled.
     */
    static Arbitrary<Preset> presets(List<Preset> presets, Design design) {
        Map<String, Long> smallPresetsByOperation = presets.stream()
                .filter(Preset::isTiny)
                .flatMap(preset -> preset.operations().stream())
                .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
        List<Tuple2<Integer, Preset>> weighted = new ArrayList<>();
        for (Preset preset : presets) {
            long weight = PRESET_WEIGHT;
            if (preset.isTiny()) {
                weight += preset.operations().stream()
                        .mapToLong(name -> PRESET_WEIGHT / smallPresetsByOperation.getOrDefault(name, 1L))
                        .sum();
            }
            if (design.isStore() && preset.swapsOut()) {
                weight *= 2;
            }
            weighted.add(Tuple.of((int) weight, preset));
        }
        return Arbitraries.frequency(weighted);
    }

    /**
     * The machines of a preset for a design: with more or fewer granules and tags, and on each of the design's CPUs.
     */
    static Arbitrary<Preset> variants(Preset preset, Design design) {
        return Combinators.combine(
                        Arbitraries.of(DesignPresets.forRandomRuns(preset, design)), Arbitraries.of(design.cpus()))
                .as((variant, cpu) -> variant.runsOnAnyCpu() ? variant.on(cpu) : variant);
    }

    private void addKind(int factor, List<Op> ops) {
        if (!ops.isEmpty()) {
            kinds.add(Tuple.of(factor * Weights.of(Ops.kindOf(ops.get(0))), ops));
        }
    }

    /**
     * Draws an operation that meets the condition. It first draws a kind that has such an operation, and then an
     * operation of that kind. So a kind is not more likely just because it has many possible arguments.
     */
    private Optional<Arbitrary<Op>> ops(Predicate<Op> condition) {
        // get2() is the list of operations in a (weight, operations) pair.
        if (kinds.stream().noneMatch(kind -> kind.get2().stream().anyMatch(condition))) {
            return Optional.empty();
        }
        // The filter may retry without limit, since some kind is known to match. The index is drawn before the number
        // of matches is known, so it is a large number that is reduced with % afterwards.
        Arbitrary<List<Op>> kind = Arbitraries.frequency(kinds)
                .filter(Integer.MAX_VALUE, ops -> ops.stream().anyMatch(condition));
        return Optional.of(
                Combinators.combine(kind, between(0, Integer.MAX_VALUE)).as((ops, index) -> {
                    List<Op> matching = ops.stream().filter(condition).toList();
                    return matching.get(index % matching.size());
                }));
    }

    Optional<Arbitrary<Op>> enabledOps(Machine m) {
        return ops(op -> op.guard(m) == null);
    }

    /** Rejected operations, for a reason with at least this {@link Weights#interest}. */
    Optional<Arbitrary<Op>> rejectedOps(Machine m, int minInterest) {
        return ops(op -> Weights.interest(op.guard(m)) >= minInterest);
    }

    /** An enabled operation, with another CPU's access to a present PTE at some moment of it. */
    Optional<Arbitrary<Raced>> racedOps(Machine m) {
        Optional<Arbitrary<Address>> present =
                addresses(m, at -> hasRaces && m.mm(at.mm()).present(at.va()) != null);
        if (present.isEmpty()) {
            return Optional.empty();
        }
        // A race just before a write finds the most bugs: it makes every earlier read of the PTE stale.
        Arbitrary<Boolean> beforeWrite = Arbitraries.frequency(Tuple.of(3, true), Tuple.of(1, false));
        Arbitrary<PteRace> races = Combinators.combine(present.get(), beforeWrite, between(1, MAX_PTE_ACCESSES))
                .as((at, isWrite, number) -> new PteRace(accessTo(m, at), at.mm(), at.va(), isWrite, number));
        return enabledOps(m).map(ops -> Combinators.combine(ops, races).as(Raced::new));
    }

    /** An enabled operation, in which the first or the second trylock fails. */
    Optional<Arbitrary<Raced>> opsWithBusyLock(Machine m) {
        return enabledOps(m)
                .map(ops -> Combinators.combine(ops, Arbitraries.of(1, 2))
                        .as((op, number) -> new Raced(op, new LockRace(number))));
    }

    /**
     * Chooses the other CPU's access so that it changes the PTE if possible: a store makes a clean PTE dirty, and a
     * load makes an old PTE young. For any other PTE, the access is a read by GUP-fast.
     */
    private static RacingAccess accessTo(Machine m, Address at) {
        Pte.Present pte = m.mm(at.mm()).presentAt(at.va());
        if (pte.prot().writable() && !pte.dirty()) {
            return RacingAccess.STORE;
        }
        return pte.age() == AccessFlag.YOUNG ? RacingAccess.GUP : RacingAccess.LOAD;
    }

    /**
     * Draws a store of tags to a writable MTE mapping: either one tag, or tags for a whole page as a heap allocator
     * sets them. The tag is nonzero, unless 0 is the only tag value of the machine.
     */
    Optional<Arbitrary<Access>> tagStores(Machine m) {
        Arbitrary<Integer> granules = between(0, m.bounds().granules() - 1);
        Arbitrary<Integer> tags =
                between(Math.min(1, m.bounds().tags() - 1), m.bounds().tags() - 1);
        return addresses(m, at -> vma(m, at).mte() && vma(m, at).prot().writable())
                .map(addresses -> Combinators.combine(addresses, granules, tags, Arbitraries.of(true, false))
                        .as(MmArbitraries::tagStore));
    }

    private static Access tagStore(Address at, int granule, int tag, boolean isHeap) {
        // For a heap, the drawn granule only serves to choose the number of objects in the page.
        Op store = isHeap && granule > 0
                ? new TagHeap(at.mm(), at.va(), /* objects= */ granule + 1, tag)
                : new Stg(at.mm(), at.va(), granule, tag);
        return access(at, store);
    }

    /** Draws a store of data. The value is the highest possible, so that it differs from the zero of a new page. */
    Optional<Arbitrary<Access>> dataStores(Machine m) {
        return addresses(m, at -> vma(m, at).prot().writable())
                .map(addresses -> addresses.map(
                        at -> access(at, new Store(at.mm(), at.va(), m.bounds().data() - 1))));
    }

    /** Draws a load from a readable address that has no present PTE. */
    Optional<Arbitrary<Access>> faultingLoads(Machine m) {
        return addresses(m, at -> vma(m, at).prot().readable() && m.mm(at.mm()).present(at.va()) == null)
                .map(addresses -> addresses.map(at -> access(at, new Load(at.mm(), at.va()))));
    }

    /** Draws which of the first four allocations for saved tags fails, and whether all later allocations fail too. */
    static Arbitrary<Op.Alloc> failingAllocations() {
        return Combinators.combine(Arbitraries.of(1, 2, 3, 4), Arbitraries.of(true, false))
                .as(Op.Alloc::new);
    }

    /** The matching addresses that lie in a VMA. */
    static Optional<Arbitrary<Address>> addresses(Machine m, Predicate<Address> condition) {
        List<Address> matching = new ArrayList<>();
        m.mms().forEach((mm, space) -> space.vmas().keys().forEach(va -> matching.add(new Address(mm, va))));
        matching.removeIf(condition.negate());
        return matching.isEmpty() ? Optional.empty() : Optional.of(Arbitraries.of(matching));
    }

    static Arbitrary<Integer> between(int min, int max) {
        return Arbitraries.integers().between(min, max).withDistribution(RandomDistribution.uniform());
    }

    private static Access access(Address at, Op op) {
        return new Access(at.mm(), at.va(), op);
    }

    private static Vma vma(Machine m, Address at) {
        return m.mm(at.mm()).vmas().at(at.va());
    }
}
