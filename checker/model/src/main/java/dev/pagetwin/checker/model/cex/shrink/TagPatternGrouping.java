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

/** Groups steps by the tags that their addresses get, since a long run often tags many addresses alike. */
final class TagPatternGrouping {
    private TagPatternGrouping() {}

    /** The groups, from 0: the untagged addresses, each shared pattern with the commonest first, and the rest. */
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

    /** The tag stores at one address, with the address replaced by 0, so that equal tags give equal patterns. */
    private record TagPattern(List<Op> stores) {
        boolean isEmpty() {
            return stores.isEmpty();
        }
    }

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
