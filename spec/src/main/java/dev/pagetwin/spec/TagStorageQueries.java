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
 * Queries on dynamic tag storage: which block holds a page's tags, and which frames hold tags instead of data. A block
 * is identified by its first frame. Its users are the pages whose tags it holds. A block is <em>claimed</em> while a
 * reservation is trying to free it for tags. The state of a block is not stored, but derived:
 *
 * <table>
 * <caption>The states of a block</caption>
 * <tr><th>state</th><th>when</th><th>leaves by</th></tr>
 * <tr><td>free for data</td><td>no user, not claimed, no frame allocated</td><td>allocating one of its frames or a
 * tagged page that needs it, {@code storage.reserve}</td></tr>
 * <tr><td>used for data</td><td>no user, not claimed, some frame allocated</td><td>its frames freed or migrated,
 *     {@code storage.reserve}</td></tr>
 * <tr><td>being claimed</td><td>no user, wanted by the {@code storage.reserve} in
 *     progress</td><td>{@code storage.claim}, {@code storage.fail}</td></tr>
 * <tr><td>holds tags</td><td>some page with reserved storage has its tags here</td><td>the last one freed</td></tr>
 * </table>
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public interface TagStorageQueries {
    /** The size of the machine. */
    Bounds bounds();

    /** The address spaces that exist. */
    IdMap<MmId, Mm> mms();

    /** The allocations, by first page. */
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

    /** The region of a page of data, or null. */
    default @Nullable Region region(Pfn page) {
        for (Region region : bounds().regions()) {
            if (region.holds(page.index(), 1)) {
                return region;
            }
        }
        return null;
    }

    /** The tag storage block that contains the frame, or null if the frame is not tag storage. */
    default @Nullable Pfn blockAround(Pfn frame) {
        for (Region region : bounds().regions()) {
            if (region.stores(frame.index())) {
                return Pfn.of(region.block(frame.index()));
            }
        }
        return null;
    }

    /** Whether the page can be tagged: tag storage is fixed, or the page is a data page of a region. */
    default boolean taggable(Pfn page) {
        return !managed() || region(page) != null;
    }

    /** Whether the page has tag storage now. If not, any tags it has are saved elsewhere. */
    default boolean hasStorage(Pfn page) {
        // With Claim.ALWAYS, all tag storage is set aside at boot, so no page needs to reserve any.
        boolean carvedOut = bounds().profile().claim() == Claim.ALWAYS && taggable(page);
        return !managed() || carvedOut || page(page).reserved();
    }

    /**
     * The tag storage block of a data page.
     *
     * @throws IllegalStateException if the page is not a data page of a tag storage region
     */
    default Pfn block(Pfn page) {
        Region region = region(page);
        if (region == null) {
            throw new IllegalStateException(page + " has no tag storage");
        }
        return Pfn.of(region.block(region.tagPage(page.index())));
    }

    /** The tag storage blocks of a data folio, in order. */
    default List<Pfn> blocks(Pfn page) {
        return pagesOf(page).stream().map(this::block).distinct().toList();
    }

    /** The frames of a block. */
    default List<Pfn> frames(Pfn block) {
        for (Region region : bounds().regions()) {
            if (region.stores(block.index()) && region.block(block.index()) == block.index()) {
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

    /** The tag storage reservation in progress, or null. */
    default Call.@Nullable Reserving claim() {
        MmId mm = mms().first(space -> space.call() instanceof Call.Reserving);
        return mm != null && mms().at(mm).call() instanceof Call.Reserving call ? call : null;
    }

    /** Whether the reservation in progress covers this block. */
    default boolean claimed(Pfn block) {
        Call.Reserving claim = claim();
        return claim != null && blocks(claim.page()).contains(block);
    }

    /** Whether no frame of a block holds data. */
    default boolean empty(Pfn block) {
        return frames(block).stream().allMatch(this::free);
    }

    /** Whether a frame cannot be allocated though it is free: it holds tags, or is about to. */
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
