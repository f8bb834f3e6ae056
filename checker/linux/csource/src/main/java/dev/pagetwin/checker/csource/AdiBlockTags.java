package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.page.NibbleTags;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * Implements SPARC's instructions that load and store memory tags, on the pages of pagetwin's Java model. The kernel's
 * C code runs in an {@link AdiSandbox}, and uses these instructions in its <em>hooks</em>: the functions that save a
 * page's tags at swap-out and restore them at swap-in.
 *
 * <p>The C code has one tag for each <em>block</em> of a page, and the model has one for each <em>granule</em>. The C
 * code needs at least 16 blocks in a page, but the model's pages may have fewer granules. The granules' tags then
 * repeat across the blocks: if two granules have the tags 3 and 5, the C code sees 3, 5, 3, 5 and so on.
 */
final class AdiBlockTags {
    /** The bytes that one tag covers. Real hardware has 64-byte blocks. Ours are smaller, like the model's pages. */
    static final int BLOCK_BYTES = 8;

    /**
     * The PFN of the <em>scratch page</em>, which is not part of the model. To find out which tags the C code has
     * saved, pagetwin makes the C code restore them to this page, and then calls {@link #readScratchPage}.
     */
    static final int SCRATCH_PFN = 1 << 16;

    /**
     * The fewest blocks in a page. When {@code adi_64.c} rounds a tag buffer up to whole pages, it adds a page minus a
     * block, and not a page minus a byte. So a buffer that is smaller than a block would get no page at all. The tags
     * of one page must therefore fill a block, at two tags to a byte.
     */
    private static final int MIN_BLOCKS = 2 * BLOCK_BYTES;

    private static final int TAG_MASK = 0xf;

    /** Gives access to the model's pages and sizes. */
    private final ArchEnv env;

    /** A buffer for the tags of one page of the model, two granules to a byte. */
    private final byte[] packedTags;

    /** The tags that were last restored to the page {@link #SCRATCH_PFN}, two granules to a byte. */
    private final byte[] scratchTags;

    /**
     * The pages that the running hook has written to. Maps a PFN to the tag of each block. The C code writes one block
     * at a time, so the tags are collected here, and go to the model when the hook ends.
     */
    private final Map<Integer, byte[]> pendingBlockTags = new HashMap<>();

    AdiBlockTags(ArchEnv env) {
        this.env = env;
        this.packedTags = new byte[env.geometry().tagBytes()];
        this.scratchTags = new byte[packedTags.length];
    }

    /**
     * Returns the C code's {@code PAGE_SHIFT}. Its pages are as small as possible, but have at least as many blocks as
     * there are granules, and at least {@link #MIN_BLOCKS} blocks.
     */
    static int pageShift(int granules) {
        int leastBytes = BLOCK_BYTES * Math.max(MIN_BLOCKS, granules);
        return Integer.SIZE - Integer.numberOfLeadingZeros(leastBytes - 1); // log2, rounded up
    }

    /** The size of a page in the C code. */
    static int pageBytes(int granules) {
        return 1 << pageShift(granules);
    }

    /** Returns the tag at a physical address, including what the running hook has written so far. */
    long loadTag(int address) {
        byte[] blocks = pendingBlockTags.get(pfnOf(address));
        return blocks != null ? blocks[blockOf(address)] : tagInModel(pfnOf(address), blockOf(address));
    }

    /** The tag that the model has for a block of a page. The scratch page starts with all tags 0. */
    private byte tagInModel(int pfn, int block) {
        if (pfn == SCRATCH_PFN) {
            return 0;
        }
        env.readTags(Ids.pfn(pfn), packedTags);
        return tagOfBlock(packedTags, block);
    }

    /** Picks a block's tag from the tags of a page's granules, which repeat across the blocks. */
    private byte tagOfBlock(byte[] granuleTags, int block) {
        int granule = block % env.geometry().granules();
        return (byte) NibbleTags.get(granuleTags, /* base= */ 0, granule);
    }

    /** Records the tag, which has four bits, that the C code stores at a physical address. */
    void storeTag(int address, int tag) {
        byte[] blocks = pendingBlockTags.computeIfAbsent(pfnOf(address), this::blockTagsInModel);
        blocks[blockOf(address)] = (byte) (tag & TAG_MASK);
    }

    /** Returns the tag of each block of a page, as the model has them now. For the scratch page, all are 0. */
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

    /** Copies the tags that the running hook has stored into the model. */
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

    /** Takes one tag for each granule from the first blocks of a page, and writes them two to a byte. */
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
