package dev.pagetwin.checker.csource.wasm;

import dev.pagetwin.checker.common.stop.Unsupported;
import run.endive.runtime.ByteArrayMemory;
import run.endive.runtime.Instance;
import run.endive.runtime.Memory;
import run.endive.wasm.types.DataSegment;
import run.endive.wasm.types.MemoryLimits;

/**
 * A sandbox's memory, which forwards each integer access from {@link #FORWARDED_BASE} on to Java, as one of a 64-bit
 * word, in program order. The words are the model's PTEs, or the {@code struct page} array.
 */
@SuppressWarnings("removal") // the interface still requires its deprecated methods
public final class ForwardingMemory implements Memory {
    /** The address at which the forwarded range starts. pagetwin's own C files must use the same address. */
    public static final int FORWARDED_BASE = 0x60000000;

    public interface ForwardedWords {
        /** Index 0 is the word at {@link ForwardingMemory#FORWARDED_BASE}. */
        long read(int index);

        void write(int index, long value);
    }

    private final ByteArrayMemory ram;
    private final ForwardedWords forwardedWords;

    public ForwardingMemory(MemoryLimits limits, ForwardedWords forwardedWords) {
        this.ram = new ByteArrayMemory(limits);
        this.forwardedWords = forwardedWords;
    }

    /** @throws Unsupported if an access of this size would span two words */
    private static void requireOneWord(int address, int bytes) {
        if (address % Long.BYTES + bytes > Long.BYTES) {
            throw new Unsupported("an unaligned access to a PTE or to struct page");
        }
    }

    /** Reads the forwarded word that contains this address, shifted so that the addressed byte is the lowest. */
    private long readForwarded(int address, int bytes) {
        requireOneWord(address, bytes);
        return forwardedWords.read(wordIndex(address)) >>> bitOffset(address);
    }

    /** Only a write of less than a word reads the old word. */
    private void writeForwarded(int address, long value, int bytes) {
        requireOneWord(address, bytes);
        int index = wordIndex(address);
        int shift = bitOffset(address);
        long mask = -1L >>> (Long.SIZE - Byte.SIZE * bytes); // 0xffff for two bytes
        long keptBits = bytes == Long.BYTES ? 0 : forwardedWords.read(index) & ~(mask << shift);
        forwardedWords.write(index, keptBits | ((value & mask) << shift));
    }

    private static int wordIndex(int address) {
        return (address - FORWARDED_BASE) / Long.BYTES;
    }

    private static int bitOffset(int address) {
        return Byte.SIZE * (address % Long.BYTES);
    }

    @Override
    public long readLong(int address) {
        return address < FORWARDED_BASE ? ram.readLong(address) : readForwarded(address, Long.BYTES);
    }

    @Override
    public int readInt(int address) {
        return address < FORWARDED_BASE ? ram.readInt(address) : (int) readForwarded(address, Integer.BYTES);
    }

    @Override
    public short readShort(int address) {
        return address < FORWARDED_BASE ? ram.readShort(address) : (short) readForwarded(address, Short.BYTES);
    }

    @Override
    public long readU16(int address) {
        return address < FORWARDED_BASE ? ram.readU16(address) : readForwarded(address, Short.BYTES) & 0xffff;
    }

    @Override
    public byte read(int address) {
        return address < FORWARDED_BASE ? ram.read(address) : (byte) readForwarded(address, Byte.BYTES);
    }

    @Override
    public void writeLong(int address, long value) {
        if (address < FORWARDED_BASE) {
            ram.writeLong(address, value);
        } else {
            writeForwarded(address, value, Long.BYTES);
        }
    }

    @Override
    public void writeI32(int address, int value) {
        if (address < FORWARDED_BASE) {
            ram.writeI32(address, value);
        } else {
            writeForwarded(address, value, Integer.BYTES);
        }
    }

    @Override
    public void writeShort(int address, short value) {
        if (address < FORWARDED_BASE) {
            ram.writeShort(address, value);
        } else {
            writeForwarded(address, value, Short.BYTES);
        }
    }

    @Override
    public void writeByte(int address, byte value) {
        if (address < FORWARDED_BASE) {
            ram.writeByte(address, value);
        } else {
            writeForwarded(address, value, Byte.BYTES);
        }
    }

    // ---- the remaining methods are never forwarded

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
    public void write(int address, byte[] data, int offset, int size) {
        ram.write(address, data, offset, size);
    }

    @Override
    public byte[] readBytes(int address, int size) {
        return ram.readBytes(address, size);
    }

    @Override
    public void writeF32(int address, float value) {
        ram.writeF32(address, value);
    }

    @Override
    public long readF32(int address) {
        return ram.readF32(address);
    }

    @Override
    public float readFloat(int address) {
        return ram.readFloat(address);
    }

    @Override
    public void writeF64(int address, double value) {
        ram.writeF64(address, value);
    }

    @Override
    public double readDouble(int address) {
        return ram.readDouble(address);
    }

    @Override
    public long readF64(int address) {
        return ram.readF64(address);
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
