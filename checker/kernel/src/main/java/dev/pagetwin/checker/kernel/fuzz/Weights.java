package dev.pagetwin.checker.kernel.fuzz;

import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import java.util.EnumSet;
import java.util.Set;

/** How often each type of call is drawn. Slow calls are rare. */
final class Weights {
    private static final Set<CallType> ALWAYS =
            EnumSet.of(CallType.READ, CallType.STORE, CallType.STG, CallType.PAGEOUT);

    private Weights() {}

    /** The weights of one program, by the ordinal of the type. */
    static int[] draw(Dice dice, Call setup, int pmdOrder, boolean files, boolean fewValues, boolean singleAccesses) {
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
                case PAGEOUT -> setup.has(Arg.HUGETLB) ? 2 : huge ? 20 : 80;
                case MPROTECT, MREMAP, MMAP -> 50;
                case DONTNEED, FREE, UFFD_MOVE, UFFD_PROTECT, WILLNEED, DMA -> 30;
                case MIGRATE, MUNMAP, COLD, FORK -> huge || setup.has(Arg.HUGETLB) ? 50 : 24;
                case REMOVE, PUNCH, FILE_READ, FILE_WRITE -> files ? 24 : 0;
                case TRUNCATE, FALLOCATE, UFFD_CONTINUE -> files ? 16 : 0;
                case FILE_SYNC -> setup.has(Arg.FILE) ? 30 : 0;
                case FILE_SPLICE -> files ? 6 : 0;
                case MUNMAP_ALL -> 0;
                case UFFD_POISON, UFFD_CLOSE -> unchecked ? 10 : 0;
                case FILE_RESIZE, FILE_SEAL, REMAP_FILE_PAGES -> unchecked && files ? 6 : 0;
                case UFFD_REGISTER -> setup.has(Arg.HANDLER) ? 60 : 10;
                case MEM_READ, MEM_WRITE, TUNE -> 5;
                case SPLIT -> setup.has(Arg.ORDER) ? 20 : 0;
                case THP, HUGEPAGE, NOHUGEPAGE -> setup.has(Arg.ORDER) ? 5 : 0;
                case COLLAPSE -> huge ? 60 : 0;
                case KHUGEPAGED -> huge ? 10 : 0;
                case KSM -> fewValues ? 16 : 1;
                case SWAPOFF, PTRACE_PEEK, PTRACE_POKE, VMLCK, UNMERGEABLE, UNPIN -> 5;
                case DONTFORK, DOFORK, WIPEONFORK, KEEPONFORK -> 4;
                case SOFT_OFFLINE, SHRINK_SLAB, FORK_IDLE -> setup.has(Arg.POOL) ? 3 : 1;
                case COMPACT -> dice.oneIn(8) ? 1 : 0;
                default -> 10;
            };
            boolean kept = ALWAYS.contains(type) || dice.below(8) < keptInEight + (weight >= 16 ? 2 : 0);
            weights[type.ordinal()] = kept ? weight * dice.of(1, 1, 2, 3) : 0;
        }
        // Calls that are of little use alone bring their partners.
        follow(weights, CallType.FORK, CallType.EXIT, 4);
        follow(weights, CallType.FORK, CallType.RECLAIM, 4);
        follow(weights, CallType.DMA, CallType.PIN, 3);
        follow(weights, CallType.MLOCK, CallType.MUNLOCK, 1);
        return weights;
    }

    private static void follow(int[] weights, CallType leader, CallType follower, int divisor) {
        weights[follower.ordinal()] = Math.max(weights[follower.ordinal()], weights[leader.ordinal()] / divisor);
    }
}
