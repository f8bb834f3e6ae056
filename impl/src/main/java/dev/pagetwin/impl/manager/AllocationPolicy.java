package dev.pagetwin.impl.manager;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.manager.FreeFrames.Area;
import dev.pagetwin.spec.id.PfnNo;
import org.apiguardian.api.API;

/** Chooses the frames of a new folio, as {@code get_page_from_freelist} does. */
@API(status = API.Status.EXPERIMENTAL, since = "5.0")
@FunctionalInterface
public interface AllocationPolicy {
    /** The default: untagged pages use idle tag storage before other memory. */
    AllocationPolicy STORAGE_FIRST = (free, order, tagged) -> {
        @PfnNo int frame = tagged ? Ids.NO_PFN : free.take(Area.STORAGE, order);
        return frame == Ids.NO_PFN ? free.takeOutsideStorage(order) : frame;
    };

    /**
     * Takes 2^order frames from {@code free}, and no others, and returns the first. On -1 the manager falls back to a
     * single page, and for that reclaims and asks again.
     *
     * @param tagged whether the folio will have tags, and so must not lie in tag storage
     */
    @PfnNo
    int allocate(FreeFrames free, int order, boolean tagged);

    /** Called after a frame has returned to {@code free}. Must take no frame. */
    default void freed(FreeFrames free, @PfnNo int frame) {}

    /** When tag storage is withheld from data. */
    default Claim claim() {
        return Claim.ON_DEMAND;
    }

    /** Whether tag storage is on the free lists of {@link Area#CMA}. {@link Area#STORAGE} is then empty. */
    default boolean listsStorageAsCma() {
        return false;
    }

    /** The manager throws this for frames that {@link #allocate} must not return. It is of no use afterwards. */
    final class BadPolicy extends IllegalStateException {
        private static final long serialVersionUID = 1;

        BadPolicy(String message) {
            super(message);
        }
    }
}
