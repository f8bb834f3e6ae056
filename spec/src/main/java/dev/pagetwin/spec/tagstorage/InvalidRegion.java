package dev.pagetwin.spec.tagstorage;

/** A layout of tag storage that is not possible. Its message reads "region: has 3 pages of tags, expected ...". */
public final class InvalidRegion extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private final String found;
    private final String expected;

    InvalidRegion(String found, String expected) {
        super("region: " + found + ", expected " + expected);
        this.found = found;
        this.expected = expected;
    }

    /** What is wrong with the region, such as "has 3 pages of tags". */
    public String found() {
        return found;
    }

    /** What would be right, such as "whole blocks of 2". */
    public String expected() {
        return expected;
    }
}
