package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.observe.ObservedPage;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Finds the swap count and the saved tags of each observed page's slot, which user space cannot see. They are unknown
 * if the page only may have a slot.
 */
record SlotProbe(ProbeRuns runs, Function<ObservedPage, Map<String, String>> factsByPage) {
    void readSlots(List<ObservedPage> pages) {
        List<ObservedPage> withSlot = new ArrayList<>();
        for (ObservedPage page : pages) {
            boolean hasSlot = page.hasSwapEntry() || page.state().has("swapcache");
            // The order is negative if the kernel lacks pagemap and kpageflags.
            boolean isUnknown = page.order() < 0;
            boolean mayHaveSlot = hasSlot || isUnknown || mayBeSwappedShmem(page);
            factsOf(page).put(RunOutcome.SAVED_TAGS, mayHaveSlot ? RunOutcome.UNKNOWN : RunOutcome.NO);
            factsOf(page).put(RunOutcome.SWAP_COUNT, mayHaveSlot ? RunOutcome.UNKNOWN : "0");
            if (hasSlot) {
                withSlot.add(page);
            }
        }
        // With a second CPU the plugin reads nothing, since that CPU could change the memory.
        if (withSlot.isEmpty() || runs.program().setup().has(Arg.CPUS)) {
            return;
        }
        new SlotReader(runs, factsByPage).read(withSlot);
    }

    /** The swap entry of a shmem page is in the page cache, where the plugin does not look. */
    private boolean mayBeSwappedShmem(ObservedPage page) {
        // The program's file is shmem unless the setup asks for a file on a disk or for hugetlb.
        boolean fileIsShmem =
                !runs.program().setup().has(Arg.FILE) && !runs.program().setup().has(Arg.HUGETLB);
        // mincore() calls a page resident also if it is in the swap cache, so exclude that case.
        boolean inPageCache = page.state().has("resident")
                && RunOutcome.NO.equals(factsOf(page).get("swapcache"));
        return fileIsShmem && page.mayBeOnlyInFile() && !inPageCache && mayHaveReclaimedFile();
    }

    /** Possible with a memory limit, a larger guest, or an invisible call after the first use of the file. */
    private boolean mayHaveReclaimedFile() {
        Program program = runs.program();
        if (program.uses(Arg.LIMIT) || program.uses(Arg.RAM)) {
            return true;
        }
        return program.firstCalls(runs.observeNumber()).calls().stream()
                .dropWhile(call -> !SettingEffects.usesFile(call))
                .anyMatch(call -> call.type().isInvisibleToProcess() && call.type() != CallType.OBSERVE);
    }

    private Map<String, String> factsOf(ObservedPage page) {
        return factsByPage.apply(page);
    }
}
