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
 * Draws the pattern of tags that a program stores in a page, for the {@link RandomGoals} of one run. The pattern
 * matters to code that compresses or compares tags.
 *
 * <p>A <em>granule</em> is the part of a page that has one tag, and the step {@code Stg} stores the tag of one granule.
 * A pattern is returned as a {@link Goal}, which yields its steps one by one. {@link Goal#REACHED} has no steps, and
 * {@code a.then(b)} follows two goals in turn. The superclass supplies {@code goalOfOneStep(x, y)}, which takes the
 * step x if that is possible, and else y.
 */
final class RandomTagPatterns extends KernelGoals {
    /** The largest number of tagged granules in a striped page: see {@link #stripes}. */
    private static final int MOST_STRIPES = 16;

    /** The number of adjacent granules that {@link #tagFixedGranules} tags. */
    private static final int FIXED_GRANULE_COUNT = 4;

    /**
     * The patterns of tags that one step can store. A <em>heap</em> pattern divides the page into objects, and gives
     * each object a tag, as malloc would.
     */
    private enum StoredPattern {
        ONE_GRANULE,
        WHOLE_PAGE,
        ANY_RANGE,
        /** As many objects as the page has granules. */
        FINEST_HEAP,
        /** A heap with a uniformly random number of objects. */
        ANY_HEAP,
        /** The heap that many pages of this run have in common. */
        COMMON_HEAP,
        /** A heap with a log-uniform number of objects: 2 to 3 objects are about as likely as 64 to 127. */
        HEAP_OF_ANY_SCALE
    }

    /** A pattern is drawn from this list, so a pattern that is listed more often is more likely. */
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

    /** The size of the machine, and the operations that the run may use. */
    private final Preset preset;

    private final RandomNumbers random;

    /** The number of objects in the {@link StoredPattern#COMMON_HEAP} of this run. */
    private final int objectsOfCommonHeap;

    /** The first of the granules that {@link #tagFixedGranules} tags in this run. */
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

    /**
     * Stores tags in a random pattern. Most pages get a heap pattern. About a quarter of all pages get exactly the same
     * heap, as the pages of one slab cache would. Pages without a heap get a long range of one tag, a single tag,
     * stripes, or tags in only a few fixed granules.
     */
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
        // The last two arguments of TagHeap are the number of objects, and a limit for their tags. Two of the heaps
        // take the random tag as that limit, so they may have only a few different tags.
        Op preferred = switch (WEIGHTED_PATTERNS.get(random.nextInt(WEIGHTED_PATTERNS.size()))) {
            case ONE_GRANULE -> single;
            case WHOLE_PAGE -> new TagRange(mm, va, TagSpan.ALL, tag);
            case ANY_RANGE -> new TagRange(mm, va, random.pick(List.of(TagSpan.values())), tag);
            case FINEST_HEAP -> new TagHeap(mm, va, granules, tag);
            case ANY_HEAP -> new TagHeap(mm, va, 1 + random.nextInt(granules), highestTag);
            case COMMON_HEAP -> new TagHeap(mm, va, objectsOfCommonHeap, highestTag);
            case HEAP_OF_ANY_SCALE -> new TagHeap(mm, va, random.nextLogUniform(granules), tag);
        };
        // Store a single tag instead if the preset or the state does not allow the pattern.
        return preset.enables(Ops.kindOf(preferred)) ? goalOfOneStep(preferred, single) : goalOfOneStep(single);
    }

    /** Draws a tag. Half of the time the tag is an extreme: the lowest tag above 0, or the highest. */
    private int randomTag(int highestTag) {
        if (random.nextBoolean()) {
            return random.pick(List.of(Math.min(1, highestTag), highestTag));
        }
        return random.nextInt(highestTag + 1);
    }

    /** Divides a page into equal parts, and tags the same granule of each part, like a header in each object. */
    private Goal stripes(MmId mm, Va va, int tag) {
        int granules = preset.bounds().granules();
        // The page gets 16, 8 or 4 stripes.
        int stripeCount = MOST_STRIPES >> random.nextInt(3);
        int period = granules / stripeCount;
        Goal stripes = Goal.REACHED;
        for (int granule = firstLastOrRandomIndex(period); granule < granules; granule += period) {
            stripes = stripes.then(goalOfOneStep(new Stg(mm, va, granule, tag)));
        }
        return stripes;
    }

    /**
     * Tags a few adjacent granules, the same ones throughout the run. The resulting pages are nearly equal, which
     * defeats weak checksums and partial comparisons.
     */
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

    /** An index below {@code count}: the first, the last or a random one, with equal chance. */
    private int firstLastOrRandomIndex(int count) {
        return random.pick(List.of(0, count - 1, random.nextInt(count)));
    }
}
