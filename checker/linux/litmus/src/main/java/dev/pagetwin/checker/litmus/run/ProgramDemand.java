package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.plan.FolioSizes;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.Bounds;
import java.util.Set;

final class ProgramDemand {
    private static final int PMD_PAGES = 1 << Bounds.MAX_ORDER;

    int processes = 1;

    /** The size of the address space, in pages. */
    int addresses = 1;

    /** Up to the last granule that a call names. */
    int granules = 1;

    /** The size of the program's shmem file, in pages; 0 if the program does not use the file. */
    int filePages;

    int mappedPages;

    /** Folios that are needed besides the mapped pages, such as the destination of a migration. */
    int spareFolios = 1;

    int order;

    ProgramDemand(Program program) {
        order = FolioSizes.of(program.setup()).largestOrder();
        for (Call call : program.calls()) {
            processes = Math.max(processes, 1 + Math.max(call.mm(), call.get(Arg.CHILD)));
            granules = Math.max(granules, call.get(Arg.GRANULE) + call.get(Arg.GRANULES));
            if (call.type().takes(Arg.VA)) {
                int end = Math.max(call.range().end(), call.destination().end());
                addresses = Math.max(addresses, end);
            }
            if (usesFile(call)) {
                filePages = Math.max(filePages, call.get(Arg.OFF) + call.len());
            }
            switch (call.type()) {
                case MMAP, FALLOCATE -> mappedPages += call.len();
                // With dontunmap the source stays mapped, so the whole length is new.
                case MREMAP -> mappedPages += call.has(Arg.DONTUNMAP) ? call.len() : call.get(Arg.GROW);
                case SOFT_OFFLINE, PIN -> spareFolios++;
                case THP -> order = Math.max(order, FolioSizes.of(call).largestOrder());
                // Only a range of at least a PMD's size can be collapsed into a THP.
                case COLLAPSE -> order = Math.max(order, call.len() >= PMD_PAGES ? Bounds.MAX_ORDER : 0);
                default -> {}
            }
        }
        if (order == Bounds.MAX_ORDER && collapsesAfterSwap(program)) {
            // Swapped-in pages get node 0's highest frames, and others its lowest. The THP needs a block between them.
            spareFolios++;
        }
        if (filePages > 0 && program.uses(Arg.GROW)) {
            // An mremap may grow a mapping of the file up to the file's end.
            filePages = program.setup().get(Arg.PAGES);
        }
    }

    private static boolean usesFile(Call call) {
        boolean namesOffsetOnly = call.type().takes(Arg.OFF) && !call.type().takes(Arg.VA);
        return call.is(Arg.MAP, "shared") || namesOffsetOnly;
    }

    private static boolean collapsesAfterSwap(Program program) {
        Set<CallType> pagingOut = Set.of(CallType.PAGEOUT, CallType.PROCESS_MADVISE, CallType.RECLAIM);
        return program.calls().stream()
                .dropWhile(call -> !pagingOut.contains(call.type()))
                .anyMatch(call -> call.type() == CallType.COLLAPSE);
    }
}
