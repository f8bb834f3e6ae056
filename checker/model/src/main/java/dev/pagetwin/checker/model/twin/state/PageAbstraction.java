package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.refinement.Refinement;
import dev.pagetwin.spec.state.Destination;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Tags;
import java.util.Arrays;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Translates the implementation's folios, data and tags into the specification's types. */
final class PageAbstraction {
    private final KernelView view;

    /** A scratch buffer for the tags of one page, with one tag in each byte. */
    private final byte[] tags;

    /** A scratch buffer for the tags of one page, with two tags in each byte. */
    private final byte[] packedTags;

    private final TagComparer tagComparer;

    PageAbstraction(KernelView view, Bounds bounds, byte[] tagBuffer) {
        this.view = view;
        this.tags = tagBuffer;
        this.packedTags = new byte[view.geometry().tagBytes()];
        this.tagComparer = new TagComparer(bounds.pages(), bounds.granules());
    }

    /** The implementation uses a negative number for "no page". */
    static @Nullable Pfn pfnOrNull(int pfn) {
        return pfn < 0 ? null : Pfn.of(pfn);
    }

    /** The implementation's folio that begins at this frame; null for a free frame or a tail page. */
    @Nullable
    Folio folioAt(int pfn) {
        return isHead(pfn) ? folio(pfn) : null;
    }

    private boolean isHead(int pfn) {
        return !view.isFree(pfn) && view.head(pfn) == pfn;
    }

    private Folio folio(int pfn) {
        int slot = view.folioSlot(pfn);
        Pfn migrationTarget = pfnOrNull(view.migrationTo(pfn));
        Destination destination = migrationTarget == null
                ? null
                : new Destination(migrationTarget, view.moved(pfn), view.awaitsCopy(pfn));
        return new Folio(
                view.order(pfn),
                view.lockHolder(pfn),
                destination,
                view.dirty(pfn),
                view.writeback(pfn),
                slot < 0 ? null : SlotId.of(slot),
                view.lazyFree(pfn),
                view.ksm(pfn));
    }

    /**
     * A free frame's data reads as 0, because the next owner overwrites it. So do the tags of a page without
     * {@code PG_mte_tagged}, because no PTE exposes them.
     */
    Page actualPage(int pfn) {
        int data = view.isFree(pfn) ? 0 : view.data(pfn);
        TagState state = view.tagState(pfn);
        boolean exclusive = view.anonExclusive(pfn);
        boolean hasTagStorage = view.hasReservedTagStorage(pfn);
        if (state != TagState.TAGGED) {
            return new Page(data, Tags.zero(tags.length), state, exclusive, hasTagStorage);
        }
        view.tags(pfn, /* packed= */ packedTags, /* tagsOut= */ tags);
        return new Page(data, Tags.of(tags), TagState.TAGGED, exclusive, hasTagStorage);
    }

    /**
     * Like {@link #actualPage}, but with the specification's tags where {@code TagRestoreTolerance} excuses the
     * difference.
     */
    Page pageWithTolerances(Pfn id, Machine spec) {
        Page page = actualPage(id.index());
        return TagRestoreTolerance.excuses(view, id, page, spec) ? spec.page(id).withData(page.data()) : page;
    }

    /** Early or late tags count as a difference. */
    boolean agreesOnFrames(Machine spec) {
        for (Pfn id : spec.bounds().pfns()) {
            if (!agreesOnFrame(id, spec)) {
                return false;
            }
        }
        return true;
    }

    private boolean agreesOnFrame(Pfn id, Machine spec) {
        int pfn = id.index();
        if (!Objects.equals(folioAt(pfn), spec.folios().get(id))) {
            return false;
        }
        Page specified = spec.page(id);
        TagState state = view.tagState(pfn);
        boolean matches = specified.data() == (view.isFree(pfn) ? 0 : view.data(pfn))
                && specified.tagState() == state
                && specified.exclusive() == view.anonExclusive(pfn)
                && specified.reserved() == view.hasReservedTagStorage(pfn);
        if (!matches) {
            return false;
        }
        if (state != TagState.TAGGED) {
            // The tags of an untagged page read as zero.
            return specified.tags().isZero();
        }
        view.packedTags(pfn, packedTags);
        return tagComparer.areEqual(pfn, specified.tags(), packedTags);
    }

    Machine specWithActualTags(Machine spec) {
        Machine updated = spec;
        for (Pfn head : spec.folios().keys()) {
            int pages = spec.folios().at(head).pages();
            for (int i = 0; i < pages; i++) {
                Pfn id = head.plus(i);
                if (!agreesOnFrame(id, spec)) {
                    Page withActualTags =
                            Refinement.withTagsOf(/* designPage= */ actualPage(id.index()), spec.page(id));
                    updated = updated.withPage(id, withActualTags);
                }
            }
        }
        return updated;
    }

    /** Unpacking the tags of a real page costs more than a step, so this remembers each frame's last equal pair. */
    private static final class TagComparer {
        private final byte[] unpacked;

        /** For each frame, the two values that were last found equal. */
        private final @Nullable Tags[] specified;

        private final byte[] @Nullable [] packedCopies;

        TagComparer(int frames, int granules) {
            this.unpacked = new byte[granules];
            this.specified = new Tags[frames];
            this.packedCopies = new byte[frames][];
        }

        boolean areEqual(int frame, Tags tags, byte[] packed) {
            if (specified[frame] == tags && Arrays.equals(packedCopies[frame], packed)) {
                return true;
            }
            NibbleTags.unpack(packed, unpacked);
            boolean equal = tags.are(unpacked);
            // A few bytes are cheaper to unpack again than to remember.
            if (equal && packed.length > Long.BYTES) {
                specified[frame] = tags;
                packedCopies[frame] = packed.clone();
            }
            return equal;
        }
    }
}
