package dev.pagetwin.checker.memory;

import static dev.pagetwin.spec.memory.Memory.GRANULE;
import static dev.pagetwin.spec.memory.Memory.PAGE;

import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory;
import dev.pagetwin.spec.memory.ExtendedMemory.ForkAdvice;
import dev.pagetwin.spec.memory.ExtendedMemory.MapFlag;
import dev.pagetwin.spec.memory.LinuxErrors.Oddity;
import dev.pagetwin.spec.memory.Memory;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.function.UnaryOperator;

/** A call of a method of {@link Memory}. It need not be valid. */
public sealed interface MemoryCall {
    sealed interface OnRange extends MemoryCall {
        Range range();
    }

    sealed interface Access extends MemoryCall {
        Pointer pointer();

        default Unit unit() {
            return this instanceof Ldg || this instanceof Stg ? Unit.TAG : Unit.BYTE;
        }

        default int length() {
            return 1;
        }

        default boolean writes() {
            return this instanceof Store || this instanceof Stg || this instanceof Write;
        }

        /** The pages that it touches. */
        default Range range() {
            Pointer first = pointer();
            int last = first.plus((length() - 1L) * unit().bytes).page;
            return new Range(first.pid, first.page, length() == 0 ? 0 : last - first.page + 1);
        }
    }

    record Mmap(Range range, Prot prot, boolean tagged, Set<MapFlag> flags) implements OnRange {
        public Mmap(Range range, Prot prot, boolean tagged) {
            this(range, prot, tagged, Set.of());
        }

        Mmap with(Prot newProt, boolean isTagged) {
            return new Mmap(range, newProt, isTagged, flags);
        }
    }

    record Munmap(Range range) implements OnRange {}

    record Mprotect(Range range, Prot prot, boolean tagged) implements OnRange {}

    record Mremap(Range range, int to, int newPages, boolean mayMove) implements OnRange {
        public Mremap(Range range, int to, int newPages) {
            this(range, to, newPages, /* mayMove= */ false);
        }

        public Range target() {
            return new Range(range.pid, to, newPages);
        }

        /** Whether this is {@code MREMAP_FIXED}. */
        public boolean isFixed() {
            return !mayMove && to != range.page;
        }

        Mremap with(Range source, Range target) {
            return new Mremap(source, target.page, target.pages, mayMove);
        }
    }

    record Advise(Range range, ForkAdvice advice) implements OnRange {}

    record DontNeed(Range range) implements OnRange {}

    record PageOut(Range range) implements OnRange {}

    /** Only a memory with {@link Devices} notices it. */
    record ByDevice(Range range, Devices.Action action) implements OnRange {}

    record Fork(int pid, int child) implements MemoryCall {}

    record Exit(int pid) implements MemoryCall {}

    record Swapon() implements MemoryCall {}

    record Swapoff() implements MemoryCall {}

    record Load(Pointer pointer) implements Access {}

    /** @param value cast to a byte */
    record Store(Pointer pointer, int value) implements Access {}

    record Ldg(Pointer pointer) implements Access {}

    record Stg(Pointer pointer) implements Access {}

    /** {@code loadRange} or {@code ldgRange}. */
    record Read(Unit unit, Pointer pointer, int length) implements Access {
        /** The array is not zeroed, as a real caller's need not be. */
        public byte[] from(Memory memory) {
            byte[] values = new byte[length];
            Arrays.fill(values, (byte) 0x5a);
            switch (unit) {
                case BYTE -> memory.loadRange(pointer.pid, pointer.value(), values);
                case TAG -> memory.ldgRange(pointer.pid, pointer.value(), values);
            }
            return values;
        }
    }

    /** {@code storeRange} or {@code stgRange}. */
    record Write(Unit unit, Pointer pointer, int length, Pattern pattern) implements Access {
        /** Overwrites the array afterwards, as a real caller may. */
        public void to(Memory memory) {
            byte[] values = pattern.values(length);
            switch (unit) {
                case BYTE -> memory.storeRange(pointer.pid, pointer.value(), values);
                case TAG -> memory.stgRange(pointer.pid, pointer.value(), values);
            }
            Arrays.fill(values, (byte) 0);
        }
    }

    /** What an element of a range's array is. */
    enum Unit {
        BYTE(1),
        TAG(GRANULE);

        final int bytes;

        Unit(int bytes) {
            this.bytes = bytes;
        }

        int inAPage() {
            return PAGE / bytes;
        }
    }

    /** @param oddity only a kernel gets one */
    record Range(int pid, int page, int pages, Oddity oddity) {
        public Range(int pid, int page, int pages) {
            this(pid, page, pages, Oddity.NONE);
        }

        /** The page behind the last. */
        public long end() {
            return (long) page + pages;
        }

        boolean contains(long number) {
            return page <= number && number < end();
        }

        Range in(int otherPid) {
            return new Range(otherPid, page, pages, oddity);
        }

        Range at(int firstPage, int count) {
            return new Range(pid, firstPage, count, oddity);
        }

        Range with(Oddity other) {
            return new Range(pid, page, pages, other);
        }

        public boolean overlaps(Range other) {
            return page < other.end() && other.page < end();
        }
    }

    /** @param highBits bits beyond every page number, or above the tag */
    record Pointer(int pid, int page, int offset, int tag, long highBits) {
        public Pointer(int pid, int page, int offset) {
            this(pid, page, offset, /* tag= */ 0, /* highBits= */ 0);
        }

        /** The inverse of {@link #value}. */
        public static Pointer of(int pid, long value) {
            int page = (int) (Memory.address(value) / PAGE) & Integer.MAX_VALUE;
            int offset = (int) value & PAGE - 1;
            int tag = Memory.tag(value);
            return new Pointer(pid, page, offset, tag, value ^ Memory.pointer(page, offset, tag));
        }

        public long value() {
            return Memory.pointer(page, offset, tag) | highBits;
        }

        /** Stops at the first and the last page that an int can name. */
        Pointer plus(long bytes) {
            long address = Math.max(0, (long) page * PAGE + offset + bytes);
            int newPage = Math.clamp(address / PAGE, 0, Integer.MAX_VALUE);
            return new Pointer(pid, newPage, (int) (address % PAGE), tag, highBits);
        }

        Pointer withTag(int newTag) {
            return new Pointer(pid, page, offset, newTag, highBits);
        }

        Pointer withHighBits(long bits) {
            return new Pointer(pid, page, offset, tag, bits);
        }
    }

    /**
     * Pseudo-random bytes, which serve as tags too. The seed 0 gives zeros. Any other gives no zero byte and no zero
     * tag, so that each loss shows. {@code fill} in {@code calls.h} has the same formula.
     *
     * @param run how often each value is repeated
     */
    record Pattern(int seed, int run) {
        byte[] values(int length) {
            byte[] values = new byte[length];
            int random = seed;
            for (int i = 0; seed != 0 && i < length; i += run) {
                random = random * 1664525 + 1013904223;
                byte value = (byte) (random >>> 16 & 0xf0 | 1 + ((random >>> 20) * 15 >>> 12));
                Arrays.fill(values, i, Math.min(length, i + run), value);
            }
            return values;
        }
    }

    /** Makes the call. Any exception but a refusal passes through. */
    default Answer answerOf(Memory memory) {
        if (this instanceof OnRange call && call.range().oddity.voidsCall()) {
            boolean mayBeEmpty = !(this instanceof Mmap || this instanceof Munmap || this instanceof Mremap);
            return mayBeEmpty && call.range().oddity == Oddity.EMPTY
                    ? Answer.DONE
                    : new Answer.Refusal(Memory.Reason.INVALID);
        }
        try {
            switch (this) {
                case Mmap(Range r, Prot prot, boolean tagged, Set<MapFlag> flags)
                when flags.isEmpty() -> memory.mmap(r.pid, r.page, r.pages, prot, tagged);
                case Mmap(Range r, Prot prot, boolean tagged, Set<MapFlag> flags) ->
                    ((ExtendedMemory) memory).mmap(r.pid, r.page, r.pages, prot, tagged, flags);
                case Advise(Range r, ForkAdvice advice) ->
                    ((ExtendedMemory) memory).advise(r.pid, r.page, r.pages, advice);
                case Munmap(Range r) -> memory.munmap(r.pid, r.page, r.pages);
                case Mprotect(Range r, Prot prot, boolean tagged) ->
                    memory.mprotect(r.pid, r.page, r.pages, prot, tagged);
                case Mremap(Range r, int to, int newPages, boolean mayMove) -> {
                    if (!mayMove) {
                        memory.mremap(r.pid, r.page, r.pages, to, newPages);
                    } else if (((ExtendedMemory) memory).mremapMayMove(r.pid, r.page, r.pages, to, newPages)) {
                        return Answer.MOVED;
                    }
                }
                case DontNeed(Range r) -> memory.dontNeed(r.pid, r.page, r.pages);
                case PageOut(Range r) -> memory.pageOut(r.pid, r.page, r.pages);
                case ByDevice(Range r, Devices.Action action) -> {
                    if (memory instanceof Devices devices) {
                        devices.act(r.pid, r.page, r.pages, action);
                    }
                }
                case Fork(int pid, int child) -> memory.fork(pid, child);
                case Exit(int pid) -> memory.exit(pid);
                case Swapon() -> memory.swapon();
                case Swapoff() -> memory.swapoff();
                case Store(Pointer p, int value) -> memory.store(p.pid, p.value(), (byte) value);
                case Stg(Pointer p) -> memory.stg(p.pid, p.value());
                case Write write -> write.to(memory);
                case Load(Pointer p) -> {
                    return new Answer.Value(memory.load(p.pid, p.value()));
                }
                case Ldg(Pointer p) -> {
                    return new Answer.Value(memory.ldg(p.pid, p.value()));
                }
                case Read read -> {
                    return new Answer.Contents(ByteBuffer.wrap(read.from(memory)));
                }
            }
            return Answer.DONE;
        } catch (Memory.Refused refused) {
            return new Answer.Refusal(refused.reason());
        }
    }

    /** The name of the method. */
    default String name() {
        return switch (this) {
            case Mmap _ -> "mmap";
            case Munmap _ -> "munmap";
            case Mprotect _ -> "mprotect";
            case Mremap mremap -> mremap.mayMove ? "mremapMayMove" : "mremap";
            case Advise _ -> "advise";
            case DontNeed _ -> "dontNeed";
            case PageOut _ -> "pageOut";
            case ByDevice _ -> "act";
            case Fork _ -> "fork";
            case Exit _ -> "exit";
            case Swapon _ -> "swapon";
            case Swapoff _ -> "swapoff";
            case Load _ -> "load";
            case Store _ -> "store";
            case Ldg _ -> "ldg";
            case Stg _ -> "stg";
            case Read read -> read.unit == Unit.BYTE ? "loadRange" : "ldgRange";
            case Write write -> write.unit == Unit.BYTE ? "storeRange" : "stgRange";
        };
    }

    /** The process that makes the call. */
    default int caller() {
        return switch (this) {
            case OnRange call -> call.range().pid;
            case Access call -> call.pointer().pid;
            case Fork fork -> fork.pid;
            case Exit exit -> exit.pid;
            case Swapon(), Swapoff() -> 0;
        };
    }

    /** The same call with other ranges and pointers. A process alone is passed as a pointer to its page 0. */
    default MemoryCall map(UnaryOperator<Range> ranges, UnaryOperator<Pointer> pointers) {
        IntUnaryOperator pids = pid -> pointers.apply(new Pointer(pid, 0, 0)).pid;
        return switch (this) {
            case Mmap mmap -> new Mmap(ranges.apply(mmap.range), mmap.prot, mmap.tagged, mmap.flags);
            case Munmap(Range range) -> new Munmap(ranges.apply(range));
            case Mprotect(Range range, Prot prot, boolean tagged) -> new Mprotect(ranges.apply(range), prot, tagged);
            case Mremap mremap -> mremap.with(ranges.apply(mremap.range), ranges.apply(mremap.target()));
            case Advise(Range range, ForkAdvice advice) -> new Advise(ranges.apply(range), advice);
            case DontNeed(Range range) -> new DontNeed(ranges.apply(range));
            case PageOut(Range range) -> new PageOut(ranges.apply(range));
            case ByDevice(Range range, Devices.Action action) -> new ByDevice(ranges.apply(range), action);
            case Fork(int pid, int child) -> new Fork(pids.applyAsInt(pid), pids.applyAsInt(child));
            case Exit(int pid) -> new Exit(pids.applyAsInt(pid));
            case Swapon(), Swapoff() -> this;
            case Load(Pointer pointer) -> new Load(pointers.apply(pointer));
            case Store(Pointer pointer, int value) -> new Store(pointers.apply(pointer), value);
            case Ldg(Pointer pointer) -> new Ldg(pointers.apply(pointer));
            case Stg(Pointer pointer) -> new Stg(pointers.apply(pointer));
            case Read(Unit unit, Pointer pointer, int length) -> new Read(unit, pointers.apply(pointer), length);
            case Write(Unit unit, Pointer pointer, int length, Pattern pattern) ->
                new Write(unit, pointers.apply(pointer), length, pattern);
        };
    }

    default MemoryCall mapPointer(UnaryOperator<Pointer> change) {
        return this instanceof Access ? map(UnaryOperator.identity(), change) : this;
    }

    default MemoryCall mapPids(IntUnaryOperator change) {
        return map(
                range -> range.in(change.applyAsInt(range.pid)),
                p -> new Pointer(change.applyAsInt(p.pid), p.page, p.offset, p.tag, p.highBits));
    }
}
