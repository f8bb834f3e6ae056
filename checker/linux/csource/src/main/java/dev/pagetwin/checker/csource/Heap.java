package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.model.guard.LostMemory;
import java.util.Arrays;
import run.endive.runtime.Memory;

/**
 * The C code's heap, with snapshots of its globals and reachable allocations.
 *
 * <p>Snapshots are canonical: allocations are relocated in traversal order, so their addresses do not distinguish
 * states. Any word that points into an allocation counts as a pointer, unless {@link Links} excludes it. The heap's
 * base address makes false pointers unlikely; one would corrupt the restored state, which the search detects.
 */
final class Heap {
    /** Where a pointer that is stored in an allocation may point. A global may always point anywhere. */
    enum Links {
        /** To any byte of an allocation, as with an embedded list head. */
        ANYWHERE,

        /**
         * Only a pointer to the first byte counts. Tags and user addresses often look like pointers into a large
         * allocation.
         */
        TO_START
    }

    /** The heap's base: above the stack and globals, at an address unlikely to occur as data. */
    static final int BASE = 0x0002f5a0;

    private static final int GRAIN = 16;

    /** Poison for freed memory, to expose use after free. */
    private static final byte FREED = 0x6b;

    private final Memory memory;
    private final int from;
    private final byte[] boot;
    private final Links links;

    /** Per 16-byte unit: the size in bytes of the allocation starting there, 0 if free, -1 inside an allocation. */
    private final int[] size;

    /** Per 16-byte unit: the relocation target of the allocation starting there; 0 if not yet visited. */
    private final int[] moved;

    private int used;
    private int grains;
    private int[] order = new int[16];
    private int found;
    private int next;
    private boolean judgesLeaks = true;

    /**
     * Creates the heap of a fresh sandbox.
     *
     * @param from the start address of the globals
     * @param to their end address
     * @param bytes the heap size
     */
    Heap(Memory memory, int from, int to, int bytes, Links links) {
        this.links = links;
        this.memory = memory;
        this.from = from;
        this.size = new int[bytes / GRAIN];
        this.moved = new int[bytes / GRAIN];
        this.boot = memory.readBytes(from, (to - from + 3) & -4);
    }

    /** First-fit {@code kzalloc}. Returns 0 if the heap is full. */
    int alloc(int bytes) {
        int need = grains(bytes);
        int at = 0;
        while (at + need <= size.length) {
            int free = 0;
            while (free < need && size[at + free] == 0) {
                free++;
            }
            if (free == need) {
                take(at, bytes);
                memory.fill((byte) 0, address(at), address(at + need));
                return address(at);
            }
            at += free + 1;
        }
        return 0;
    }

    private static int grains(int bytes) {
        return Math.max(1, (bytes + GRAIN - 1) / GRAIN);
    }

    private static int address(int grain) {
        return BASE + grain * GRAIN;
    }

    private void take(int at, int bytes) {
        size[at] = Math.max(1, bytes);
        Arrays.fill(size, at + 1, at + grains(bytes), -1);
        used++;
        grains = Math.max(grains, at + grains(bytes));
    }

    /** {@code kfree}. Returns the size of the block in bytes. */
    int free(int address) {
        int at = grain(address);
        if (at < 0 || size[at] <= 0 || address != address(at)) {
            throw new Trap(at >= 0 && size[at] == 0 ? "double kfree" : "kfree of an invalid pointer");
        }
        int end = at + grains(size[at]);
        memory.fill(FREED, address(at), address(end));
        Arrays.fill(size, at, end, 0);
        used--;
        return (end - at) * GRAIN;
    }

    /** The index of the 16-byte unit containing an address, or -1. */
    private int grain(int address) {
        int at = address - BASE;
        return at < 0 || at >= size.length * GRAIN ? -1 : at / GRAIN;
    }

    /**
     * Runs C, and undoes what it has written. A snapshot would not do: dense tags can look like a pointer, which
     * {@link #load} would change.
     */
    void rollBack(Runnable calls) {
        byte[] globals = memory.readBytes(from, boot.length);
        byte[] contents = memory.readBytes(BASE, grains * GRAIN);
        int[] sizes = Arrays.copyOf(size, grains);
        int allocations = used;
        calls.run();
        memory.write(from, globals, 0, globals.length);
        memory.write(BASE, contents, 0, contents.length);
        Arrays.fill(size, sizes.length, grains, 0);
        System.arraycopy(sizes, 0, size, 0, sizes.length);
        grains = sizes.length;
        used = allocations;
    }

    // ---- snapshots: the count, offsets and values of changed globals, then each allocation's size and contents

    /** Takes a snapshot. Throws {@link Trap} if an allocation is unreachable. */
    long[] save() {
        Arrays.fill(moved, 0, grains, 0);
        found = 0;
        next = BASE;
        long[] out = new long[16];
        int at = 1;
        for (int i = 0; i < boot.length; i += 4) {
            int now = memory.readInt(from + i);
            if (now != bootWord(i)) {
                out = room(out, at);
                out[at++] = (long) i << 32 | relocate(now, Links.ANYWHERE) & 0xffffffffL;
            }
        }
        out[0] = at - 1;
        for (int block = 0; block < found; block++) {
            int start = order[block];
            int bytes = size[start];
            out = room(out, at + bytes / 8 + 2);
            out[at++] = bytes;
            for (int i = 0; i < bytes; i += 8) {
                long high = i + 4 < bytes ? word(start, i + 4, bytes) : 0;
                out[at++] = high << 32 | word(start, i, bytes) & 0xffffffffL;
            }
        }
        while (found != used) {
            int lost = 0;
            while (size[lost] <= 0 || moved[lost] != 0) {
                lost++;
            }
            if (judgesLeaks) {
                throw new Trap(
                        "a block of " + size[lost] + " bytes is leaked: unreachable and never freed", new LostMemory());
            }
            free(address(lost));
        }
        return Arrays.copyOf(out, at);
    }

    /** Makes {@link #save} free an unreachable allocation, and not throw. */
    void ignoreLeaks() {
        judgesLeaks = false;
    }

    private static long[] room(long[] out, int at) {
        return at < out.length ? out : Arrays.copyOf(out, 2 * at);
    }

    private int bootWord(int i) {
        return boot[i] & 255 | (boot[i + 1] & 255) << 8 | (boot[i + 2] & 255) << 16 | boot[i + 3] << 24;
    }

    private int word(int grain, int i, int bytes) {
        int at = address(grain) + i;
        return i + 4 <= bytes ? relocate(memory.readInt(at), links) : memory.readInt(at) & -1 >>> 8 * (i + 4 - bytes);
    }

    /** Relocates a heap pointer to the address that it will have after {@link #load}. */
    private int relocate(int word, Links allowed) {
        int grain = grain(word);
        if (grain < 0 || size[grain] == 0) {
            return word;
        }
        while (size[grain] == -1) {
            grain--;
        }
        int offset = word - address(grain);
        if (offset >= size[grain] || (offset > 0 && allowed == Links.TO_START)) {
            return word;
        }
        if (moved[grain] == 0) {
            if (found == order.length) {
                order = Arrays.copyOf(order, 2 * found);
            }
            order[found++] = grain;
            moved[grain] = next;
            next += grains(size[grain]) * GRAIN;
        }
        return moved[grain] + offset;
    }

    /** Restores a snapshot from {@link #save}. A single zero word is the initial state. */
    void load(long[] saved) {
        memory.write(from, boot, 0, boot.length);
        int variables = (int) saved[0];
        for (int i = 1; i <= variables; i++) {
            memory.writeI32(from + (int) (saved[i] >>> 32), (int) saved[i]);
        }
        Arrays.fill(size, 0, grains, 0);
        used = 0;
        grains = 0;
        for (int at = 1 + variables; at < saved.length; ) {
            int bytes = (int) saved[at++];
            int grain = grains;
            take(grain, bytes);
            for (int i = 0; i < bytes; i += 8) {
                memory.writeLong(address(grain) + i, saved[at++]);
            }
        }
    }
}
