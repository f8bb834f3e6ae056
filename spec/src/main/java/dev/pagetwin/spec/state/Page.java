package dev.pagetwin.spec.state;

import dev.pagetwin.spec.id.TagState;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The content and flags of a page frame. If the tags are not valid they are stored as zero, so that leftover tags
 * cannot make two pages unequal.
 *
 * @param data the data, one value for the whole page
 * @param tags one tag for each granule (16 bytes on arm64); all zero unless {@code tagState} is TAGGED
 * @param tagState whether the tags are undefined (UNTAGGED), being initialised (LOCKED) or valid (TAGGED)
 * @param exclusive {@code PageAnonExclusive}; set only if the page is mapped, or a swap fault is about to map it
 * @param reserved whether RAM has been reserved to hold this frame's tags; stays set until the frame is freed. Used
 *     only with dynamic tag storage, where the kernel lends that RAM to programs while no tags need it
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Page(int data, Tags tags, TagState tagState, boolean exclusive, boolean reserved) {
    /**
     * A cache for {@link #blank}, indexed by the number of granules. Thousands of free frames then share one object,
     * and are cheap to compare.
     */
    private static final @Nullable Page[] BLANKS = new Page[Tags.MAX_GRANULES + 1];

    /** A page for which no tag storage is reserved. */
    public Page(int data, Tags tags, TagState tagState, boolean exclusive) {
        this(data, tags, tagState, exclusive, /* reserved= */ false);
    }

    /** A page without {@code PageAnonExclusive}, for which no tag storage is reserved. */
    public Page(int data, Tags tags, TagState tagState) {
        this(data, tags, tagState, /* exclusive= */ false);
    }

    /** An untagged page with zero data. {@code granules} is the number of tags that a page has room for. */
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

    /** A copy that has these tags and is TAGGED. */
    public Page withTags(Tags value) {
        return new Page(data, value, TagState.TAGGED, exclusive, reserved);
    }

    /** A copy whose tags are not valid; {@code state} is UNTAGGED or LOCKED. */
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
