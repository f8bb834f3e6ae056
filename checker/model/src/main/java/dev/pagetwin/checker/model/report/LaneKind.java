package dev.pagetwin.checker.model.report;

/** The type of object that a timeline follows. */
public enum LaneKind {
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

    /** One object, which has a timeline if it changes. */
    record Key(LaneKind kind, String name) {}

    private final String words;

    LaneKind(String words) {
        this.words = words;
    }

    /** The words that follow an object's name in the HTML report, unless the name has them. */
    public String words() {
        return words;
    }

    Key named(String name) {
        return new Key(this, name);
    }

    /** Whether one timeline of this type covers many pages. */
    public boolean isSummary() {
        return this == TAG_BLOCK || this == CONTPTE || this == TLB;
    }
}
