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

/** Ways to group a run's steps, so that many can be dropped at once. Each returns the group of each step. */
final class StepGroupings {
    /** In {@link #byAddress} and {@link #byPage}, the group of the steps that create VMAs and processes. */
    private static final int SETUP_GROUP = 0;

    private StepGroupings() {}

    static int countGroups(int[] groupOfStep) {
        return Arrays.stream(groupOfStep).max().orElse(0) + 1;
    }

    static int[] byStep(SizedRun run) {
        return IntStream.range(0, run.ops().size()).toArray();
    }

    /** Numbered from 1 by first use. A step without an address goes with the step before it. */
    static int[] byAddress(SizedRun run) {
        Map<Va, Integer> groupOfAddress = new HashMap<>();
        int[] groupOfStep = new int[run.ops().size()];
        int group = SETUP_GROUP;
        for (int i = 0; i < groupOfStep.length; i++) {
            Op op = Raced.withoutRace(run.ops().get(i));
            for (OpKind.Arg arg : Ops.kindOf(op).args()) {
                if (arg.of(op) instanceof Va va) {
                    int nextGroup = groupOfAddress.size() + 1;
                    group = groupOfAddress.computeIfAbsent(va, _ -> nextGroup);
                }
            }
            // A new VMA or process may serve many addresses. Dropping one address must not drop it.
            if (op instanceof Mmap || op instanceof Shmem.Mmap || op instanceof Fork) {
                group = SETUP_GROUP;
            }
            groupOfStep[i] = group;
        }
        return groupOfStep;
    }

    /** Each allocating fault begins a new group, since in a long run one address holds many pages in turn. */
    static int[] byPage(SizedRun run) {
        int[] addressGroupOfStep = byAddress(run);
        Map<Integer, Integer> currentPageGroupByAddressGroup = new HashMap<>();
        int[] groupOfStep = new int[addressGroupOfStep.length];
        int nextGroup = SETUP_GROUP + 1;
        for (int i = 0; i < groupOfStep.length; i++) {
            int addressGroup = addressGroupOfStep[i];
            if (addressGroup == SETUP_GROUP) {
                groupOfStep[i] = SETUP_GROUP;
                continue;
            }
            Integer group = currentPageGroupByAddressGroup.get(addressGroup);
            if (group == null || allocatesPage(run.ops().get(i))) {
                group = nextGroup;
                nextGroup++;
                currentPageGroupByAddressGroup.put(addressGroup, group);
            }
            groupOfStep[i] = group;
        }
        return groupOfStep;
    }

    private static boolean allocatesPage(Op step) {
        Op op = Raced.withoutRace(step);
        return op instanceof Fault || op instanceof Large.Fault || op instanceof Shmem.Add;
    }

    /** Ends a group whenever all pages and swap slots have become free, as the rounds of some long runs do. */
    static int[] byRound(SizedRun run) {
        return splitWhere(run, (before, after) -> holdsPages(before) && !holdsPages(after));
    }

    private static boolean holdsPages(Machine machine) {
        return !machine.folios().isEmpty() || machine.slots().any(slot -> slot.state() != SlotState.FREE);
    }

    /** Dropping only a part of a call would leave a lock held. */
    static int[] byCall(SizedRun run) {
        return splitWhere(run, (_, after) -> !hasCallInProgress(after));
    }

    private static boolean hasCallInProgress(Machine machine) {
        boolean isInSystemCall = machine.mms().any(mm -> mm.call() != null);
        return isInSystemCall || machine.folios().any(Finishing::isBusy);
    }

    private static int[] splitWhere(SizedRun run, BiPredicate<Machine, Machine> endsGroup) {
        int[] groupOfStep = new int[run.ops().size()];
        Machine machine = Machine.boot(run.bounds());
        int group = 0;
        for (int i = 0; i < groupOfStep.length; i++) {
            groupOfStep[i] = group;
            Machine before = machine;
            machine = run.ops().get(i).apply(machine).machine();
            if (endsGroup.test(before, machine)) {
                group++;
            }
        }
        return groupOfStep;
    }

    static int[] byKind(SizedRun run) {
        List<OpKind> kinds =
                run.ops().stream().map(op -> Ops.kindOf(op)).distinct().toList();
        return run.ops().stream().mapToInt(op -> kinds.indexOf(Ops.kindOf(op))).toArray();
    }

    /**
     * Groups by the tags that the addresses get, since a long run often tags many addresses alike. The groups, from 0:
     * the untagged addresses, each shared pattern with the commonest first, and the rest.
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

    private static List<TagPattern> tagPatterns(SizedRun run, int[] addressOfStep) {
        int addresses = countGroups(addressOfStep);
        List<TagPattern> patterns = new ArrayList<>();
        for (int address = 0; address < addresses; address++) {
            patterns.add(new TagPattern(new ArrayList<>()));
        }
        for (int i = 0; i < addressOfStep.length; i++) {
            Op op = Raced.withoutRace(run.ops().get(i));
            if (op instanceof Stg || op instanceof TagRange || op instanceof TagHeap) {
                Op atAddressZero = StepEdits.mapArguments(op, (_, old) -> old instanceof Va ? Va.of(0) : old);
                patterns.get(addressOfStep[i]).stores().add(atAddressZero);
            }
        }
        return patterns;
    }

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

    /** The tag stores at one address, with the address replaced by 0, so that equal tags give equal patterns. */
    private record TagPattern(List<Op> stores) {
        boolean isEmpty() {
            return stores.isEmpty();
        }
    }
}
