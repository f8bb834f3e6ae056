package dev.pagetwin.impl.arch.tagstorage;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.PfnNo;
import java.util.BitSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lets a design with {@link TagStorageHooks} decide when memory holds MTE tags and when it holds data.
 *
 * <p>The design takes a block from the page allocator before tags go into it, and releases it afterwards, both through
 * the {@link TagStorageEnv} from {@link #newEnv}. The superclass still counts the users of each block, so that the
 * design can be checked: it must hold every block that has users, and must not leak the others.
 *
 * <p>The design's hooks are called at these points in the life of a block:
 *
 * <ol>
 *   <li>{@link #setReserved} calls {@code reserve} when pages get tag storage. The design takes their
 *       blocks, and invalidates the blocks' lines in the data cache.
 *   <li>{@link #free} calls {@code free} when such pages are freed. The design may release a block that has no users
 *       left, or keep it for later.
 *   <li>{@link #beforeAllocation} calls {@code reclaim} when a block that was kept is needed for data. The design must
 *       release it then.
 * </ol>
 */
public final class HookedTagStorage extends TagStorage {
    private final Geometry geometry;
    private final TagStorageHooks design;

    /**
     * Whether the design overrides {@link TagStorageHooks#reclaim}, and so may keep blocks without tags until it is
     * asked to give them back.
     */
    private final boolean hasReclaimHook;

    /** 1 at the first frame of each block that the design has taken. */
    private final byte[] taken;

    /**
     * The blocks whose cached data the design invalidated in its {@code attach} hook. At boot there is no listener yet
     * to hear of it.
     */
    private final BitSet invalidatedAtBoot = new BitSet();

    /**
     * The caller must then pass the result of {@link #newEnv} to the design's {@code attach} hook.
     *
     * @param designClass the class that is inspected to see whether the design has a {@code reclaim} hook
     */
    public HookedTagStorage(
            Geometry geometry, Tuning.Claim policy, Frames frames, TagStorageHooks design, Class<?> designClass) {
        super(geometry, policy, frames);
        this.geometry = geometry;
        this.design = design;
        this.hasReclaimHook = overridesReclaim(designClass);
        this.taken = new byte[geometry.frames()];
    }

    private static boolean overridesReclaim(Class<?> designClass) {
        return Stream.of(designClass.getMethods())
                .filter(method -> method.getName().equals("reclaim"))
                .anyMatch(method -> method.getDeclaringClass() != TagStorageHooks.class);
    }

    private boolean isTaken(int block) {
        return taken[block] != 0;
    }

    public TagStorageEnv newEnv() {
        return new Env();
    }

    @Override
    public void setListener(@Nullable HardwareListener value) {
        super.setListener(value);
        // Tell the new listener of the invalidations that it has missed.
        invalidatedAtBoot.stream().forEach(block -> invalidateData(Ids.pfn(block)));
        invalidatedAtBoot.clear();
    }

    @Override
    public void tryReserve(@PfnNo int head) {
        if (isDynamic() && design.reservesAtAllocation(head, frames.pages(head))) {
            super.tryReserve(head);
        }
    }

    @Override
    protected void setReserved(@PfnNo int head, int pages) {
        design.reserve(head, pages);
        // Tell the listener that tags may now be written to the blocks. Doing that only after the hook has returned
        // lets the design take a block and invalidate its cached data in either order.
        layout.forEachBlock(head, pages, (block, pagesInBlock) -> reportReserved(block));
        super.setReserved(head, pages);
        requireUsedBlocksTaken(head, pages);
    }

    // The checker compares the blocks with the specification's. A manager has only this test.
    private void requireUsedBlocksTaken(@PfnNo int head, int pages) {
        if (frames.freeListener() != null) {
            layout.forEachBlock(head, pages, (block, _) -> {
                if (!hasNoUsers(block) && !isTaken(block)) {
                    throw new IllegalStateException("the design does not hold block p" + block + ", which has tags");
                }
            });
        }
    }

    @Override
    public void free(@PfnNo int head, int pages) {
        boolean hasReservedStorage = isDynamic() && mustReleaseStorage(head, pages);
        if (hasReservedStorage) {
            design.free(head, pages);
        }
        super.free(head, pages);
        if (hasReservedStorage) {
            requireUsedBlocksTaken(head, pages);
        }
    }

    /** @throws IllegalStateException in a manager, if the design does not give the frame's block back */
    @Override
    public void beforeAllocation(@PfnNo int frame) {
        if (isStorageFrame(frame) && isTaken(blockAround(frame))) {
            design.reclaim(blockAround(frame));
            if (frames.freeListener() != null && isTaken(blockAround(frame))) {
                throw new IllegalStateException(
                        "the design keeps block p" + blockAround(frame) + ", which has no tags");
            }
        }
    }

    @Override
    public void reclaimIdleBlocks(Consumer<String> report) {
        if (!hasReclaimHook) {
            return;
        }
        for (int frame = 0; frame < taken.length; frame++) {
            @PfnNo int block = Ids.pfn(frame);
            if (isTaken(block) && hasNoUsers(block)) {
                design.reclaim(block);
                if (isTaken(block)) {
                    report.accept("block p" + block + ", which reclaim does not release");
                }
            }
        }
    }

    @Override
    public boolean isAnyBlockTaken() {
        return IntStream.range(0, taken.length).anyMatch(this::isTaken);
    }

    // The next three methods do nothing, because the design does their work itself, through Env.

    @Override
    protected void switchToTags(@PfnNo int block) {}

    @Override
    protected void switchToData(@PfnNo int block) {}

    @Override
    protected void invalidateTags(@PfnNo int pfn) {}

    /** 0 if the design has not taken the block. */
    @Override
    public int users(@PfnNo int block) {
        return isTaken(block) ? super.users(block) : 0;
    }

    /** Whether no page has its tags in the block, no matter whether the design has taken it. */
    private boolean hasNoUsers(@PfnNo int block) {
        return super.users(block) == 0;
    }

    @Override
    public void leakedTags(Consumer<String> report) {
        super.leakedTags(report);
        for (int block = 0; block < taken.length; block++) {
            if (shouldBeReleased(Ids.pfn(block)) && isTaken(block)) {
                report.accept("block p" + block + ", which holds no tags and is not released");
            }
        }
    }

    @Override
    public void listHoldings(BiConsumer<String, String> out) {
        super.listHoldings(out);
        IntStream.range(0, taken.length).filter(this::isTaken).forEach(block -> out.accept("block p" + block, "taken"));
    }

    private boolean shouldBeReleased(@PfnNo int block) {
        if (hasReclaimHook) {
            // The design may keep a block without users, but only until data moves in.
            return isStorageFrame(block) && !empty(block);
        }
        // Nothing will ever ask this design for the block, so it must release the block with its last user.
        return isDynamic() && hasNoUsers(block);
    }

    @Override
    public void save(Snapshot.Writer out) {
        super.save(out);
        out.put(taken);
    }

    @Override
    public void load(Snapshot.Reader in) {
        super.load(in);
        in.get(taken);
    }

    /** Each service checks its argument, so that a wrong call is reported at once. */
    private final class Env implements TagStorageEnv {
        @Override
        public Geometry geometry() {
            return geometry;
        }

        /** @throws IllegalArgumentException if the frame is not a data page of a tag storage region */
        @Override
        public @PfnNo int blockOf(@PfnNo int pfn) {
            for (TagRegion region : geometry.regions()) {
                if (region.holds(pfn)) {
                    BlockRange range = new BlockRange(region);
                    int blockNumber = range.first(pfn);
                    return Ids.pfn(range.start(blockNumber));
                }
            }
            throw new IllegalArgumentException("p" + pfn + " is no data page with tag storage");
        }

        /**
         * @throws IllegalArgumentException if the frame is not the first of a tag storage block
         * @throws IllegalStateException if the block is already taken, or holds data
         */
        @Override
        public void takeBlock(@PfnNo int block) {
            checkBlock(block);
            if (isTaken(block) || !empty(block)) {
                throw new IllegalStateException(
                        "takes block p" + block + (empty(block) ? " twice" : ", which holds data"));
            }
            taken[block] = 1;
        }

        /**
         * @throws IllegalArgumentException if the frame is not the first of a tag storage block
         * @throws IllegalStateException if the block is not taken
         */
        @Override
        public void releaseBlock(@PfnNo int block) {
            checkBlock(block);
            if (!isTaken(block)) {
                throw new IllegalStateException("releases block p" + block + ", which is not taken");
            }
            taken[block] = 0;
            reportReleased(block);
        }

        /** @throws IllegalArgumentException if the frame is not the first of a tag storage block */
        @Override
        public void invalidateData(@PfnNo int block) {
            checkBlock(block);
            if (frames.hasListener()) {
                HookedTagStorage.this.invalidateData(block);
            } else {
                // The kernel is still booting. setListener() reports the invalidation later.
                invalidatedAtBoot.set(block);
            }
        }

        /** @throws IllegalArgumentException if the frame is not a data page of a tag storage region */
        @Override
        public void invalidateTags(@PfnNo int pfn) {
            checkBlock(blockOf(pfn));
            // Call TagStorage's method, which reports the event. HookedTagStorage overrides it to do nothing.
            HookedTagStorage.super.invalidateTags(pfn);
        }

        private void checkBlock(@PfnNo int block) {
            if (block < 0 || block >= taken.length || blockAround(block) != block) {
                throw new IllegalArgumentException("p" + block + " is not the first frame of a tag storage block");
            }
        }
    }
}
