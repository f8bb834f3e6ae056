package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.TagHeap;
import dev.pagetwin.spec.op.access.TagRange;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.eclipse.collections.api.bag.Bag;
import org.eclipse.collections.api.factory.Bags;

/**
 * One more way to group the steps of a failing run, like those in {@link StepGroupings}: by the tags that their
 * addresses get. A long run often tags many addresses alike, so the shrinker can try to drop all of those at once.
 */
final class TagPatternGrouping {
    private TagPatternGrouping() {}

    /**
     * Returns the group of each step. Addresses that get the same tags share a group. The groups are numbered from 0:
     *
     * <ol>
     *   <li>the addresses that get no tags;
     *   <li>a group for each pattern of tags that several addresses share, the commonest first;
     *   <li>one last group for all the remaining addresses.
     * </ol>
     */
    static int[] byTags(SizedRun run) {
        int[] addressOfStep = StepGroupings.byAddress(run);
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

    /** The pattern of each group of {@link StepGroupings#byAddress}. */
    private static List<TagPattern> tagPatterns(SizedRun run, int[] addressOfStep) {
        int addresses = StepGroupings.countGroups(addressOfStep);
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
}
