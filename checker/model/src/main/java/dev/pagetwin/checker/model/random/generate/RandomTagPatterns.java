package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.id.TagSpan;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.TagHeap;
import dev.pagetwin.spec.op.access.TagRange;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.function.Predicate;

/**
 * Draws the pattern of tags that a program stores in a page, which matters to code that compresses or compares them.
 */
final class RandomTagPatterns extends KernelGoals {
    private static final int MOST_STRIPES = 16;

    private static final int FIXED_GRANULE_COUNT = 4;

    /** A heap pattern divides the page into objects, and gives each object a tag, as malloc would. */
    private enum StoredPattern {
        ONE_GRANULE,
        WHOLE_PAGE,
        ANY_RANGE,
        /** As many objects as the page has granules. */
        FINEST_HEAP,
        ANY_HEAP,
        /** The heap that many pages of this run have in common. */
        COMMON_HEAP,
        /** A heap with a log-uniform number of objects: 2 to 3 objects are about as likely as 64 to 127. */
        HEAP_OF_ANY_SCALE
    }

    private static final List<StoredPattern> WEIGHTED_PATTERNS = List.of(
            StoredPattern.ONE_GRANULE,
            StoredPattern.WHOLE_PAGE,
            StoredPattern.ANY_RANGE,
            StoredPattern.FINEST_HEAP,
            StoredPattern.ANY_HEAP,
            StoredPattern.COMMON_HEAP,
            StoredPattern.COMMON_HEAP,
            StoredPattern.COMMON_HEAP,
            StoredPattern.COMMON_HEAP,
            StoredPattern.HEAP_OF_ANY_SCALE,
            StoredPattern.HEAP_OF_ANY_SCALE,
            StoredPattern.HEAP_OF_ANY_SCALE);

    private final Preset preset;

    private final RandomNumbers random;

    private final int objectsOfCommonHeap;

    private final int firstFixedGranule;

    RandomTagPatterns(Preset preset, Predicate<Op> allowed, RandomNumbers random) {
        super(preset.bounds(), allowed);
        this.preset = preset;
        this.random = random;
        int granules = preset.bounds().granules();
        // One random number makes both choices that hold for the whole run.
        int drawn = 1 + random.nextInt(granules);
        int groups = Math.max(1, granules / FIXED_GRANULE_COUNT);
        this.objectsOfCommonHeap = drawn;
        this.firstFixedGranule = (drawn % groups) * FIXED_GRANULE_COUNT;
    }

    /** About a quarter of all pages get exactly the same heap, as the pages of one slab cache would. */
    Goal storeTags(MmId mm, Va va) {
        int granules = preset.bounds().granules();
        int highestTag = preset.bounds().tags() - 1;
        int tag = randomTag(highestTag);
        boolean hasManyGranules = granules >= MOST_STRIPES;
        if (hasManyGranules && random.oneIn(16)) {
            return stripes(mm, va, tag);
        }
        if (hasManyGranules && random.oneIn(9)) {
            return tagFixedGranules(mm, va, highestTag);
        }
        Op single = new Stg(mm, va, firstLastOrRandomIndex(granules), tag);
        // Two of the heaps take the random tag as their limit, so they may have only a few different tags.
        Op preferred = switch (WEIGHTED_PATTERNS.get(random.nextInt(WEIGHTED_PATTERNS.size()))) {
            case ONE_GRANULE -> single;
            case WHOLE_PAGE -> new TagRange(mm, va, TagSpan.ALL, tag);
            case ANY_RANGE -> new TagRange(mm, va, random.pick(List.of(TagSpan.values())), tag);
            case FINEST_HEAP -> new TagHeap(mm, va, granules, tag);
            case ANY_HEAP -> new TagHeap(mm, va, 1 + random.nextInt(granules), highestTag);
            case COMMON_HEAP -> new TagHeap(mm, va, objectsOfCommonHeap, highestTag);
            case HEAP_OF_ANY_SCALE -> new TagHeap(mm, va, random.nextLogUniform(granules), tag);
        };
        return preset.enables(Ops.kindOf(preferred)) ? goalOfOneStep(preferred, single) : goalOfOneStep(single);
    }

    private int randomTag(int highestTag) {
        if (random.nextBoolean()) {
            return random.pick(List.of(Math.min(1, highestTag), highestTag));
        }
        return random.nextInt(highestTag + 1);
    }

    /** Divides a page into equal parts, and tags the same granule of each part, like a header in each object. */
    private Goal stripes(MmId mm, Va va, int tag) {
        int granules = preset.bounds().granules();
        int stripeCount = MOST_STRIPES >> random.nextInt(3);
        int period = granules / stripeCount;
        Goal stripes = Goal.REACHED;
        for (int granule = firstLastOrRandomIndex(period); granule < granules; granule += period) {
            stripes = stripes.then(goalOfOneStep(new Stg(mm, va, granule, tag)));
        }
        return stripes;
    }

    /** The same few granules throughout the run give nearly equal pages, which defeats weak checksums. */
    private Goal tagFixedGranules(MmId mm, Va va, int highestTag) {
        Goal stores = Goal.REACHED;
        for (int granule = firstFixedGranule; granule < firstFixedGranule + FIXED_GRANULE_COUNT; granule++) {
            int tag = random.pick(List.of(0, Math.min(1, highestTag), highestTag, random.nextInt(highestTag + 1)));
            // A new page has tag 0 everywhere, so that tag needs no store.
            if (tag != 0) {
                stores = stores.then(goalOfOneStep(new Stg(mm, va, granule, tag)));
            }
        }
        return stores;
    }

    private int firstLastOrRandomIndex(int count) {
        return random.pick(List.of(0, count - 1, random.nextInt(count)));
    }
}
