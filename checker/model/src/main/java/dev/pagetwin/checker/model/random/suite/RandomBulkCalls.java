package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.swap.Swapon;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** Draws bulk calls, and also mmap and swapon, because later bulk calls need mappings and swap space. */
record RandomBulkCalls(Bounds bounds, ArgumentPool pool, RandomNumbers random) {
    private static final int REDRAWS = 12;

    /** One in so many ranges is made much longer, so that it may end beyond the address space. */
    private static final int OVERLONG_ONE_IN = 12;

    /** A value may be listed several times to make it likelier. */
    record ArgumentPool(List<MmId> mms, List<Integer> addresses, List<Integer> frames, List<Integer> slots) {
        static ArgumentPool anywhere(Bounds bounds) {
            return new ArgumentPool(
                    mostlyFirst(bounds.mms()).stream().map(MmId::of).toList(),
                    mostlyFirst(bounds.vas()),
                    mostlyFirst(bounds.pages()),
                    mostlyFirst(bounds.slots()));
        }

        private static List<Integer> mostlyFirst(int count) {
            int extraZeroes = count / 2 + 1;
            List<Integer> numbers = new ArrayList<>(Collections.nCopies(extraZeroes, 0));
            for (int number = 0; number < count; number++) {
                numbers.add(number);
            }
            return List.copyOf(numbers);
        }
    }

    private enum Kind {
        FORK(3),
        EXIT(1),
        MMAP(2),
        MUNMAP(2),
        MPROTECT(4),
        MREMAP(5),
        POPULATE(4),
        SET_TAGS(2),
        SWAP_OUT(7),
        SWAP_IN(7),
        SWAPOFF(3),
        SWAPON(2);

        static final List<Kind> WEIGHTED = Stream.of(values())
                .flatMap(kind -> Collections.nCopies(kind.weight, kind).stream())
                .toList();

        private final int weight;

        Kind(int weight) {
            this.weight = weight;
        }
    }

    static Profile randomSwapProfile(RandomNumbers random) {
        return new Profile(
                random.oneIn(5) ? Profile.SaveAt.UNMAP : Profile.SaveAt.WRITEBACK,
                /* slotCache= */ random.nextBoolean(),
                random.pick(List.of(Profile.Device.values())),
                /* scrub= */ random.oneIn(8));
    }

    /**
     * Most random arguments give a call that changes nothing, so they are usually drawn again until it has an effect.
     */
    Op drawCall(Machine m) {
        Kind kind = random.pick(Kind.WEIGHTED);
        Op call = callOfKind(kind);
        int redraws = random.oneIn(6) ? 0 : REDRAWS;
        for (int i = 0; i < redraws && hasNoEffect(call, m); i++) {
            call = callOfKind(kind);
        }
        return call;
    }

    private static boolean hasNoEffect(Op call, Machine m) {
        // A call without effect returns the same Machine object.
        return call.apply(m).machine() == m;
    }

    private Op callOfKind(Kind kind) {
        MmId mm = random.pick(pool.mms);
        int from = random.pick(pool.addresses);
        int to = random.pick(pool.addresses);
        Va va = Va.of(Math.min(from, to));
        int len = lengthNear(Math.abs(to - from));
        Pfn page = Pfn.of(random.pick(pool.frames));
        return switch (kind) {
            case FORK -> new Bulk.Fork(mm, processOtherThan(mm));
            case EXIT -> {
                // The duplicates are dropped, so that all processes are equally likely to exit.
                List<MmId> processes = pool.mms.stream().distinct().toList();
                yield new Bulk.Exit(random.pick(processes));
            }
            case MMAP -> new Mmap(mm, va, len, Prot.RW, /* mte= */ random.nextBoolean());
            case MUNMAP -> new Bulk.Munmap(mm, va, len);
            case MPROTECT ->
                new Bulk.Mprotect(
                        mm,
                        va,
                        len,
                        random.pick(List.of(Prot.RW, Prot.RW, Prot.RO, Prot.NONE)),
                        /* mte= */ random.nextBoolean());
            case MREMAP -> {
                if (random.nextBoolean()) {
                    yield mremap(mm, va, len);
                }
                // A long range nearly always overlaps its destination, so half of the mremaps use a short one.
                int shortLen = 1 + random.nextInt(4);
                yield mremap(mm, Va.of(from), shortLen);
            }
            case POPULATE -> new Bulk.Populate(mm, va, len, page, /* data= */ random.nextInt(bounds.data()));
            case SET_TAGS -> {
                // The tags imitate a heap, in which each object has one tag.
                int objectsPerPage = random.nextLogUniform(bounds.granules());
                int highestTag = random.nextInt(bounds.tags());
                yield new Bulk.SetTags(mm, va, len, objectsPerPage, highestTag);
            }
            case SWAP_OUT -> {
                // The pool may list slots that this machine does not have. They wrap around.
                int firstSlot = random.pick(pool.slots) % bounds.slots();
                yield new Bulk.SwapOut(mm, va, len, SlotId.of(firstSlot));
            }
            case SWAP_IN -> new Bulk.SwapIn(mm, va, len, page);
            case SWAPOFF -> new Bulk.Swapoff(random.pick(bounds.deviceIds()), page);
            case SWAPON -> new Swapon(random.pick(bounds.deviceIds()));
        };
    }

    private int lengthNear(int pages) {
        boolean isOverlong = random.oneIn(OVERLONG_ONE_IN);
        int extraPages = random.nextInt(isOverlong ? bounds.vas() : 2);
        return Math.clamp(pages + extraPages, 1, bounds.vas());
    }

    private MmId processOtherThan(MmId mm) {
        List<MmId> others = pool.mms.stream().filter(other -> !other.equals(mm)).toList();
        return random.pick(others);
    }

    private Op mremap(MmId mm, Va va, int len) {
        boolean mayShrink = random.oneIn(3);
        int newSize = mayShrink ? 1 + random.nextInt(len) : len + random.nextInt(2);
        boolean staysInPlace = random.oneIn(6);
        Va destination = staysInPlace ? null : Va.of(random.pick(pool.addresses));
        return new Bulk.Mremap(mm, va, len, Math.min(bounds.vas(), newSize), destination);
    }
}
