package dev.pagetwin.impl.page;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.spec.id.PfnNo;

/**
 * The memory tags (MTE) of all page frames. As on hardware, freed frames keep their tags.
 *
 * <p>A small machine keeps all tags in one array ({@code FlatTagMemory}). That array would be too big for a large
 * machine, which therefore stores only one number for most pages ({@code SlabTagMemory}).
 */
public abstract class TagMemory {

    TagMemory() {}

    /** All tags of the new memory are 0. */
    static TagMemory create(Geometry geometry) {
        Thresholds thresholds = geometry.thresholds();
        boolean isLarge = (long) geometry.frames() * geometry.tagBytes() > thresholds.of(Threshold.FLAT_TAGS);
        return thresholds.reach(Threshold.FLAT_TAGS, isLarge && SlabTagMemory.supports(geometry))
                ? new SlabTagMemory(geometry)
                : new FlatTagMemory(geometry);
    }

    abstract int get(@PfnNo int pfn, int granule);

    abstract void set(@PfnNo int pfn, int granule, int tag);

    /** Copies all tags of the page to {@code packed}, two to a byte. */
    abstract void read(@PfnNo int pfn, byte[] packed);

    /** Sets all tags of the page from {@code packed}, which has two in each byte. */
    abstract void write(@PfnNo int pfn, byte[] packed);

    abstract void zero(@PfnNo int pfn);

    abstract void copy(@PfnNo int to, @PfnNo int from);

    public abstract String malformed();

    /** Writes all tags to a snapshot. Both subclasses write the same format: the flat array. */
    abstract void save(Snapshot.Writer out);

    abstract void load(Snapshot.Reader in);
}
