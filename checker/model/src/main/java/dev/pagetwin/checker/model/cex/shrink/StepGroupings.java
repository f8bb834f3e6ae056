package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.TagHeap;
import dev.pagetwin.spec.op.access.TagRange;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.eclipse.collections.api.bag.Bag;
import org.eclipse.collections.api.factory.Bags;

/**
 * Ways to divide the steps of a failing run into groups that belong together, so that {@link SizeShrinker} can try to
 * drop many steps at once. Each method returns an array with the group of each step. Groups are numbered from 0.
 *
 * <p>{@code Raced.without(op)} unwraps a step during which another CPU acts, so that its type can be tested.
 */
final class StepGroupings {
    private StepGroupings() {}

    /** The number of groups in the result of one of the other methods. */
    static int countGroups(int[] groupOfStep) {
        return Arrays.stream(groupOfStep).max().orElse(0) + 1;
    }

    /** One group for each step. */
    static int[] byStep(SizedRun run) {
        return IntStream.range(0, run.ops().size()).toArray();
    }

    /**
     * One group for each address, numbered from 1 by first use. A step without an address goes with the step before it.
     * Group 0 has the steps that create VMAs and processes.
     */
    static int[] byAddress(SizedRun run) {
        Map<Va, Integer> groups = new HashMap<>();
        int[] groupOfStep = new int[run.ops().size()];
        int group = 0;
        for (int i = 0; i < groupOfStep.length; i++) {
            Op op = Raced.without(run.ops().get(i));
            for (OpKind.Arg arg : Ops.kindOf(op).args()) {
                if (arg.of(op) instanceof Va va) {
                    group = groups.computeIfAbsent(va, key -> 1 + groups.size());
                }
            }
            // The steps on all addresses depend on these steps, so they belong to no single address.
            if (op instanceof Mmap || op instanceof Shmem.Mmap || op instanceof Fork) {
                group = 0;
            }
            groupOfStep[i] = group;
        }
        return groupOfStep;
    }

    /**
     * Like {@link #byAddress}, but each fault that allocates a page begins a new group for its address. In a long run,
     * one address holds many pages, one after the other.
     */
    static int[] byPage(SizedRun run) {
        int[] addressOfStep = byAddress(run);
        // The group that each address has at present, or 0 before its first step.
        int[] groupOfAddress = new int[countGroups(addressOfStep)];
        int[] groupOfStep = new int[addressOfStep.length];
        int lastGroup = 0;
        for (int i = 0; i < groupOfStep.length; i++) {
            Op op = Raced.without(run.ops().get(i));
            int address = addressOfStep[i];
            boolean allocates = op instanceof Fault || op instanceof Large.Fault || op instanceof Shmem.Add;
            boolean isFirstStepOfAddress = groupOfAddress[address] == 0;
            // The steps that create VMAs and processes stay in group 0.
            boolean isSetup = address == 0;
            if (!isSetup && (allocates || isFirstStepOfAddress)) {
                lastGroup++;
                groupOfAddress[address] = lastGroup;
            }
            groupOfStep[i] = groupOfAddress[address];
        }
        return groupOfStep;
    }

    /**
     * Ends a group whenever all pages and swap slots have become free. Some long runs consist of rounds that each end
     * in this way.
     */
    static int[] byRound(SizedRun run) {
        return groupUntil(run, (before, after) -> holdsPages(before) && !holdsPages(after));
    }

    private static boolean holdsPages(Machine machine) {
        return !machine.folios().isEmpty() || machine.slots().any(slot -> slot.state() != SlotState.FREE);
    }

    /** Ends a group whenever no call is in progress. Dropping only a part of a call would leave a lock held. */
    static int[] byCall(SizedRun run) {
        return groupUntil(run, (before, after) -> !hasCallInProgress(after));
    }

    private static boolean hasCallInProgress(Machine machine) {
        return machine.mms().any(mm -> mm.call() != null) || machine.folios().any(Finishing::isBusy);
    }

    /**
     * Divides the run into groups of consecutive steps. A step is the last of its group if {@code ends} holds for the
     * states before and after that step.
     */
    private static int[] groupUntil(SizedRun run, BiPredicate<Machine, Machine> ends) {
        int[] groupOfStep = new int[run.ops().size()];
        Machine machine = Machine.boot(run.bounds());
        int group = 0;
        for (int i = 0; i < groupOfStep.length; i++) {
            groupOfStep[i] = group;
            Machine before = machine;
            machine = run.ops().get(i).apply(machine).machine();
            if (ends.test(before, machine)) {
                group++;
            }
        }
        return groupOfStep;
    }

    /**
     * Puts the steps of all addresses that get the same tags into one group. The groups are in this order:
     *
     * <ol>
     *   <li>the addresses that get no tags;
     *   <li>a group for each pattern of tags that several addresses share, the commonest first;
     *   <li>one last group for all the remaining addresses.
     * </ol>
     */
    static int[] byTags(SizedRun run) {
        int[] addressOfStep = byAddress(run);
        List<TagPattern> patternOfAddress = tagPatterns(run, addressOfStep);
        List<TagPattern> sharedPatterns = sharedPatternsInGroupOrder(patternOfAddress);
        int groupOfUniquePatterns = sharedPatterns.size();
        int[] groupOfStep = new int[addressOfStep.length];
        for (int i = 0; i < groupOfStep.length; i++) {
            int position = sharedPatterns.indexOf(patternOfAddress.get(addressOfStep[i]));
            groupOfStep[i] = position < 0 ? groupOfUniquePatterns : position;
        }
        return groupOfStep;
    }

    /**
     * The steps that store tags at one address. In these steps the address is replaced by 0, so that two addresses that
     * get the same tags have equal patterns.
     */
    private record TagPattern(List<Op> stores) {
        boolean isEmpty() {
            return stores.isEmpty();
        }
    }

    /** The pattern of each group of {@link #byAddress}. */
    private static List<TagPattern> tagPatterns(SizedRun run, int[] addressOfStep) {
        int addresses = countGroups(addressOfStep);
        List<TagPattern> patterns = new ArrayList<>();
        for (int address = 0; address < addresses; address++) {
            patterns.add(new TagPattern(new ArrayList<>()));
        }
        for (int i = 0; i < addressOfStep.length; i++) {
            Op op = Raced.without(run.ops().get(i));
            if (op instanceof Stg || op instanceof TagRange || op instanceof TagHeap) {
                Op atAddressZero = StepEdits.mapArguments(op, (arg, old) -> old instanceof Va ? Va.of(0) : old);
                patterns.get(addressOfStep[i]).stores().add(atAddressZero);
            }
        }
        return patterns;
    }

    /** Lists the empty pattern, if it occurs, and then the patterns that several addresses share, commonest first. */
    private static List<TagPattern> sharedPatternsInGroupOrder(List<TagPattern> patternOfAddress) {
        Bag<TagPattern> counts = Bags.mutable.withAll(patternOfAddress);
        Comparator<TagPattern> emptyThenCommonest = Comparator.comparingInt(
                pattern -> pattern.isEmpty() ? Integer.MIN_VALUE : -counts.occurrencesOf(pattern));
        return patternOfAddress.stream()
                .distinct()
                .filter(pattern -> pattern.isEmpty() || counts.occurrencesOf(pattern) > 1)
                .sorted(emptyThenCommonest)
                .toList();
    }

    /** One group for each kind of operation. */
    static int[] byKind(SizedRun run) {
        List<OpKind> kinds =
                run.ops().stream().map(op -> Ops.kindOf(op)).distinct().toList();
        return run.ops().stream().mapToInt(op -> kinds.indexOf(Ops.kindOf(op))).toArray();
    }
}
