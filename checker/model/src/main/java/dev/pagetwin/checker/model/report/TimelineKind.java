package dev.pagetwin.checker.model.report;

import dev.pagetwin.spec.state.Id;
import java.util.List;
import java.util.stream.Stream;

/** The type of object that a timeline follows. */
public enum TimelineKind {
    MM("process"),
    CALL("in progress"),
    PTE("PTE"),
    PAGE("page frame"),
    SLOT("swap slot"),
    SAVED_TAGS("saved tags"),
    TAG_BLOCK("tag block"),
    CONTPTE("block"),
    TLB("flushes"),
    OFFSET("page of the shared file"),
    DEVICE("swap device"),
    LEAKED_TAGS("leaked tag storage"),
    COUNTER("counter");

    /** Identifies one object. The components are those of its {@link ObjectTimeline}. */
    record Key(TimelineKind kind, String name, List<String> symbols) {}

    private final String words;

    TimelineKind(String words) {
        this.words = words;
    }

    /** The words that follow an object's name in the HTML report, unless the name has them. */
    public String words() {
        return words;
    }

    /** The key of an object of this type, whose name has these ids. */
    Key key(String name, Id... ids) {
        return new Key(this, name, Stream.of(ids).map(Id::symbol).toList());
    }

    /** Whether one timeline of this type covers many pages. */
    public boolean isSummary() {
        return this == TAG_BLOCK || this == CONTPTE || this == TLB;
    }
}
