package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import run.endive.runtime.ByteArrayMemory;
import run.endive.runtime.Instance;
import run.endive.runtime.Memory;
import run.endive.wasm.types.DataSegment;
import run.endive.wasm.types.MemoryLimits;

/**
 * WebAssembly memory that forwards accesses from {@link #TABLES} upwards to the model's 64-bit PTEs, in program order.
 * Tag stores map their {@code struct page} array there instead.
 */
@SuppressWarnings("removal") // the interface still requires its deprecated methods
final class TableMemory implements Memory {
    /** Must match the address in the C export wrappers. */
    static final int TABLES = 0x60000000;

    /** The backing store of the forwarded range. */
    interface Entries {
        /** Reads a 64-bit word. PTEs are indexed across all address spaces. */
        long read(int index);

        /** Writes a 64-bit word. */
        void write(int index, long value);
    }

    private final ByteArrayMemory ram;
    private final Entries entries;

    TableMemory(MemoryLimits limits, Entries entries) {
        this.ram = new ByteArrayMemory(limits);
        this.entries = entries;
    }

    /** @throws Unsupported if an access of this size would span two words */
    private static void requireOneWord(int at, int bytes) {
        if ((at & 7) + bytes > Long.BYTES) {
            throw new Unsupported("an unaligned access to a PTE or to struct page");
        }
    }

    private long part(int at, int bytes) {
        requireOneWord(at, bytes);
        return entries.read(at - TABLES >> 3) >>> 8 * (at & 7);
    }

    private void put(int at, long value, long mask) {
        requireOneWord(at, Long.bitCount(mask) / Byte.SIZE);
        int index = at - TABLES >> 3;
        int shift = 8 * (at & 7);
        long kept = mask == -1 ? 0 : entries.read(index) & ~(mask << shift);
        entries.write(index, kept | (value & mask) << shift);
    }

    @Override
    public long readLong(int at) {
        return at < TABLES ? ram.readLong(at) : part(at, Long.BYTES);
    }

    @Override
    public int readInt(int at) {
        return at < TABLES ? ram.readInt(at) : (int) part(at, Integer.BYTES);
    }

    @Override
    public short readShort(int at) {
        return at < TABLES ? ram.readShort(at) : (short) part(at, Short.BYTES);
    }

    @Override
    public long readU16(int at) {
        return at < TABLES ? ram.readU16(at) : part(at, Short.BYTES) & 0xffff;
    }

    @Override
    public byte read(int at) {
        return at < TABLES ? ram.read(at) : (byte) part(at, Byte.BYTES);
    }

    @Override
    public void writeLong(int at, long value) {
        if (at < TABLES) {
            ram.writeLong(at, value);
        } else {
            put(at, value, -1);
        }
    }

    @Override
    public void writeI32(int at, int value) {
        if (at < TABLES) {
            ram.writeI32(at, value);
        } else {
            put(at, value, 0xffffffffL);
        }
    }

    @Override
    public void writeShort(int at, short value) {
        if (at < TABLES) {
            ram.writeShort(at, value);
        } else {
            put(at, value, 0xffff);
        }
    }

    @Override
    public void writeByte(int at, byte value) {
        if (at < TABLES) {
            ram.writeByte(at, value);
        } else {
            put(at, value, 0xff);
        }
    }

    // ---- the remaining methods only access memory below TABLES

    @Override
    public int pages() {
        return ram.pages();
    }

    @Override
    public int grow(int size) {
        return ram.grow(size);
    }

    @Override
    public int initialPages() {
        return ram.initialPages();
    }

    @Override
    public int maximumPages() {
        return ram.maximumPages();
    }

    @Override
    public boolean shared() {
        return ram.shared();
    }

    @Override
    public Object lock(int address) {
        return ram.lock(address);
    }

    @Override
    public int waitOn(int address, int expected, long timeout) {
        return ram.waitOn(address, expected, timeout);
    }

    @Override
    public int waitOn(int address, long expected, long timeout) {
        return ram.waitOn(address, expected, timeout);
    }

    @Override
    public int notify(int address, int max) {
        return ram.notify(address, max);
    }

    @Override
    public void initialize(Instance instance, DataSegment[] segments) {
        ram.initialize(instance, segments);
    }

    @Override
    public void initPassiveSegment(int segment, int to, int offset, int size) {
        ram.initPassiveSegment(segment, to, offset, size);
    }

    @Override
    public void write(int at, byte[] data, int offset, int size) {
        ram.write(at, data, offset, size);
    }

    @Override
    public byte[] readBytes(int at, int size) {
        return ram.readBytes(at, size);
    }

    @Override
    public void writeF32(int at, float value) {
        ram.writeF32(at, value);
    }

    @Override
    public long readF32(int at) {
        return ram.readF32(at);
    }

    @Override
    public float readFloat(int at) {
        return ram.readFloat(at);
    }

    @Override
    public void writeF64(int at, double value) {
        ram.writeF64(at, value);
    }

    @Override
    public double readDouble(int at) {
        return ram.readDouble(at);
    }

    @Override
    public long readF64(int at) {
        return ram.readF64(at);
    }

    @Override
    public void zero() {
        ram.zero();
    }

    @Override
    public void fill(byte value, int from, int to) {
        ram.fill(value, from, to);
    }

    @Override
    public void drop(int segment) {
        ram.drop(segment);
    }
}
