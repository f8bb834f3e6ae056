package dev.pagetwin.spec.state;

import org.apiguardian.api.API;

/**
 * The expected content of a page (ghost state): the data and tags last stored. One value represents all its data.
 *
 * @param discardable whether {@code MADV_FREE} was applied since the last store, so that it may read as zero
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Content(int data, Tags tags, boolean discardable) {
    /** Content that must be preserved. */
    public Content(int data, Tags tags) {
        this(data, tags, /* discardable= */ false);
    }

    /** The expected content of a page that was never written: zero data and zero tags. */
    public static Content zero(int granules) {
        return new Content(0, Tags.zero(granules));
    }

    public Content withData(int value) {
        return new Content(value, tags);
    }

    public Content withTags(Tags value) {
        return new Content(data, value);
    }

    /** This content after {@code MADV_FREE}. */
    public Content lazilyFreed() {
        return new Content(data, tags, /* discardable= */ true);
    }

    public boolean isZero() {
        return data == 0 && tags.isZero();
    }
}
