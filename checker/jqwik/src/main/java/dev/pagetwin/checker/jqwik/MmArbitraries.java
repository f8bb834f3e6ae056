package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.random.generate.RejectionRanks;
import dev.pagetwin.checker.model.random.generate.Weights;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.core.TaggedSwap.Address;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.id.Rejection;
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
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.Tuple;
import net.jqwik.api.Tuple.Tuple2;

/**
 * Draws operations and addresses that fit the specification's current state. A method returns an empty {@code Optional}
 * if no value fits.
 *
 * <p>Avoids {@link Arbitrary#flatMap}, which works only in jqwik's own threads, because pagetwin also draws in others.
 */
final class MmArbitraries {
    /**
     * In a race, another CPU uses a PTE just before an operation's nth read or nth write of that PTE. This is the
     * largest n that is drawn. For GUP-fast, n is counted differently: see {@link PteRace}.
     */
    private static final int MAX_PTE_ACCESSES = 4;

    private final boolean hasRaces;

    private final WeightedOps operations;

    record Access(MmId mm, Va va, Op op) {}

    MmArbitraries(Preset preset, Predicate<Op> allowed) {
        hasRaces = preset.hasRaces();
        operations = new WeightedOps(preset, allowed);
    }

    // ---- Any operation

    Optional<Arbitrary<Op>> enabledOps(Machine m) {
        return operations.matching(op -> op.guard(m) == null);
    }

    /**
     * {@link RejectionRanks#rank} rates how much a rejection is worth testing: a missing process rates low, and a
     * writeback in progress rates high.
     */
    Optional<Arbitrary<Op>> rejectedOps(Machine m, int minRank) {
        return operations.matching(op -> RejectionRanks.rank(op.guard(m)) >= minRank);
    }

    // ---- Operations that race with another CPU

    Optional<Arbitrary<Raced>> racedOps(Machine m) {
        Optional<Arbitrary<Address>> mappedAddresses = addresses(m, at -> hasRaces && isPresent(m, at));
        if (mappedAddresses.isEmpty()) {
            return Optional.empty();
        }
        Arbitrary<PteRace> races = pteRaces(m, mappedAddresses.get());
        return enabledOps(m).map(ops -> Combinators.combine(ops, races).as(Raced::new));
    }

    private static Arbitrary<PteRace> pteRaces(Machine m, Arbitrary<Address> mappedAddresses) {
        // A race before a write finds the most bugs, since it makes every earlier read of the PTE stale.
        Arbitrary<Boolean> beforeWrite = Arbitraries.frequency(Tuple.of(3, true), Tuple.of(1, false));
        Arbitrary<Integer> accessNumbers = uniformBetween(1, MAX_PTE_ACCESSES);
        return Combinators.combine(mappedAddresses, beforeWrite, accessNumbers)
                .as((at, isBeforeWrite, accessNumber) ->
                        new PteRace(accessByOtherCpu(m, at), at.mm(), at.va(), isBeforeWrite, accessNumber));
    }

    /**
     * Draws an enabled operation in which the implementation's first or second trylock fails, as if another CPU held
     * the lock.
     */
    Optional<Arbitrary<Raced>> opsWithBusyLock(Machine m) {
        Arbitrary<Integer> failingTrylocks = Arbitraries.of(1, 2);
        return enabledOps(m)
                .map(ops -> Combinators.combine(ops, failingTrylocks)
                        .as((op, failingTrylock) -> new Raced(op, new LockRace(failingTrylock))));
    }

    /**
     * Chooses the other CPU's access so that it changes the PTE if possible: a store makes a clean PTE dirty, and a
     * load makes an old PTE young. For any other PTE, the access is a read by GUP-fast.
     */
    private static RacingAccess accessByOtherCpu(Machine m, Address at) {
        Pte.Present pte = m.mm(at.mm()).presentAt(at.va());
        if (pte.prot().writable() && !pte.dirty()) {
            return RacingAccess.STORE;
        }
        return pte.age() == AccessFlag.YOUNG ? RacingAccess.GUP : RacingAccess.LOAD;
    }

    // ---- Loads and stores

    /**
     * Draws a store of tags to a writable MTE mapping: either one tag, or tags for a whole page as a heap allocator
     * sets them. The drawn tag, which is the highest for a whole page, is nonzero unless the machine has only tag 0.
     */
    Optional<Arbitrary<Access>> tagStores(Machine m) {
        Arbitrary<Integer> granules = uniformBetween(0, m.bounds().granules() - 1);
        int highestTag = m.bounds().tags() - 1;
        Arbitrary<Integer> tags = uniformBetween(Math.min(1, highestTag), highestTag);
        Arbitrary<Boolean> prefersWholePage = Arbitraries.of(true, false);
        return addresses(m, at -> vma(m, at).mte() && vma(m, at).prot().writable())
                .map(addresses -> Combinators.combine(addresses, granules, tags, prefersWholePage)
                        .as(MmArbitraries::tagStore));
    }

    private static Access tagStore(Address at, int granule, int tag, boolean prefersWholePage) {
        // A store to the whole page needs no granule, so the drawn number is reused to choose the number of objects.
        int objects = granule + 1;
        if (prefersWholePage && objects >= 2) {
            return access(at, new TagHeap(at.mm(), at.va(), objects, tag));
        }
        return access(at, new Stg(at.mm(), at.va(), granule, tag));
    }

    /** Stores the highest value, so that it differs from the zero of a new page. */
    Optional<Arbitrary<Access>> dataStores(Machine m) {
        int highestValue = m.bounds().data() - 1;
        Function<Address, Access> storeTo = at -> access(at, new Store(at.mm(), at.va(), highestValue));
        return addresses(m, at -> vma(m, at).prot().writable()).map(addresses -> addresses.map(storeTo));
    }

    Optional<Arbitrary<Access>> faultingLoads(Machine m) {
        Function<Address, Access> loadFrom = at -> access(at, new Load(at.mm(), at.va()));
        return addresses(m, at -> vma(m, at).prot().readable() && !isPresent(m, at))
                .map(addresses -> addresses.map(loadFrom));
    }

    // ---- Arguments

    static Arbitrary<Op.Alloc> failingAllocations() {
        return Combinators.combine(Arbitraries.of(1, 2, 3, 4), Arbitraries.of(true, false))
                .as(Op.Alloc::new);
    }

    static Optional<Arbitrary<Address>> addresses(Machine m, Predicate<Address> condition) {
        List<Address> matching = new ArrayList<>();
        m.mms().forEach((mm, space) -> space.vmas().keys().forEach(va -> matching.add(new Address(mm, va))));
        matching.removeIf(condition.negate());
        return matching.isEmpty() ? Optional.empty() : Optional.of(Arbitraries.of(matching));
    }

    /** By default, jqwik would prefer small values. */
    static Arbitrary<Integer> uniformBetween(int min, int max) {
        return Arbitraries.integers().between(min, max).withDistribution(RandomDistribution.uniform());
    }

    private static Access access(Address at, Op op) {
        return new Access(at.mm(), at.va(), op);
    }

    private static Vma vma(Machine m, Address at) {
        return m.mm(at.mm()).vmas().at(at.va());
    }

    private static boolean isPresent(Machine m, Address at) {
        return m.mm(at.mm()).present(at.va()) != null;
    }

    /** {@code index} chooses among the operations that one reason forbids. */
    List<Op> oneOpPerRejection(Machine m, int minRank, int index) {
        List<Op> chosen = new ArrayList<>();
        for (Tuple2<Integer, List<Op>> group : operations.weightedGroups) {
            Map<Rejection, List<Op>> byReason = new EnumMap<>(Rejection.class);
            for (Op op : group.get2()) {
                Rejection reason = op.guard(m);
                if (reason != null && RejectionRanks.rank(reason) >= minRank) {
                    byReason.computeIfAbsent(reason, _ -> new ArrayList<>()).add(op);
                }
            }
            byReason.values().forEach(ops -> chosen.add(ops.get(index % ops.size())));
        }
        return chosen;
    }

    /**
     * The allowed operations of a preset, in groups with a weight each. A kind of operation has up to two groups: its
     * ordinary operations, and those that inject a failure, such as a failed allocation. A draw first picks a group,
     * and then an operation in it. So a kind is not more likely just because it has many possible arguments.
     */
    private static final class WeightedOps {
        private static final int SUCCESSES_PER_FAILURE = 5;

        /** Cached, because {@link Preset#alphabet} is slow. */
        private static final Map<Preset, List<List<Op>>> OPS_BY_PRESET = new ConcurrentHashMap<>();

        private final List<Tuple2<Integer, List<Op>>> weightedGroups = new ArrayList<>();

        WeightedOps(Preset preset, Predicate<Op> allowed) {
            for (List<Op> opsOfKind : OPS_BY_PRESET.computeIfAbsent(preset, Preset::alphabet)) {
                List<Op> allowedOps = opsOfKind.stream().filter(allowed).toList();
                List<Op> ordinaryOps = allowedOps.stream()
                        .filter(op -> !Weights.injectsFailure(op))
                        .toList();
                List<Op> failingOps =
                        allowedOps.stream().filter(Weights::injectsFailure).toList();
                if (!ordinaryOps.isEmpty()) {
                    weightedGroups.add(Tuple.of(SUCCESSES_PER_FAILURE * weightOfKind(ordinaryOps), ordinaryOps));
                }
                if (!failingOps.isEmpty()) {
                    weightedGroups.add(Tuple.of(weightOfKind(failingOps), failingOps));
                }
            }
        }

        private static int weightOfKind(List<Op> group) {
            return Weights.defaultWeight(Ops.kindOf(group.get(0)));
        }

        Optional<Arbitrary<Op>> matching(Predicate<Op> condition) {
            Predicate<List<Op>> hasMatch = group -> group.stream().anyMatch(condition);
            if (weightedGroups.stream().map(Tuple2::get2).noneMatch(hasMatch)) {
                return Optional.empty();
            }
            // The filter may retry without limit, since a matching group exists.
            Arbitrary<List<Op>> matchingGroups =
                    Arbitraries.frequency(weightedGroups).filter(/* maxMisses= */ Integer.MAX_VALUE, hasMatch);
            // The index is drawn before the number of matches is known. So draw a large number, and reduce it with %.
            Arbitrary<Integer> anyIndex = uniformBetween(0, Integer.MAX_VALUE);
            return Optional.of(Combinators.combine(matchingGroups, anyIndex).as((group, index) -> {
                List<Op> matches = group.stream().filter(condition).toList();
                return matches.get(index % matches.size());
            }));
        }
    }
}
