package dev.pagetwin.spec;

import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Vma;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Queries on <em>tag storage</em>, the RAM in which hardware keeps memory tags. With dynamic tag storage, the kernel
 * lends that RAM to ordinary data until a page needs it for tags. A {@link Region} is a range of <em>data pages</em>,
 * together with the frames that hold their tags. Those frames are divided into <em>blocks</em>, and a block is
 * identified by its first frame.
 *
 * <p>A data page must <em>reserve</em> its block before it can have tags, and is then a <em>user</em> of that block.
 * The state of a block is not stored, but computed from its users and its frames:
 *
 * <ul>
 *   <li>A block without users is lent: each of its frames is free or holds data.
 *   <li>While a reservation for the block is in progress, the block is <em>claimed</em>. It gets no new data, and its
 *       old data must migrate away. If the reservation fails, the block is lent again.
 *   <li>A block with users holds their tags. When its last user is freed, it is lent again.
 * </ul>
 *
 * <p>A kernel may also be configured to stop lending earlier: see {@link #unavailableForData}. If it never lends
 * ({@link Claim#ALWAYS}), a data page needs no reservation.
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public interface TagStorageQueries {
    /** The size of the machine. */
    Bounds bounds();

    /** The address spaces that exist. */
    IdMap<MmId, Mm> mms();

    /** The allocated folios, by their head page. */
    IdMap<Pfn, Folio> folios();

    /** The content of a frame. */
    Page page(Pfn page);

    /** Whether the frame is free. */
    boolean free(Pfn page);

    /** The pages of the folio that a page belongs to. */
    List<Pfn> pagesOf(Pfn page);

    /** Whether tag storage is managed dynamically; if not, every page has fixed tag storage. */
    default boolean managed() {
        return !bounds().regions().isEmpty();
    }

    /** The region in which this page is a data page, or null. */
    default @Nullable Region region(Pfn page) {
        for (Region region : bounds().regions()) {
            boolean isDataPage = region.holds(page.index(), 1);
            if (isDataPage) {
                return region;
            }
        }
        return null;
    }

    /** The tag storage block that contains the frame, or null if the frame is not tag storage. */
    default @Nullable Pfn blockAround(Pfn frame) {
        for (Region region : bounds().regions()) {
            boolean isTagStorage = region.stores(frame.index());
            if (isTagStorage) {
                return Pfn.of(region.block(frame.index()));
            }
        }
        return null;
    }

    /** Whether the page can be tagged: tag storage is fixed, or the page is a data page of a region. */
    default boolean taggable(Pfn page) {
        return !managed() || region(page) != null;
    }

    /** Whether the page has tag storage now. If not, the kernel must keep the page's tags elsewhere. */
    default boolean hasStorage(Pfn page) {
        boolean isSetAsideAtBoot = bounds().profile().claim() == Claim.ALWAYS && taggable(page);
        return !managed() || isSetAsideAtBoot || page(page).reserved();
    }

    /**
     * The block that holds the tags of a data page.
     *
     * @throws IllegalStateException if the page is not a data page of a tag storage region
     */
    default Pfn block(Pfn page) {
        Region region = region(page);
        if (region == null) {
            throw new IllegalStateException(page + " has no tag storage");
        }
        int frameWithTags = region.tagPage(page.index());
        return Pfn.of(region.block(frameWithTags));
    }

    /** The blocks that hold the tags of the page's folio, in order. */
    default List<Pfn> blocks(Pfn page) {
        return pagesOf(page).stream().map(this::block).distinct().toList();
    }

    /** The frames of a block; empty if no block begins at this frame. */
    default List<Pfn> frames(Pfn block) {
        for (Region region : bounds().regions()) {
            boolean beginsBlock = region.stores(block.index()) && region.block(block.index()) == block.index();
            if (beginsBlock) {
                return bounds().pfns().subList(block.index(), block.index() + region.blockPages());
            }
        }
        return List.of();
    }

    /** The pages that have reserved this tag storage block. */
    default List<Pfn> users(Pfn block) {
        return bounds().pfns().stream()
                .filter(page -> page(page).reserved() && taggable(page) && block.equals(block(page)))
                .toList();
    }

    /** The fault that is reserving tag storage, or null. At most one fault does so at a time. */
    default Call.@Nullable Reserving claim() {
        MmId mm = mms().first(space -> space.call() instanceof Call.Reserving);
        return mm != null && mms().at(mm).call() instanceof Call.Reserving call ? call : null;
    }

    /** Whether the reservation in progress covers this block. */
    default boolean claimed(Pfn block) {
        Call.Reserving reservation = claim();
        return reservation != null && blocks(reservation.page()).contains(block);
    }

    /** Whether no frame of a block holds data. */
    default boolean empty(Pfn block) {
        return frames(block).stream().allMatch(this::free);
    }

    /** Whether the frame must not be allocated even if it is free, because its block is set aside for tags. */
    default boolean unavailableForData(Pfn frame) {
        Pfn block = blockAround(frame);
        if (block == null) {
            return false;
        }
        // The profile says when the kernel takes tag storage away from data: at boot, while any tagged VMA exists, or
        // only for the blocks that pages need.
        return switch (bounds().profile().claim()) {
            case ALWAYS -> true;
            case WHEN_TAGGED ->
                anyTaggedVma() || claimed(block) || !users(block).isEmpty();
            case ON_DEMAND -> claimed(block) || !users(block).isEmpty();
        };
    }

    /** Whether any process has a tagged VMA. */
    default boolean anyTaggedVma() {
        return mms().any(mm -> mm.vmas().any(Vma::mte));
    }
}
