package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.random.generate.RejectionRanks;
import dev.pagetwin.checker.model.random.generate.Weights;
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
import java.util.function.Predicate;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.Tuple;
import net.jqwik.api.Tuple.Tuple2;

/**
 * Generates the random operations and addresses for the test actions in {@link MmActions}. Each generator is a jqwik
 * {@link Arbitrary}, and draws only values that fit the specification's current state, the {@code Machine m}. A method
 * returns an empty {@code Optional} if no value fits.
 *
 * <p>An <em>operation</em> is one atomic action of the kernel with all its arguments, such as "write back page 3". Its
 * <em>kind</em> is "write back". An operation is <em>enabled</em> if its precondition holds.
 *
 * <p>This class avoids {@link Arbitrary#flatMap}, which works only in jqwik's own threads. These generators also run in
 * other threads, such as the thread in which pagetwin watches a test for hangs.
 */
final class MmArbitraries {
    /**
     * An operation is drawn this many times as often as its variants that inject a failure, such as a failed
     * allocation.
     */
    private static final int SUCCESSES_PER_FAILURE = 5;

    /**
     * In a race, another CPU uses a PTE just before an operation accesses that PTE for the nth time. This is the
     * largest n that is drawn, since few operations access a PTE more often.
     */
    private static final int MAX_PTE_ACCESSES = 4;

    /** Caches all operations of each preset, with one inner list for each kind. Listing them is slow. */
    private static final Map<Preset, List<List<Op>>> OPS_BY_PRESET = new ConcurrentHashMap<>();

    /** Whether the preset lets another CPU use a PTE in the middle of an operation. */
    private final boolean hasRaces;

    /**
     * The operations to draw from, in groups with a weight each. A kind of operation has up to two groups: its ordinary
     * operations, and its operations that inject a failure.
     */
    private final List<Tuple2<Integer, List<Op>>> weightedGroups = new ArrayList<>();

    /** A load or store, which may first have to fault its page in. */
    record Access(MmId mm, Va va, Op op) {}

    /**
     * @param preset the size of the machine, and the operations that it has
     * @param allowed the operations that the user allows
     */
    MmArbitraries(Preset preset, Predicate<Op> allowed) {
        hasRaces = preset.hasRaces();
        // The alphabet of a preset is all its operations, with one list for each kind.
        for (List<Op> opsOfKind : OPS_BY_PRESET.computeIfAbsent(preset, Preset::alphabet)) {
            List<Op> allowedOps = opsOfKind.stream().filter(allowed).toList();
            List<Op> ordinaryOps = allowedOps.stream()
                    .filter(op -> !Weights.injectsFailure(op))
                    .toList();
            List<Op> failingOps =
                    allowedOps.stream().filter(Weights::injectsFailure).toList();
            addGroup(SUCCESSES_PER_FAILURE, ordinaryOps);
            addGroup(/* factor= */ 1, failingOps);
        }
    }

    /** Adds a group of operations of one kind, unless it is empty. Its weight is the kind's weight times the factor. */
    private void addGroup(int factor, List<Op> ops) {
        if (!ops.isEmpty()) {
            weightedGroups.add(Tuple.of(factor * Weights.defaultWeight(Ops.kindOf(ops.get(0))), ops));
        }
    }

    /**
     * Draws an operation that meets the condition. It first draws a group that has such an operation, and then an
     * operation from that group. So a kind is not more likely just because it has many possible arguments.
     */
    private Optional<Arbitrary<Op>> opsMatching(Predicate<Op> condition) {
        // get2() is the list of operations in a (weight, operations) pair.
        boolean hasMatch =
                weightedGroups.stream().anyMatch(group -> group.get2().stream().anyMatch(condition));
        if (!hasMatch) {
            return Optional.empty();
        }
        // Draw groups until a group has a match. The filter may retry without limit, since such a group exists.
        Arbitrary<List<Op>> matchingGroup = Arbitraries.frequency(weightedGroups)
                .filter(/* maxMisses= */ Integer.MAX_VALUE, ops -> ops.stream().anyMatch(condition));
        // The index is drawn before the number of matches is known. So draw a large number, and reduce it with %.
        Arbitrary<Integer> anyIndex = uniformBetween(0, Integer.MAX_VALUE);
        return Optional.of(Combinators.combine(matchingGroup, anyIndex).as((ops, index) -> {
            List<Op> matching = ops.stream().filter(condition).toList();
            return matching.get(index % matching.size());
        }));
    }

    /** Draws an enabled operation. {@code op.guard(m)} is null for those, and is otherwise the reason for rejection. */
    Optional<Arbitrary<Op>> enabledOps(Machine m) {
        return opsMatching(op -> op.guard(m) == null);
    }

    /**
     * Draws an operation that the specification rejects. {@link RejectionRanks#rank} rates how much a rejection is
     * worth testing: a missing process rates low, and a lock that another task holds rates high.
     *
     * @param minInterest the lowest rank to draw
     */
    Optional<Arbitrary<Op>> rejectedOps(Machine m, int minInterest) {
        return opsMatching(op -> RejectionRanks.rank(op.guard(m)) >= minInterest);
    }

    /** Draws an enabled operation together with a race: another CPU uses a present PTE during the operation. */
    Optional<Arbitrary<Raced>> racedOps(Machine m) {
        Optional<Arbitrary<Address>> mappedAddresses =
                addresses(m, at -> hasRaces && m.mm(at.mm()).present(at.va()) != null);
        if (mappedAddresses.isEmpty()) {
            return Optional.empty();
        }
        // In three of four cases, the race comes just before the operation writes the PTE, and otherwise before a read.
        // A race before a write finds the most bugs, since it makes every earlier read of the PTE stale.
        Arbitrary<Boolean> beforeWrite = Arbitraries.frequency(Tuple.of(3, true), Tuple.of(1, false));
        Arbitrary<PteRace> races = Combinators.combine(
                        mappedAddresses.get(), beforeWrite, uniformBetween(1, MAX_PTE_ACCESSES))
                .as((at, isBeforeWrite, accessNumber) ->
                        new PteRace(accessTo(m, at), at.mm(), at.va(), isBeforeWrite, accessNumber));
        return enabledOps(m).map(ops -> Combinators.combine(ops, races).as(Raced::new));
    }

    /**
     * Draws an enabled operation in which the implementation's first or second trylock fails, as if another CPU held
     * the lock.
     */
    Optional<Arbitrary<Raced>> opsWithBusyLock(Machine m) {
        return enabledOps(m)
                .map(ops -> Combinators.combine(ops, Arbitraries.of(1, 2))
                        .as((op, failingTrylock) -> new Raced(op, new LockRace(failingTrylock))));
    }

    /**
     * Chooses the other CPU's access so that it changes the PTE if possible: a store makes a clean PTE dirty, and a
     * load makes an old PTE young. For any other PTE, the access is a read by GUP-fast, which walks the page table
     * without locks.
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
        Arbitrary<Integer> granules = uniformBetween(0, m.bounds().granules() - 1);
        int highestTag = m.bounds().tags() - 1;
        Arbitrary<Integer> tags = uniformBetween(Math.min(1, highestTag), highestTag);
        Arbitrary<Boolean> isHeap = Arbitraries.of(true, false);
        return addresses(m, at -> vma(m, at).mte() && vma(m, at).prot().writable())
                .map(addresses ->
                        Combinators.combine(addresses, granules, tags, isHeap).as(MmArbitraries::tagStore));
    }

    private static Access tagStore(Address at, int granule, int tag, boolean isHeap) {
        // Stg, named after arm64's instruction, stores the tag of one granule (the tagged unit of a page).
        // TagHeap divides the page into objects, and tags each object. It needs no granule, so the drawn granule is
        // reused to choose the number of objects, which must be at least two.
        Op store = isHeap && granule > 0
                ? new TagHeap(at.mm(), at.va(), /* objects= */ granule + 1, tag)
                : new Stg(at.mm(), at.va(), granule, tag);
        return access(at, store);
    }

    /** Draws a store of data. The value is the highest possible, so that it differs from the zero of a new page. */
    Optional<Arbitrary<Access>> dataStores(Machine m) {
        int highestValue = m.bounds().data() - 1;
        return addresses(m, at -> vma(m, at).prot().writable())
                .map(addresses -> addresses.map(at -> access(at, new Store(at.mm(), at.va(), highestValue))));
    }

    /** Draws a load from a readable address that has no present PTE. */
    Optional<Arbitrary<Access>> faultingLoads(Machine m) {
        return addresses(m, at -> vma(m, at).prot().readable() && m.mm(at.mm()).present(at.va()) == null)
                .map(addresses -> addresses.map(at -> access(at, new Load(at.mm(), at.va()))));
    }

    /**
     * Draws a failure to allocate memory for saved tags: which allocation fails (the first to the fourth), and whether
     * all later allocations fail too.
     */
    static Arbitrary<Op.Alloc> failingAllocations() {
        return Combinators.combine(Arbitraries.of(1, 2, 3, 4), Arbitraries.of(true, false))
                .as(Op.Alloc::new);
    }

    /** Draws an address of any process that lies in a VMA and meets the condition. */
    static Optional<Arbitrary<Address>> addresses(Machine m, Predicate<Address> condition) {
        List<Address> matching = new ArrayList<>();
        m.mms().forEach((mm, space) -> space.vmas().keys().forEach(va -> matching.add(new Address(mm, va))));
        matching.removeIf(condition.negate());
        return matching.isEmpty() ? Optional.empty() : Optional.of(Arbitraries.of(matching));
    }

    /** Draws an integer uniformly. By default, jqwik would prefer small values. */
    static Arbitrary<Integer> uniformBetween(int min, int max) {
        return Arbitraries.integers().between(min, max).withDistribution(RandomDistribution.uniform());
    }

    private static Access access(Address at, Op op) {
        return new Access(at.mm(), at.va(), op);
    }

    private static Vma vma(Machine m, Address at) {
        return m.mm(at.mm()).vmas().at(at.va());
    }
}
