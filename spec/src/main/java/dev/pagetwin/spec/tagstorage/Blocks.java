package dev.pagetwin.spec.tagstorage;

import java.util.BitSet;
import java.util.Collections;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Works out which blocks of tag storage a range of data pages needs, and which pages of the range use each block. These
 * are the blocks that {@code reserve_tag_storage} must reserve for the range. The range need not be aligned.
 *
 * <p>All pages are given by frame number, and a block by its first page.
 */
public final class Blocks {
    private final int firstDataPage;

    /** For each block, the data pages that use it. Bit {@code i} stands for page {@code firstDataPage + i}. */
    private final SortedMap<Integer, BitSet> users = new TreeMap<>();

    private Blocks(int firstDataPage) {
        this.firstDataPage = firstDataPage;
    }

    /**
     * The blocks for the range of {@code pages} data pages that starts at {@code first}.
     *
     * @param region the layout that says which block holds the tags of each data page
     * @throws IllegalArgumentException if a page is not a data page of the region
     */
    public static Blocks of(Region region, int first, int pages) {
        if (!region.holds(first, pages)) {
            throw new IllegalArgumentException("blocks: found " + pages + " pages at " + first + ", expected some of "
                    + region.memPages() + " at " + region.memStart());
        }
        Blocks blocks = new Blocks(first);
        for (int page = first; page < first + pages; page++) {
            int blockStart = region.block(region.tagPage(page));
            BitSet blockUsers = blocks.users.computeIfAbsent(blockStart, _ -> new BitSet());
            blockUsers.set(page - first);
        }
        return blocks;
    }

    public Set<Integer> starts() {
        return Collections.unmodifiableSet(users.keySet());
    }

    public Set<Integer> users(int blockStart) {
        BitSet blockUsers = users.get(blockStart);
        if (blockUsers == null) {
            return Set.of();
        }
        return blockUsers.stream().mapToObj(i -> firstDataPage + i).collect(Collectors.toUnmodifiableSet());
    }

    public int userCount(int blockStart) {
        BitSet blockUsers = users.get(blockStart);
        return blockUsers == null ? 0 : blockUsers.cardinality();
    }

    public int count() {
        return users.size();
    }
}
