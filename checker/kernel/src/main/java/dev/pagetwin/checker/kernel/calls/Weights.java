package dev.pagetwin.checker.kernel.calls;

import dev.pagetwin.checker.kernel.search.Dice;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** How often each type of call is drawn. Slow calls are rare. */
public final class Weights {
    public static final int COMMON = 30;
    private static final Set<CallType> ALWAYS =
            EnumSet.of(CallType.READ, CallType.STORE, CallType.STG, CallType.PAGEOUT, CallType.COLLAPSE);

    private static final Set<CallType> IGNORE_HUGETLB = EnumSet.of(
            CallType.PAGEOUT,
            CallType.COLD,
            CallType.WILLNEED,
            CallType.FREE,
            CallType.KSM,
            CallType.SWAPOFF,
            CallType.ZSWAP,
            CallType.TUNE,
            CallType.NUMA_SCAN,
            CallType.UFFD_MOVE);

    /** Calls that work on the same state. A program stresses one family. */
    private static final List<Set<CallType>> FAMILIES = List.of(
            EnumSet.range(CallType.UFFD_REGISTER, CallType.UFFD_CLOSE),
            EnumSet.of(CallType.MMAP, CallType.MUNMAP, CallType.MPROTECT, CallType.MREMAP, CallType.MLOCK),
            EnumSet.of(
                    CallType.PAGEOUT,
                    CallType.RECLAIM,
                    CallType.FREE,
                    CallType.COLD,
                    CallType.WILLNEED,
                    CallType.SWAPOFF),
            EnumSet.of(CallType.FORK, CallType.KSM, CallType.PIN, CallType.HOLD, CallType.MIGRATE),
            EnumSet.of(CallType.PUNCH, CallType.TRUNCATE, CallType.FALLOCATE, CallType.SPLIT, CallType.COLLAPSE));

    private Weights() {}

    /** The weights of one program, by the ordinal of the type. */
    public static int[] draw(Dice dice, Call setup, int pmdOrder, boolean files, boolean fewValues, boolean singleAccesses) {
        int keptInEight = dice.of(1, 2, 3, 5);
        boolean unchecked = setup.has(Arg.UNCHECKED);
        boolean huge = setup.get(Arg.ORDER) == pmdOrder;
        int[] weights = new int[CallType.values().length];
        for (CallType type : CallType.values()) {
            int weight = switch (type) {
                case SETUP -> 0;
                case READ -> unchecked ? 0 : singleAccesses || huge ? 20 : 60;
                case STORE -> 130;
                case STG -> unchecked || huge ? 30 : 100;
                case LOAD, LDG -> singleAccesses ? 100 : 40;
                case PAGEOUT -> huge ? 20 : 40;
                case MREMAP -> 70;
                case MPROTECT -> 40;
                case MMAP, MLOCK, HOLD -> 20;
                case DONTNEED, FREE, UFFD_MOVE, UFFD_PROTECT, WILLNEED, DMA -> 30;
                case MIGRATE, MUNMAP, COLD, FORK -> huge || setup.has(Arg.HUGETLB) ? 50 : 24;
                case REMOVE, PUNCH, FILE_READ, FILE_WRITE -> files ? 24 : 0;
                case TRUNCATE, FALLOCATE, UFFD_CONTINUE -> files ? 24 : 0;
                case FILE_SYNC -> setup.has(Arg.FILE) ? 30 : 0;
                case FILE_SPLICE -> files ? 6 : 0;
                case FILE_UDMABUF -> files && setup.has(Arg.SEALED) ? 60 : 0;
                case MUNMAP_ALL -> 0;
                case UFFD_POISON, UFFD_CLOSE -> unchecked ? 10 : 0;
                case FILE_RESIZE, FILE_SEAL, REMAP_FILE_PAGES -> unchecked && files ? 6 : 0;
                case UFFD_REGISTER -> setup.has(Arg.HANDLER) ? 60 : 10;
                case MEM_READ, MEM_WRITE, TUNE -> 5;
                case SPLIT -> setup.has(Arg.ORDER) ? 20 : 0;
                case THP, HUGEPAGE, NOHUGEPAGE -> setup.has(Arg.ORDER) ? 5 : 0;
                case COLLAPSE -> huge ? 80 : 0;
                case KHUGEPAGED -> huge ? 10 : 0;
                case KSM -> fewValues && !huge ? 60 : 1;
                case SWAPOFF, PTRACE_PEEK, PTRACE_POKE, VMLCK, UNMERGEABLE, UNPIN, RELEASE -> 5;
                case DONTFORK, DOFORK, WIPEONFORK, KEEPONFORK -> 4;
                case SOFT_OFFLINE, SHRINK_SLAB, FORK_IDLE -> setup.has(Arg.POOL) ? 6 : 2;
                case COMPACT -> dice.oneIn(8) ? 1 : 0;
                default -> 10;
            };
            weight = setup.has(Arg.HUGETLB) && IGNORE_HUGETLB.contains(type) ? Math.min(weight, 1) : weight;
            boolean kept = ALWAYS.contains(type) || dice.below(8) < keptInEight + (weight >= 16 ? 2 : 0);
            weights[type.ordinal()] = kept ? weight * dice.of(1, 1, 2, 3) : 0;
        }
        for (CallType type : dice.of(FAMILIES)) {
            weights[type.ordinal()] *= 3;
        }
        // Calls that are of little use alone bring their partners.
        follow(weights, CallType.FORK, CallType.EXIT, 4);
        follow(weights, CallType.FORK, CallType.RECLAIM, setup.has(Arg.HUGETLB) ? 100 : 3);
        follow(weights, CallType.DMA, CallType.PIN, 3);
        follow(weights, CallType.MLOCK, CallType.MUNLOCK, 2);
        return weights;
    }

    /** The calls that contend with an interrupted call for its page or page table, or put a new one there. */
    public static int[] rivals(Call setup, int pmdOrder, boolean files) {
        return Stream.of(CallType.values())
                .mapToInt(type -> switch (type) {
                    case STORE -> 3;
                    case MUNMAP, DONTNEED, MREMAP, MIGRATE, LOAD, STG -> 1;
                    case PAGEOUT -> setup.has(Arg.HUGETLB) ? 0 : 2;
                    case PUNCH, TRUNCATE, FILE_READ -> files ? 1 : 0;
                    case COLLAPSE -> setup.get(Arg.ORDER) == pmdOrder ? 3 : 0;
                    default -> 0;
                })
                .toArray();
    }

    private static void follow(int[] weights, CallType leader, CallType follower, int divisor) {
        weights[follower.ordinal()] = Math.max(weights[follower.ordinal()], weights[leader.ordinal()] / divisor);
    }
}
