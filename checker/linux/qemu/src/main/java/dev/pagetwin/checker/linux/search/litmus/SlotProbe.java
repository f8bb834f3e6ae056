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
 * Finds two values for each page that a litmus test has observed: the swap count of the page's swap slot, and whether
 * MTE tags are saved for that slot. User space cannot see these values. There are three cases:
 *
 * <ul>
 *   <li>The page has no slot. Then its swap count is 0, and no tags are saved.
 *   <li>The page has a slot. A {@link SlotReader} tries to read the values from the kernel's memory.
 *   <li>The page may have a slot. The values are unknown.
 * </ul>
 *
 * @param runs holds the test's program, and can run it again up to the {@code observe} call that saw the pages
 * @param factsByPage gives the map into which a page's results go. It maps the name of a value to the value
 */
record SlotProbe(ProbeRuns runs, Function<ObservedPage, Map<String, String>> factsByPage) {
    /** Sets the two values for each page. */
    void readSlots(List<ObservedPage> pages) {
        List<ObservedPage> withSlot = new ArrayList<>();
        for (ObservedPage page : pages) {
            boolean hasSlot = page.hasSwapEntry() || page.state().has("swapcache");
            // The order is negative if the kernel lacks pagemap and kpageflags. Then nothing is known about the page.
            boolean isUnknown = page.order() < 0;
            boolean mayHaveSlot = hasSlot || isUnknown || mayBeSwappedShmem(page);
            factsOf(page).put(RunOutcome.SAVED_TAGS, mayHaveSlot ? RunOutcome.UNKNOWN : RunOutcome.NO);
            factsOf(page).put(RunOutcome.SWAP_COUNT, mayHaveSlot ? RunOutcome.UNKNOWN : "0");
            if (hasSlot) {
                withSlot.add(page);
            }
        }
        // Arg.CPUS asks for a second CPU. The plugin then reads nothing, since that CPU could change the memory.
        if (withSlot.isEmpty() || runs.program().setup().has(Arg.CPUS)) {
            return;
        }
        new SlotReader(runs, factsByPage).read(withSlot);
    }

    /**
     * Whether a page may be a swapped-out page of shmem. Its swap entry is then in the page cache, where the plugin
     * does not look.
     */
    private boolean mayBeSwappedShmem(ObservedPage page) {
        // The program's file is shmem unless the setup asks for a file on a disk or for hugetlb.
        boolean fileIsShmem =
                !runs.program().setup().has(Arg.FILE) && !runs.program().setup().has(Arg.HUGETLB);
        // mincore() calls a page resident also if it is in the swap cache, so exclude that case.
        boolean inPageCache = page.state().has("resident")
                && RunOutcome.NO.equals(factsOf(page).get("swapcache"));
        return fileIsShmem && page.mayBeOnlyInFile() && !inPageCache && mayHaveReclaimedFile();
    }

    /**
     * Whether the file's pages may have been reclaimed before the observation. That is possible if:
     *
     * <ul>
     *   <li>the program has a memory limit; or
     *   <li>it asks for a larger guest, as it does for hibernation; or
     *   <li>after its first use of the file, it makes a call other than {@code observe} that leaves all data and
     *       VMAs as they are. The calls that reclaim pages are of this kind.
     * </ul>
     */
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
