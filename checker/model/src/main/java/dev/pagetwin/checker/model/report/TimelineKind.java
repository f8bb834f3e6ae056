package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.twin.text.ObjectSymbols;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.stream.Stream;

public enum TimelineKind {
    MM("process"),
    CALL("in progress"),
    ADDRESS("address"),
    PAGE("page frame"),
    SLOT("swap slot"),
    SAVED_TAGS("in the tag store"),
    /** In place of {@link #SAVED_TAGS} where tags are saved at unmap, and so need not belong to a slot. */
    SWAP_IN(""),
    HOLDING("held by the design"),
    TAG_BLOCK("tag block"),
    CONTPTE("block"),
    TLB("flushes"),
    OFFSET("page of the shared file"),
    DEVICE("swap device"),
    LEAKED_TAGS("leaked tag storage"),
    COUNTER(""),
    /** Ghost state: what was stored at an address or a file offset. Only the specification remembers it. */
    EXPECTED("");

    record Key(TimelineKind kind, String name, List<String> symbols) {}

    private final String words;

    TimelineKind(String words) {
        this.words = words;
    }

    /** The words that follow an object's name in the HTML report, unless the name has them. */
    public String words() {
        return words;
    }

    Key key(String name, Id... ids) {
        return new Key(this, name, Stream.of(ids).map(Id::symbol).toList());
    }

    static Key address(MmId mm, Va va) {
        return ADDRESS.key(mm + " " + va, va);
    }

    static Key call(MmId mm) {
        return CALL.key(mm + " call");
    }

    static Key savedTags(Bounds bounds, SlotId slot) {
        return bounds.profile().save() == Profile.SaveAt.UNMAP
                ? SWAP_IN.key("swap-in of " + slot, slot)
                : SAVED_TAGS.key(slot + " tag buffer", slot);
    }

    static Key holding(String name) {
        return new Key(HOLDING, ImplMessages.ofLeak(name), List.copyOf(ObjectSymbols.in(name)));
    }

    static Key tagBlock(Pfn block) {
        return TAG_BLOCK.key(block + " tag block", block);
    }

    /** The key of an object of this type that is named after its id. */
    Key of(Id id) {
        return key(id.symbol(), id);
    }

    /** Whether one timeline of this type covers many pages. */
    public boolean isSummary() {
        return this == TAG_BLOCK || this == CONTPTE || this == TLB;
    }
}
