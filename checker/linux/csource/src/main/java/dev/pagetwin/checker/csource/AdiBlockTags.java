package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.page.NibbleTags;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * Implements SPARC's tag loads and stores on the model's pages. The C code has a tag per block, and needs at least 16
 * blocks in a page, so the tags of fewer granules repeat: it sees 3, 5, 3, 5 and so on.
 */
final class AdiBlockTags {
    /** The bytes that one tag covers. Real hardware has 64. */
    static final int BLOCK_BYTES = 8;

    /** A scratch page outside the model, to which pagetwin has the C code restore tags in order to read them. */
    static final int SCRATCH_PFN = 1 << 16;

    /**
     * {@code adi_64.c} rounds a tag buffer up by adding a page minus a block, so a buffer smaller than a block would
     * get no page. One page's tags, two to a byte, must therefore fill a block.
     */
    private static final int MIN_BLOCKS = 2 * BLOCK_BYTES;

    private static final int TAG_MASK = 0xf;

    private final ArchEnv env;

    /** Two granules to a byte. */
    private final byte[] packedTags;

    /** Two granules to a byte. */
    private final byte[] scratchTags;

    /** The block tags by PFN. The C code writes one block at a time, so they go to the model when the hook ends. */
    private final Map<Integer, byte[]> pendingBlockTags = new HashMap<>();

    AdiBlockTags(ArchEnv env) {
        this.env = env;
        this.packedTags = new byte[env.geometry().tagBytes()];
        this.scratchTags = new byte[packedTags.length];
    }

    static int pageShift(int granules) {
        int leastBytes = BLOCK_BYTES * Math.max(MIN_BLOCKS, granules);
        return Integer.SIZE - Integer.numberOfLeadingZeros(leastBytes - 1); // log2, rounded up
    }

    static int pageBytes(int granules) {
        return 1 << pageShift(granules);
    }

    /** Returns the tag at a physical address, including what the running hook has written so far. */
    long loadTag(int address) {
        byte[] blocks = pendingBlockTags.get(pfnOf(address));
        return blocks != null ? blocks[blockOf(address)] : tagInModel(pfnOf(address), blockOf(address));
    }

    private byte tagInModel(int pfn, int block) {
        if (pfn == SCRATCH_PFN) {
            return 0;
        }
        env.readTags(Ids.pfn(pfn), packedTags);
        return tagOfBlock(packedTags, block);
    }

    private byte tagOfBlock(byte[] granuleTags, int block) {
        int granule = block % env.geometry().granules();
        return (byte) NibbleTags.get(granuleTags, /* base= */ 0, granule);
    }

    void storeTag(int address, int tag) {
        byte[] blocks = pendingBlockTags.computeIfAbsent(pfnOf(address), this::blockTagsInModel);
        blocks[blockOf(address)] = (byte) (tag & TAG_MASK);
    }

    private byte[] blockTagsInModel(int pfn) {
        int granules = env.geometry().granules();
        byte[] blocks = new byte[pageBytes(granules) / BLOCK_BYTES];
        if (pfn != SCRATCH_PFN) {
            env.readTags(Ids.pfn(pfn), packedTags);
            for (int block = 0; block < blocks.length; block++) {
                blocks[block] = tagOfBlock(packedTags, block);
            }
        }
        return blocks;
    }

    private int pfnOf(int address) {
        return address >>> pageShift(env.geometry().granules());
    }

    private int blockOf(int address) {
        int pageMask = pageBytes(env.geometry().granules()) - 1;
        return (address & pageMask) / BLOCK_BYTES;
    }

    void discardPendingStores() {
        pendingBlockTags.clear();
    }

    void commitPendingStores() {
        pendingBlockTags.forEach(this::commitPage);
    }

    private void commitPage(int pfn, byte[] blocks) {
        if (pfn == SCRATCH_PFN) {
            packGranuleTags(blocks, scratchTags);
        } else {
            packGranuleTags(blocks, packedTags);
            requireRepeatingTags(blocks);
            env.writeTags(Ids.pfn(pfn), packedTags);
        }
    }

    private void packGranuleTags(byte[] blocks, byte[] out) {
        int granules = env.geometry().granules();
        Arrays.fill(out, (byte) 0);
        for (int granule = 0; granule < granules; granule++) {
            NibbleTags.set(out, /* base= */ 0, granule, blocks[granule]);
        }
    }

    /** The tags of each page that the C code has saved repeat, as in 3, 5, 3, 5. So 3, 5, 3, 7 comes from no page. */
    private void requireRepeatingTags(byte[] blocks) {
        int granules = env.geometry().granules();
        for (int block = granules; block < blocks.length; block++) {
            if (blocks[block] != blocks[block % granules]) {
                throw new Trap("restores tags that no page had");
            }
        }
    }

    void clearScratchPage() {
        Arrays.fill(scratchTags, (byte) 0);
    }

    /** Writes the tags of the scratch page to {@code out}, one byte per granule. */
    void readScratchPage(byte[] out) {
        for (int granule = 0; granule < out.length; granule++) {
            out[granule] = (byte) NibbleTags.get(scratchTags, /* base= */ 0, granule);
        }
    }
}
