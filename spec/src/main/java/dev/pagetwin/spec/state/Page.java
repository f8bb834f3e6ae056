package dev.pagetwin.spec.state;

import dev.pagetwin.spec.id.TagState;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The content of a page frame. Invalid tags are stored as zero, so equivalent pages are equal.
 *
 * @param data the data, one value for the whole page
 * @param tags the tags; zero unless TAGGED
 * @param tagState whether the tags are valid
 * @param exclusive {@code PageAnonExclusive}; never set for an unmapped page
 * @param reserved whether dynamic tag storage is reserved for the frame; stays set until the frame is freed
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Page(int data, Tags tags, TagState tagState, boolean exclusive, boolean reserved) {
    /** The results of {@link #blank}. Sharing them makes thousands of free frames cheap to compare. */
    private static final @Nullable Page[] BLANKS = new Page[Tags.MAX_GRANULES + 1];

    /** A page for which no tag storage is reserved. */
    public Page(int data, Tags tags, TagState tagState, boolean exclusive) {
        this(data, tags, tagState, exclusive, /* reserved= */ false);
    }

    /** A page without {@code PageAnonExclusive}. */
    public Page(int data, Tags tags, TagState tagState) {
        this(data, tags, tagState, /* exclusive= */ false);
    }

    /** Nothing stored, no tags. */
    public static Page blank(int granules) {
        Page blank = BLANKS[granules];
        if (blank == null) {
            blank = new Page(0, Tags.zero(granules), TagState.UNTAGGED);
            BLANKS[granules] = blank;
        }
        return blank;
    }

    public boolean tagged() {
        return tagState == TagState.TAGGED;
    }

    public Page withData(int value) {
        return new Page(value, tags, tagState, exclusive, reserved);
    }

    /** The page tagged, with these tags. */
    public Page withTags(Tags value) {
        return new Page(data, value, TagState.TAGGED, exclusive, reserved);
    }

    /** The page in a state without meaningful tags. */
    public Page withoutTags(TagState state) {
        return new Page(data, Tags.zero(tags.granules()), state, exclusive, reserved);
    }

    public Page withExclusive(boolean value) {
        return new Page(data, tags, tagState, value, reserved);
    }

    public Page withReserved(boolean value) {
        return new Page(data, tags, tagState, exclusive, value);
    }
}
