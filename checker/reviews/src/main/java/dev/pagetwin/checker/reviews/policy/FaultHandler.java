package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.state.Call.Reserving;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Handles a fault on a PTE whose page needs tag storage ({@code do_fault_on_access}). Migrates data out of the required
 * tag blocks; if that fails, migrates the faulting page instead.
 */
class FaultHandler {
    private final PolicyTwin twin;
    private final Frames frames;
    private int moved;
    private int tries;

    /** @param frames chooses migration targets */
    public FaultHandler(PolicyTwin twin, Frames frames) {
        this.twin = twin;
        this.frames = frames;
    }

    /** Chooses migration targets. */
    public interface Frames {
        /**
         * Returns a target frame, or null if none is free.
         *
         * @param tagged whether the frame must support tags
         */
        @Nullable
        Pfn target(boolean tagged);
    }

    /** How a fault ends. */
    public enum End {
        /** The PTE has the VMA's permissions. */
        MAPPED,
        /** The page was migrated. The next access may fault again. */
        MOVED,
        /** The fault failed with a signal or out of memory. */
        SIGNAL
    }

    /** Hook to inject a failure while a tag block is claimed; null for none. */
    protected Storage.@Nullable Why injectedFailure(Reserving call) {
        return null;
    }

    /** The number of pages migrated. */
    public int moved() {
        return moved;
    }

    /** The most attempts to claim one tag block within one fault. */
    public int tries() {
        return tries;
    }

    /** Runs one fault to completion. */
    public End handle(MmId mm, Va va) {
        Machine m = twin.machine();
        Pfn page = m.mm(mm).presentAt(va).page();
        if (m.hasStorage(page)) {
            twin.must(new Storage.Map(mm, va));
            return End.MAPPED;
        }
        if (!m.pagesOf(page).stream().allMatch(m::taggable)) {
            return afterFailedClaim(twin.step(new Storage.Evacuate(mm, va)), mm, va, page);
        }
        twin.must(new Storage.Reserve(mm, va));
        Result last = Result.OK;
        while (twin.machine().mm(mm).call() instanceof Reserving call) {
            last = claimed(mm, call);
        }
        if (last instanceof Result.Ok) {
            twin.must(new Storage.Map(mm, va));
            return End.MAPPED;
        }
        return afterFailedClaim(last, mm, va, page);
    }

    private Result claimed(MmId mm, Reserving call) {
        tries = Math.max(tries, call.tries() + 1);
        Storage.Why why = injectedFailure(call);
        if (why == Storage.Why.SIGNAL || why == Storage.Why.NOMEM) {
            return twin.step(new Storage.Fail(mm, why));
        }
        for (Pfn frame : twin.machine().frames(call.next())) {
            if (!twin.machine().free(frame)) {
                leave(frame);
            }
        }
        if (twin.machine().empty(call.next())) {
            twin.must(new Storage.Claim(mm));
            return Result.OK;
        }
        return twin.step(new Storage.Fail(mm, Storage.Why.BUSY));
    }

    /** Handles a failure to reserve tag storage for the page's current frame. */
    private End afterFailedClaim(Result why, MmId mm, Va va, Pfn page) {
        if (!why.equals(new Result.Failed(Errno.EBUSY))) {
            return End.SIGNAL;
        }
        return migrateFaultingPage(mm, va, page);
    }

    /** Migrates the isolated page to a frame that can get tag storage. */
    protected End migrateFaultingPage(MmId mm, Va va, Pfn page) {
        return move(page, /* tagged= */ true) ? End.MOVED : End.SIGNAL;
    }

    /** Tries to isolate and migrate a page. Returns whether it moved. */
    public boolean leave(Pfn page) {
        return twin.step(new Migrate.Isolate(page)) instanceof Result.Ok && move(page, /* tagged= */ false);
    }

    /** The rest of {@code migrate_pages} for a page that is isolated. */
    private boolean move(Pfn page, boolean tagged) {
        List<Place> places = places(page);
        List<Place> taken = new ArrayList<>();
        for (Place place : places) {
            if (!(twin.step(new Migrate.Unmap(place.mm(), place.va())) instanceof Result.Ok)) {
                break;
            }
            taken.add(place);
        }
        boolean done = taken.size() == places.size() && tryCopy(page, tagged || needsTagStorage(page));
        taken.forEach(place -> twin.must(new Migrate.Remap(place.mm(), place.va())));
        twin.must(new Migrate.Finish(page));
        moved += done ? 1 : 0;
        return done;
    }

    private boolean tryCopy(Pfn page, boolean tagged) {
        Pfn to = frames.target(tagged);
        if (!(twin.step(new Migrate.Copy(page, to)) instanceof Result.Ok)) {
            return false;
        }
        if (twin.step(new Migrate.Move(page, /* busy= */ false)) instanceof Result.Ok) {
            return true;
        }
        twin.must(new Migrate.Undo(page));
        return false;
    }

    /** Whether the page has tags or reserved tag storage. */
    private boolean needsTagStorage(Pfn page) {
        Machine m = twin.machine();
        return m.pagesOf(page).stream()
                .anyMatch(frame -> m.page(frame).tagged() || m.page(frame).reserved());
    }

    private record Place(MmId mm, Va va) {}

    private List<Place> places(Pfn page) {
        List<Place> places = new ArrayList<>();
        List<Pfn> pages = twin.machine().pagesOf(page);
        twin.machine()
                .mms()
                .forEach((mm, space) -> space.ptes().forEach((va, pte) -> {
                    if (pte instanceof Pte.Present entry && pages.contains(entry.page())) {
                        places.add(new Place(mm, va));
                    }
                }));
        return places;
    }
}
