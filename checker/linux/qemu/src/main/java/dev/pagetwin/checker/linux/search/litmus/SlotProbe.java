package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.observe.ObservedPage;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.Layout;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.conform.GuestPages;
import dev.pagetwin.checker.linux.oracle.conform.StockLayout;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.model.script.page.AbstractPage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Finds two values for each page that a litmus test has observed: the swap count of the page's swap slot, and whether
 * MTE tags are saved for that slot. User space cannot see these values. So this class runs the test's program again,
 * and pagetwin's QEMU plugin reads them from the kernel's memory.
 *
 * @param runs runs the program again up to its {@code observe} call, and makes other calls in place of that call
 * @param factsByPage gives the map into which a page's results go. It maps the name of a value to the value
 */
record SlotProbe(ProbeRuns runs, Function<ObservedPage, Map<String, String>> factsByPage) {
    /**
     * A sleep that lets kernel threads such as kswapd finish. The plugin reads nothing while any of them is runnable.
     */
    private static final Call AWAIT_DAEMONS = Call.parse("sleep wait=200000");

    /**
     * Sets the two values for each page. A page that cannot have a slot gets "no saved tags" and a swap count of 0. All
     * other pages start as unknown. The plugin then fills in those that are known to have a slot, if it can.
     */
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
        readSlotsInSuitableVm(withSlot);
    }

    /** Reads the slots in a VM whose plugin can read the kernel's state. Does nothing if this kernel has no such VM. */
    private void readSlotsInSuitableVm(List<ObservedPage> withSlot) {
        Runner usualRunner = runs.worker().tested().runner();
        // An image describes how to boot a VM. Get one for the same kernel, with the plugin set to read kernel memory.
        // The plugin needs the layout of the kernel's structures. If that is not known yet, it comes from the BTF.
        Vm.Image image = usualRunner.image().readingState(() -> readLayoutFromBtf(usualRunner));
        if (!image.reads(Layout.Part.SWAP_SLOTS)) {
            return;
        }
        // If the usual VM already reads the kernel's state, it is used. Otherwise a second VM is booted.
        if (image == usualRunner.image()) {
            readSlotsWithPlugin(withSlot, usualRunner);
        } else {
            try (Runner secondRunner = new Runner(image)) {
                readSlotsWithPlugin(withSlot, secondRunner);
            }
        }
    }

    /**
     * Returns the layout of the kernel's structures, as found in its BTF and symbols, or {@link Layout#NONE} if that
     * fails. The image caches the result.
     */
    private static Layout readLayoutFromBtf(Runner runner) {
        try {
            return runner.image().remembered(Layout.class, () -> StockLayout.read(runner));
        } catch (Unsupported e) {
            // The values then stay unknown, and the report says so.
            return Layout.NONE;
        }
    }

    /**
     * Observes each page again on a VM whose plugin reads the swap slots. If the plugin has read nothing, the run is
     * repeated with a sleep first.
     */
    private void readSlotsWithPlugin(List<ObservedPage> pages, Runner runner) {
        // One observe call for each page. These calls replace the test's own observe call.
        List<Call> calls =
                new ArrayList<>(pages.stream().map(ProbeRuns::observe).toList());
        Outcome outcome = runs.run(runner, calls);
        // states() maps the number of a call to the kernel state that the plugin has read at that call.
        int firstObserveNumber = runs.observeNumber();
        if (!outcome.trace().states().containsKey(firstObserveNumber)) {
            // The process that sleeps (MM) is the one that observes the first page.
            calls.add(0, AWAIT_DAEMONS.with(Arg.MM, pages.get(0).state().mm()));
            outcome = runs.run(runner, calls);
            firstObserveNumber++;
        }
        List<ObservedPage> reobserved = runs.pagesOf(outcome);
        for (int i = 0; i < reobserved.size(); i++) {
            ObservedPage page = reobserved.get(i);
            GuestState state = outcome.trace().states().get(firstObserveNumber + i);
            if (state == null) {
                continue;
            }
            // Find the page in that kernel state. The descriptor is the raw value of the page's PTE.
            AbstractPage found = GuestPages.find(
                    state, page.state(), page.descriptor(), runner.vm().pageSize());
            if (found != null && ProbeRuns.isUnchangedInRerun(pages.get(i), page)) {
                Map<String, String> pageFacts = factsOf(pages.get(i));
                pageFacts.put(RunOutcome.SWAP_COUNT, Integer.toString(found.swapCount()));
                if (runner.image().reads(Layout.Part.SAVED_TAGS)) {
                    pageFacts.put(
                            RunOutcome.SAVED_TAGS,
                            found.has(AbstractPage.Flag.SAVED_TAGS) ? RunOutcome.YES : RunOutcome.NO);
                }
            }
        }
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
     *   <li>after its first use of the file, it makes a call that leaves all data and VMAs as they are. The calls that
     *       reclaim pages are of this kind.
     * </ul>
     */
    private boolean mayHaveReclaimedFile() {
        return runs.program().uses(Arg.LIMIT)
                || runs.program().uses(Arg.RAM)
                || runs.program().firstCalls(runs.observeNumber()).calls().stream()
                        .dropWhile(call -> !SettingEffects.usesFile(call))
                        .anyMatch(call -> call.type().isInvisibleToProcess() && call.type() != CallType.OBSERVE);
    }

    private Map<String, String> factsOf(ObservedPage page) {
        return factsByPage.apply(page);
    }
}
